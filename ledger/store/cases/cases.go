package cases

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Cases stores the cases that need manual review. It is safe for concurrent use.
type Cases struct {
	db   *db.DB
	keys *schema.Keys
}

// New returns a Cases backed by d.
func New(d *db.DB) *Cases { return &Cases{db: d, keys: &d.Keys} }

// Change opens or updates the cases in after that are not in before, and closes those that are only in before, with
// reason as their resolution. Only Change and Dismiss modify cases. If the lists are equal, Change reads nothing.
func (s *Cases) Change(tx kv.Tx, now time.Time, before, after []casefile.Case, reason string) error {
	for i := range after {
		if slices.Contains(before, after[i]) {
			continue
		}
		cur, err := s.Named(tx, after[i].Tenant, after[i].ID())
		if err != nil {
			return err
		}
		if next, changed, opened := after[i].Find(now, cur); changed {
			s.put(tx, cur, &next)
			if opened {
				s.queueNote(tx, &next, casefile.NoteOpened, now)
			}
		}
	}
	for i := range before {
		id := before[i].ID()
		if slices.ContainsFunc(after, func(o casefile.Case) bool { return o.ID() == id }) {
			continue
		}
		cur, err := s.Named(tx, before[i].Tenant, id)
		if err != nil {
			return err
		}
		if cur == nil || cur.State == casefile.Closed && !cur.Dismissed {
			continue
		}
		next := cur.Close(now, reason)
		s.put(tx, cur, &next)
		if cur.State == casefile.Open {
			s.queueNote(tx, &next, casefile.NoteClosed, now)
		}
	}
	return nil
}

// Relist rebuilds the index rows of the case that an earlier version stored under k.
func (s *Cases) Relist(tx kv.Tx, k []byte) error {
	c, err := s.readAt(tx, k)
	if err == nil && c != nil {
		s.put(tx, c, c)
	}
	return err
}

// put writes a case and its index rows. cur is the case as read in this transaction, or nil if it is new.
func (s *Cases) put(tx kv.Tx, cur, next *casefile.Case) {
	if cur != nil {
		for _, k := range s.keys.CasePlaces(cur) {
			tx.Clear(k)
		}
	}
	for _, k := range s.keys.CasePlaces(next) {
		tx.Set(k, nil)
	}
	tx.Set(s.keys.CaseName(next.Tenant, next.ID()), schema.EncodeOpened(next.Opened))
	tx.Set(s.keys.CaseFile(next), schema.EncodeCaseFile(next))
}

// queueNote queues a note about c for its budget's ledger. It skips approval cases, for which package approvals
// writes more detailed notes.
func (s *Cases) queueNote(tx kv.Tx, c *casefile.Case, noteType string, now time.Time) {
	if !c.Budget.IsZero() && c.Kind != casefile.ApprovalAsked {
		tx.Set(s.keys.Note(&ledger.Noted{Budget: c.Budget, What: noteType, About: c.ID(), At: now}), nil)
	}
}

// Named returns the case with the given ID, or nil if there is none.
func (s *Cases) Named(r kv.Reader, tenant, id string) (*casefile.Case, error) {
	raw, ok, err := r.Get(s.keys.CaseName(tenant, id)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	opened, err := schema.DecodeOpened(raw)
	if err != nil {
		return nil, schema.Corrupt("case ID index", err)
	}
	return s.readAt(r, s.keys.CaseFileAt(tenant, id, opened))
}

// readAt returns the case stored under k, or nil if there is none.
func (s *Cases) readAt(r kv.Reader, k schema.Key) (*casefile.Case, error) {
	raw, ok, err := r.Get(k).Wait()
	if err != nil || !ok {
		return nil, err
	}
	c, err := s.keys.DecodeCaseFile(kv.KeyValue{Key: k, Value: raw})
	if err != nil {
		return nil, schema.Corrupt("case", err)
	}
	return &c, nil
}
