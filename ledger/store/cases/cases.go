package cases

import (
	"errors"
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
	if err := s.Prefetch(tx, before, after); err != nil {
		return err
	}
	for i := range after {
		if slices.Contains(before, after[i]) {
			continue
		}
		cur, err := s.Find(tx, after[i].Tenant, after[i].ID())
		if err != nil {
			return err
		}
		if next, changed, opened := after[i].Find(now, cur); changed {
			schema.Cases.Put(s.keys, tx, cur, &next)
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
		cur, err := s.Find(tx, before[i].Tenant, id)
		if err != nil {
			return err
		}
		if cur == nil || cur.State == casefile.Closed && !cur.Dismissed {
			continue
		}
		next := cur.Close(now, reason)
		schema.Cases.Put(s.keys, tx, cur, &next)
		if cur.State == casefile.Open {
			s.queueNote(tx, &next, casefile.NoteClosed, now)
		}
	}
	return nil
}

// Prefetch reads the cases that differ between before and after, all at once. The transaction caches them, so a
// following Change of any of them takes no round trip.
func (s *Cases) Prefetch(tx kv.Tx, before, after []casefile.Case) error {
	changed := slices.DeleteFunc(slices.Concat(before, after), func(c casefile.Case) bool {
		return slices.Contains(before, c) && slices.Contains(after, c)
	})
	if len(changed) < 2 {
		return nil
	}
	_, err := db.Gather(tx, changed, func(r kv.Reader, c casefile.Case) (*casefile.Case, error) { return s.Find(r, c.Tenant, c.ID()) })
	return err
}

// Reindex rebuilds the index rows of the case that an earlier version stored under k.
func (s *Cases) Reindex(tx kv.Tx, k []byte) error {
	c, err := schema.Cases.Get(s.keys, tx, k)
	if c != nil {
		schema.Cases.Put(s.keys, tx, nil, c)
	}
	return err
}

// queueNote queues a note about c for its budget's ledger. It skips approval cases, for which package approvals
// writes more detailed notes.
func (s *Cases) queueNote(tx kv.Tx, c *casefile.Case, noteType string, now time.Time) {
	if !c.Budget.IsZero() && c.Kind != casefile.ApprovalAsked {
		tx.Set(s.keys.Note(&ledger.Noted{Budget: c.Budget, What: noteType, About: c.ID(), At: now}), nil)
	}
}

// Find returns the case with the given ID, or nil if there is none.
func (s *Cases) Find(r kv.Reader, tenant, id string) (*casefile.Case, error) {
	c, err := schema.Cases.Lookup(s.keys, r, s.keys.CaseName(tenant, id))
	if errors.Is(err, schema.ErrDangling) {
		return nil, nil
	}
	return c, err
}
