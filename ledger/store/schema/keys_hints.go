package schema

import (
	"iter"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Sub-tables of TableIndex that package hints reads. A row is the relative key of a row in another table.
//
//	G, 8, term, row           a row that may have to do with the term
//	G, 9, term, file, slot    the same for the orders in a slot of an archive file
//	G, 10, 0                  the next row to be backfilled; empty once all are
//	G, 10, 1                  the number up to which archive files have their hints
//	G, 10, 1, file            a later file: empty while it gets its hints, and not empty afterwards
//	G, 10, 2, tenant, kept    the time before which orders have only the kept attributes
//	G, 10, 3                  present once a sweep needs orders to be filed by day
//	G, 10, 4                  the count of changes to attribute files
//	G, 10, 4, tenant, file    present during a change that outdates the totals of package charges
const (
	indexHints     = 8
	indexFileHints = 9
	indexHintState = 10
)

// Term is what a hint is filed under. It is a hash, so that hints are small and do not spell out personal data.
type Term uint64

// hashedTerms is the least term that is a hash. Those below are from RejectionTerm.
const hashedTerms = 1 << 47

func term(parts ...string) Term { return Term(hashedTerms | ledger.Hash64(0, parts...)%hashedTerms) }

// BudgetTerm finds the reservations with an attempt in a budget.
func BudgetTerm(id ledger.BudgetID) Term { return term("budget", id.Tenant, id.Funder, id.Key) }

// AttributeTerm finds the reservations with an attribute, in any spelling that a limit may count as the same. Without a
// name, it finds counters and past usage.
func AttributeTerm(tenant string, a ledger.Attribute) Term {
	return term("attribute", tenant, a.Name, Folded(a.Value))
}

// DayTerm finds the reservations that got attributes on the day of t, in UTC.
func DayTerm(tenant string, t time.Time) Term {
	var date [len(time.DateOnly)]byte // saves an allocation for each order
	return term("day", tenant, string(t.UTC().AppendFormat(date[:0], time.DateOnly)))
}

// TextTerm finds the rows with free text, which may mention anybody.
func TextTerm(tenant string) Term { return term("text", tenant) }

// RejectionTerm finds the reservations of all tenants that were rejected in the hour of t. It ascends with t.
func RejectionTerm(t time.Time) Term { return Term(keyMillis(t) / uint64(time.Hour.Milliseconds())) }

// Folded returns a value as a limit that ignores case stores it.
func Folded(value string) string {
	return (&ledger.Use{Of: 1, Fold: true}).Subject([]ledger.Attribute{{Value: value}})
}

// Hints returns the key prefix of a term's rows.
func (s *Keys) Hints(t Term) Key { return s.Table(TableIndex).Uint(indexHints).Uint(uint64(t)) }

// ReadHint returns the key of the row that a hint refers to.
func (s *Keys) ReadHint(key []byte) (row []byte, err error) {
	r := s.Read(key, TableIndex)
	r.expect(indexHints)
	r.Uint() // term
	return s.Absolute(r.B), CorruptIf("index key", r.Err)
}

// FileHints returns the key prefix of a term's places in archive files.
func (s *Keys) FileHints(t Term) Key { return s.Table(TableIndex).Uint(indexFileHints).Uint(uint64(t)) }

// HintBackfill returns the key of the cursor that writes the hints of existing rows.
func (s *Keys) HintBackfill() Key { return s.Table(TableIndex).Uint(indexHintState).Uint(0) }

// HintedFiles returns the key of the count of leading archive files that have their hints.
func (s *Keys) HintedFiles() Key { return s.Table(TableIndex).Uint(indexHintState).Uint(1) }

// HintsByDay returns the key of the row that makes the follower file orders under their [DayTerm].
func (s *Keys) HintsByDay() Key { return s.Table(TableIndex).Uint(indexHintState).Uint(3) }

// Swept returns the key prefix of how far a tenant's old attributes are dropped, as a count of Unix milliseconds.
func (s *Keys) Swept(tenant string) Key { return s.sweeps().Str(tenant) }

func (s *Keys) sweeps() Key { return s.Table(TableIndex).Uint(indexHintState).Uint(2) }

// FileEdits returns the key of the count that rises whenever archived orders have lost attributes.
func (s *Keys) FileEdits() Key { return s.Table(TableIndex).Uint(indexHintState).Uint(4) }

// Rehint files a row under the terms next, and removes it from the other terms in old.
func (s *Keys) Rehint(tx kv.Tx, row []byte, old, next []Term) {
	for _, t := range old {
		if !slices.Contains(next, t) {
			tx.Clear(append(s.Hints(t), s.Relative(row)...))
		}
	}
	for _, t := range next {
		tx.Set(append(s.Hints(t), s.Relative(row)...), nil)
	}
}

// TextTerms returns the terms of a row, which may be nil.
func (t *Table[R]) TextTerms(r *R) (terms []Term) {
	if r == nil {
		return nil
	}

	if t.terms != nil {
		terms = t.terms(r)
	}
	if t.hasText != nil && t.hasText(r) {
		tenant, _ := t.Identify(r)
		terms = append(terms, TextTerm(tenant))
	}
	return terms
}

// ReservationTerms returns all terms that a reservation may be filed under.
func ReservationTerms(res *ledger.Reservation) (terms []Term) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if id := a.Leg.Bucket.Budget; !id.IsZero() {
			terms = append(terms, BudgetTerm(id))
		}
		if a.State == ledger.StateRejected {
			terms = append(terms, RejectionTerm(a.Created))
		}

		for _, at := range slices.Concat(a.Attributes, a.FormerAttributes()) {
			if at.Personal(nil) {
				terms = append(terms, AttributeTerm(res.Key.Tenant, at), DayTerm(res.Key.Tenant, a.Created))
			}
		}
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// CounterTerms returns the terms of a counter and its past usage, given the counter's key. Totals and shares have none.
func (s *Keys) CounterTerms(counter []byte) (terms []Term) {
	tenant, _, subject, err := s.CountOf(counter)
	if err != nil || subject == "" || unicode.IsControl(rune(subject[0])) {
		return nil
	}
	for value := range strings.FieldsFuncSeq(subject, unicode.IsControl) {
		terms = append(terms, AttributeTerm(tenant, ledger.Attribute{Value: value}))
	}
	return terms
}

// SubjectCounters iterates over the keys of the counters that an attempt's attributes select.
func (s *Keys) SubjectCounters(tenant string, a *ledger.Attempt) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range a.Uses {
			u := &a.Uses[i]
			if u.Of != 0 && !yield(string(s.Count(tenant, u, u.Subject(a.Attributes)))) {
				return
			}
		}
	}
}
