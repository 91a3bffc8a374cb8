package charges

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// Reader finds a wallet's totals by one attribute. It is not safe for concurrent use.
type Reader struct {
	DB        *db.DB
	Wallet    ledger.BudgetID
	Attribute string
	// Zone is nil unless each day has its own totals.
	Zone *time.Location

	// loaded holds the rows that were last read on each level.
	loaded [levels]siblingRows
}

// siblingRows holds the rows of some spans with the same parent, by key.
type siblingRows struct {
	parent span
	rows   map[string][]byte
}

// Part is the totals of the entries First through Last.
type Part struct {
	First, Last uint64
	// Date is the [Reader.Date] of all its lines.
	Date  string
	Lines []Line
}

// Date returns the day of a time, such as 2026-04-15, or "" without a zone.
func (r *Reader) Date(t time.Time) string {
	if r.Zone == nil {
		return ""
	}
	return t.In(r.Zone).Format(time.DateOnly)
}

// HasTotals reports whether any of the wallet's entries are totalled.
func (r *Reader) HasTotals(ctx context.Context) (found bool, err error) {
	err = r.DB.Read(ctx, func(rd kv.Reader) error {
		rows, _, err := rd.Range(spansOf(&r.DB.Keys, r.Wallet).All(), kv.RangeOptions{Limit: 1}).Wait()
		found = len(rows) > 0
		return err
	})
	return found, err
}

// Longest returns the longest part that begins at the entry next and does not pass the entry end, or nil if there is
// none. It looks backwards if end is less than next. Successive calls should move towards the same end.
func (r *Reader) Longest(ctx context.Context, next, end uint64) (*Part, error) {
	first, last := min(next, end), max(next, end)
	for level := levels - 1; level >= 0; level-- {
		s := spanAt(r.Wallet, uint64(level), next)
		if s.first() < first || s.last() > last {
			continue
		}

		t, err := r.load(ctx, s, first, last)
		if err != nil {
			return nil, err
		}

		lines := t.column(r.Attribute)
		date, withinDay := r.dayOf(t)
		if lines != nil && (withinDay || len(lines) == 0) {
			return &Part{First: s.first(), Last: s.last(), Date: date, Lines: lines}, nil
		}
	}
	return nil, nil
}

// DateOf returns the day of the entry at which a statement from the entry first on counts a charge, or "" if the totals
// do not tell. It is safe for concurrent use.
func (r *Reader) DateOf(rd kv.Reader, countedAt, first uint64) (string, error) {
	leaf := spanAt(r.Wallet, 0, countedAt)
	if leaf.first() < first { // the leaf may count the charge at another entry
		return "", nil
	}

	row, _, err := rd.Get(leaf.key(&r.DB.Keys)).Wait()
	date, _ := r.dayOf(decode(row))
	return date, err
}

// dayOf returns the day on which a span counts its charges. ok is false unless there is exactly one.
func (r *Reader) dayOf(t *totals) (date string, ok bool) {
	date = r.Date(time.UnixMilli(t.until))
	if t.from > t.until || date != r.Date(time.UnixMilli(t.from)) {
		return "", false
	}
	return date, true
}

// load returns the totals of a span. The same read fetches its siblings within the entries first through last.
func (r *Reader) load(ctx context.Context, s span, first, last uint64) (*totals, error) {
	k, loaded := &r.DB.Keys, &r.loaded[s.level]
	if loaded.parent != s.parent() {
		err := r.DB.Read(ctx, func(rd kv.Reader) error {
			rows, _, err := rd.Range(s.siblings(k, first, last), kv.RangeOptions{}).Wait()
			*loaded = siblingRows{s.parent(), map[string][]byte{}}
			for _, row := range rows {
				loaded.rows[string(row.Key)] = slices.Clone(row.Value)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return decode(loaded.rows[string(s.key(k))]), nil
}
