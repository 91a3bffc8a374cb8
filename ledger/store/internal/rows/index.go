package rows

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// hint is a change to the terms that a row is filed under.
type hint struct {
	row       []byte
	old, next []schema.Term
}

// putAttempt stores the attempt of a decision, and notes what the order index cannot learn from ledger entries.
func (s *Rows) putAttempt(row *Row, d *ledger.Decision) {
	res, next := &row.Value, d.Attempt
	old := res.Attempt(next.Number)
	if old == nil {
		res.Attempts = append(res.Attempts, *next)
		if opened := d.Entry != nil && d.Entry.Type.Opens(); !opened {
			s.hints = append(s.hints, hint{row: row.Key, next: schema.ReservationTerms(res)})
		}
		return
	}

	s.hintFormerCounters(res.Key.Tenant, old, next)
	if sameTerms(old, next) {
		*old = *next
		return
	}

	s.reindex(res.Key, old, next)
	change := hint{row: row.Key, old: schema.ReservationTerms(res)}
	*old = *next
	change.next = schema.ReservationTerms(res)

	const shortestRetention = 24 * time.Hour
	if s.now.Sub(next.Created) > shortestRetention { // the sweep of old attributes may be past the attempt's own day
		change.next = append(change.next, schema.DayTerm(res.Key.Tenant, s.now))
	}
	s.hints = append(s.hints, change)
}

func sameTerms(old, next *ledger.Attempt) bool {
	sameVerdict := (old.State == ledger.StateRejected) == (next.State == ledger.StateRejected)
	return sameVerdict && old.Leg.Bucket == next.Leg.Bucket && old.Created.Equal(next.Created) &&
		slices.Equal(old.Attributes, next.Attributes)
}

// hintFormerCounters keeps the counters findable that an attempt no longer leads to.
func (s *Rows) hintFormerCounters(tenant string, old, next *ledger.Attempt) {
	if slices.Equal(old.Uses, next.Uses) && slices.Equal(old.Attributes, next.Attributes) {
		return
	}

	kept := slices.Collect(s.keys.SubjectCounters(tenant, next))
	for counter := range s.keys.SubjectCounters(tenant, old) {
		if !slices.Contains(kept, counter) {
			s.hints = append(s.hints, hint{row: []byte(counter), next: s.keys.CounterTerms([]byte(counter))})
		}
	}
}

// FlushHints writes the hints.
func (s *Rows) FlushHints() {
	for _, h := range s.hints {
		s.keys.Rehint(s.tx, h.row, h.old, h.next)
	}
}

// reindex updates the order index if a revision has given an attempt new attributes. The index cannot do that later,
// because no entry has the old ones.
func (s *Rows) reindex(k ledger.OrderKey, old, next *ledger.Attempt) {
	if !old.State.HasLeg() || slices.Equal(old.Attributes, next.Attributes) {
		return
	}
	for _, at := range old.Attributes {
		s.tx.Clear(s.keys.With(k.Tenant, at).Attempt(k, old))
	}
	for _, at := range next.Attributes {
		s.tx.Set(s.keys.With(k.Tenant, at).Attempt(k, next), nil)
	}
}
