package lists

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// candidates returns the indexes that each list all matches of q, as the key prefixes to merge.
func (x *Lists) candidates(q *Query) (indexes [][]schema.Key) {
	for _, a := range q.Attributes {
		indexes = append(indexes, []schema.Key{x.keys.With(q.Budget.Tenant, a)})
	}
	if q.CodeID != "" {
		indexes = append(indexes, []schema.Key{x.keys.WithCode(q.Budget.Tenant, q.CodeID)})
	}
	if q.Budget.IsZero() && len(indexes) > 0 {
		return indexes
	}

	// The other indexes find an attempt whose state has just changed, so beside them this one needs every state.
	states := States
	if q.State != ledger.StateNone && len(indexes) == 0 {
		states = []ledger.State{q.State}
	}
	var byState []schema.Key
	for _, s := range states {
		byState = append(byState, x.keys.InState(q.Budget, s))
	}
	return append(indexes, byState)
}

// scanSparsest is mergeScan for the candidate whose rows reach furthest. All have the same order, so each page may choose
// anew, and a common attribute beside a rare one costs only its first rows.
func (x *Lists) scanSparsest(r kv.Reader, q *Query, last []byte, n int) ([][]byte, error) {
	scans, err := db.Gather(r, x.candidates(q), func(r kv.Reader, prefixes []schema.Key) ([][]byte, error) {
		return x.mergeScan(r, q, prefixes, last, n)
	})
	if err != nil {
		return nil, err
	}

	return slices.MinFunc(scans, func(a, b [][]byte) int {
		switch {
		case len(a) < n || len(b) < n:
			return cmp.Compare(len(a), len(b))
		case q.NewestFirst:
			return bytes.Compare(a[n-1], b[n-1])
		}
		return bytes.Compare(b[n-1], a[n-1])
	}), nil
}

// mergeScan scans each prefix and returns, in merged order, the first n key suffixes after the previous page.
// The parameter last is the final suffix of that page, or nil if there is none.
func (x *Lists) mergeScan(r kv.Reader, q *Query, prefixes []schema.Key, last []byte, n int) ([][]byte, error) {
	scans := make([]kv.Rows, len(prefixes))
	for i, k := range prefixes {
		scans[i] = r.Range(x.scanRange(q, k, last), kv.RangeOptions{Limit: n, Reverse: q.NewestFirst})
	}
	var suffixes [][]byte
	for i, rows := range scans {
		kvs, _, err := rows.Wait()
		if err != nil {
			return nil, err
		}
		for _, row := range kvs {
			suffixes = append(suffixes, row.Key[len(prefixes[i]):])
		}
	}
	slices.SortFunc(suffixes, bytes.Compare)
	suffixes = slices.CompactFunc(suffixes, bytes.Equal) // a changed attempt may briefly appear under two states
	if q.NewestFirst {
		slices.Reverse(suffixes)
	}
	return suffixes[:min(n, len(suffixes))], nil
}

// scanRange returns the range under prefix that matches q's age bounds and follows the previous page.
func (x *Lists) scanRange(q *Query, prefix schema.Key, last []byte) kv.Range {
	span, now := prefix.All(), x.db.Now()
	if q.NewerThan > 0 {
		span.Begin = slices.Clone(prefix).Since(now.Add(-q.NewerThan))
	}
	if q.OlderThan > 0 {
		span.End = slices.Clone(prefix).Since(now.Add(-q.OlderThan))
	}
	switch lastKey := append(slices.Clone(prefix), last...); {
	case last == nil:
	case q.NewestFirst && bytes.Compare(lastKey, span.End) < 0:
		span.End = []byte(lastKey)
	case !q.NewestFirst && bytes.Compare(lastKey, span.Begin) >= 0:
		span.Begin = kv.After(lastKey)
	}
	if bytes.Compare(span.Begin, span.End) > 0 {
		span.End = span.Begin // empty range
	}
	return span
}
