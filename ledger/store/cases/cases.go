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

// Change updates the stored cases of a subject whose state changed. oldCases and newCases are the cases that the old
// and the new state call for. Change opens or updates the cases that are only in newCases. It closes the cases that
// are only in oldCases, with reason as their resolution. If the lists are equal, it reads nothing. Only Change and
// Dismiss modify cases.
func (s *Cases) Change(tx kv.Tx, now time.Time, oldCases, newCases []casefile.Case, reason string) error {
	if err := s.Prefetch(tx, oldCases, newCases); err != nil {
		return err
	}
	for i := range newCases {
		if slices.Contains(oldCases, newCases[i]) {
			continue
		}
		cur, err := s.Find(tx, newCases[i].Tenant, newCases[i].ID())
		if err != nil {
			return err
		}
		// Case.Find is not a lookup. It records that the problem was detected and returns the case to store.
		if next, changed, opened := newCases[i].Find(now, cur); changed {
			s.put(tx, now, cur, &next)
			if opened {
				s.queueNote(tx, &next, casefile.NoteOpened, now)
			}
		}
	}
	for i := range oldCases {
		id := oldCases[i].ID()
		if slices.ContainsFunc(newCases, func(o casefile.Case) bool { return o.ID() == id }) {
			continue
		}
		cur, err := s.Find(tx, oldCases[i].Tenant, id)
		if err != nil {
			return err
		}
		if cur == nil || cur.State == casefile.Closed && !cur.Dismissed {
			continue
		}
		next := cur.Close(now, reason)
		s.put(tx, now, cur, &next)
		if cur.State == casefile.Open {
			s.queueNote(tx, &next, casefile.NoteClosed, now)
		}
	}
	return nil
}

// put stores a case that replaces cur, which may be nil.
func (s *Cases) put(tx kv.Tx, now time.Time, cur, next *casefile.Case) {
	next.KeepClosing(now, cur)
	schema.Cases.Put(s.keys, tx, cur, next)
}

// Prefetch reads, all at once, the cases that differ between oldCases and newCases. The transaction caches them, so a
// later call of Change for any of them takes no round trip.
func (s *Cases) Prefetch(tx kv.Tx, oldCases, newCases []casefile.Case) error {
	changed := slices.DeleteFunc(slices.Concat(oldCases, newCases), func(c casefile.Case) bool {
		return slices.Contains(oldCases, c) && slices.Contains(newCases, c)
	})
	if len(changed) < 2 {
		return nil
	}
	_, err := db.Gather(tx, changed, func(r kv.Reader, c casefile.Case) (*casefile.Case, error) { return s.Find(r, c.Tenant, c.ID()) })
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
