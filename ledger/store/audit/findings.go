package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

const (
	// maxPageRows is the maximum number of rows per page.
	maxPageRows = 64
	// maxCounted limits the rows counted in one transaction. Counters that cover more rows are not checked.
	maxCounted = 10_000
)

// finding is a problem found within a transaction.
type finding struct {
	check checkID
	text  string
}

// findings holds the results and caches of one transaction attempt.
type findings struct {
	list         []finding
	runs         map[checkID]uint64 // how often each check ran
	seen         map[string]bool    // keys passed to firstVisit
	reservations reservationCache
}

func (f *findings) reset() {
	*f = findings{list: f.list[:0], runs: map[checkID]uint64{}, seen: map[string]bool{}, reservations: reservationCache{}}
}

// firstVisit reports whether this is the first call with key in the current transaction attempt.
func (f *findings) firstVisit(key []byte) bool {
	seen := f.seen[string(key)]
	f.seen[string(key)] = true
	return !seen
}

// unreadable reports a key or value that cannot be decoded.
func (f *findings) unreadable(format string, args ...any) {
	f.checked(checkReadable)
	f.add(checkReadable, format, args...)
}

// checked records that check c ran once.
func (f *findings) checked(c checkID) { f.runs[c]++ }

func (f *findings) add(c checkID, format string, args ...any) {
	f.list = append(f.list, finding{c, fmt.Sprintf(format, args...)})
}

// inspect runs check in a transaction and reports the findings of its last attempt.
func (a *audit) inspect(ctx context.Context, check func(r kv.Reader, f *findings) error) error {
	var f findings
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		f.reset()
		return check(r, &f)
	})
	if err != nil {
		return err
	}
	for c, n := range f.runs {
		a.count(n, c)
	}
	for _, it := range f.list {
		a.report(it.check, "%s", it.text)
	}
	return nil
}

// scanPages reads a range page by page and calls visit within each page's transaction.
func (a *audit) scanPages(ctx context.Context, phase string, rng kv.Range, visit func(r kv.Reader, rows []kv.KeyValue, f *findings) error) error {
	var done uint64
	limit := maxPageRows / 4
	for {
		var last []byte
		var more bool
		n, size := 0, 0
		err := a.inspect(ctx, func(r kv.Reader, f *findings) error {
			last, n, size = nil, 0, 0
			rows, m, err := r.Range(rng, kv.RangeOptions{Limit: limit}).Wait()
			if err != nil || len(rows) == 0 {
				return err
			}
			for i := range rows {
				size += len(rows[i].Key) + len(rows[i].Value)
			}
			last, more, n = append(last, rows[len(rows)-1].Key...), m, len(rows)
			return visit(r, rows, f)
		})
		if err != nil {
			return err
		}
		if len(last) == 0 {
			return nil
		}
		done += uint64(n)
		a.progress(phase, done)
		if !more {
			return nil
		}
		rng.Begin = append(last, 0)
		limit = min(max(limit*db.ScanBytes/max(size, 1), 1), 2*limit, maxPageRows)
	}
}
