package limits

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TakenByAll is the former name of [Limits.GlobalUsageAt].
//
// Deprecated: Use GlobalUsageAt.
func (s *Limits) TakenByAll(r kv.Reader, l *ledger.Limit, at time.Time) (int64, error) {
	return s.GlobalUsageAt(r, l, at)
}
