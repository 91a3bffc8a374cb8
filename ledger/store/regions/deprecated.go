package regions

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Missing is the former name of [NotFound].
//
// Deprecated: Use NotFound.
func Missing(name string) *ledger.Rejection { return NotFound(name) }

// Direct is the former name of [Regions.Redirect].
//
// Deprecated: Use Redirect.
func (s *Regions) Direct(r kv.Reader, rej *ledger.Rejection) (*ledger.Rejection, error) {
	return s.Redirect(r, rej)
}

// Moved is the former name of [Regions.RecordTransfer].
//
// Deprecated: Use RecordTransfer.
func (s *Regions) Moved(tx kv.Tx, now time.Time, c *ledger.Command, replayed bool) {
	s.RecordTransfer(tx, now, c, replayed)
}

// Sent is the former name of [Regions.VerifyIncoming].
//
// Deprecated: Use VerifyIncoming.
func (s *Regions) Sent(tx kv.Tx, c *ledger.Command) error { return s.VerifyIncoming(tx, c) }
