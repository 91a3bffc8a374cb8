package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// Note returns the key of a note queued for a budget's ledger:
//
//	W, 7, tenant, "", time, funder, key, type, subject
//
// The type and subject are the note's What and About fields.
func (s *Keys) Note(n *ledger.Noted) Key {
	return s.LanePlace(LaneNote, queue.Place{Tenant: n.Budget.Tenant}).Uint(keyMillis(n.At)).Str(n.Budget.Funder).Str(n.Budget.Key).Str(n.What).Str(n.About)
}

// ReadNote parses a key built by Note.
func (s *Keys) ReadNote(k []byte) (ledger.Noted, error) {
	p, at, r := s.ReadDue(LaneNote, k)
	n := ledger.Noted{Budget: ledger.BudgetID{Tenant: p.Tenant, Funder: r.Str(), Key: r.Str()}, What: r.Str(), About: r.Str(), At: at.Truncate(time.Millisecond)}
	return n, r.End()
}
