package cases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// resolutionSampleSize is the number of closed cases that Endings examines.
	resolutionSampleSize = 100
	// MaxCounted caps the count of open cases per kind.
	MaxCounted = 10_000
)

// Query filters cases. Zero fields match everything.
type Query struct {
	Tenant   string
	State    casefile.State
	Kind     casefile.Kind
	Severity casefile.Severity
	Order    string
	Budget   ledger.BudgetID
	// Before selects cases opened before this time.
	Before time.Time
}

func (q *Query) matches(c *casefile.Case) bool {
	return (q.State == 0 || c.State == q.State) && (q.Kind == 0 || c.Kind.Is(q.Kind)) && (q.Severity == 0 || c.Kind.Severity() == q.Severity) &&
		(q.Budget.IsZero() || c.Budget == q.Budget) && (q.Before.IsZero() || c.Opened.Before(q.Before))
}

// ranges returns the index ranges to scan for q, in list order.
func (s *Cases) ranges(q *Query) []kv.Range {
	if q.Order != "" {
		return []kv.Range{s.keys.CasesOfOrder(q.Tenant, q.Order)}
	}
	all := []kv.Range{}
	for _, st := range []casefile.State{casefile.Open, casefile.Closed} {
		for _, k := range casefile.Kinds {
			if q.matches(&casefile.Case{State: st, Kind: k, Budget: q.Budget}) {
				all = append(all, s.keys.CasesBefore(q.Tenant, st, k, q.Before))
			}
		}
	}
	return all
}

// List returns a page of cases: open before closed, then by descending severity of their kind, then oldest first. If
// q.Order is set, the cases are in chronological order.
func (s *Cases) List(ctx context.Context, q Query, p db.Page) (found []casefile.Case, next string, err error) {
	tokenQuery := q
	tokenQuery.Before = time.Time{} // exclude from the page token: a relative time differs on each request
	read := db.Rows(s.db, schema.Cases, q.matches)
	return db.List[casefile.Case]{
		Name: fmt.Sprintf("cases/%q", []any{tokenQuery}), Range: s.keys.CaseLists(q.Tenant), Parts: s.ranges(&q),
		Read: func(r kv.Reader, row kv.KeyValue) (casefile.Case, bool, error) {
			c, keep, err := read(r, row)
			if keep {
				err = s.addCurrency(r, &c)
			}
			return c, keep, err
		},
	}.Page(ctx, s.db, p)
}

// Case returns the case with the given ID.
func (s *Cases) Case(ctx context.Context, tenant, id string) (c *casefile.Case, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		if c, err = s.Find(r, tenant, id); err != nil {
			return err
		} else if c == nil {
			return caseNotFound(id)
		}
		return s.addCurrency(r, c)
	})
	return c, err
}

func caseNotFound(id string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.CaseNotFound, Field: "case_id", Value: fmt.Sprintf("%.80q", id), Message: "is not a known case"}
}

// Ending is a resolution and the number of recent cases that were closed with it.
type Ending struct {
	Resolution string
	Count      int
}

// Endings returns the resolutions of recent closed cases of a kind, most frequent first.
func (s *Cases) Endings(ctx context.Context, tenant string, k casefile.Kind) (resolutions []Ending, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		resolutions = nil
		rows, _, err := r.Range(s.keys.CasesOfKind(tenant, casefile.Closed, k), kv.RangeOptions{Limit: resolutionSampleSize, Reverse: true}).Wait()
		if err != nil {
			return err
		}
		closed, err := schema.Cases.ResolveAll(s.keys, r, rows)
		if err != nil {
			return err
		}
		for _, c := range closed {
			idx := slices.IndexFunc(resolutions, func(e Ending) bool { return e.Resolution == c.Resolution })
			if idx < 0 {
				resolutions, idx = append(resolutions, Ending{Resolution: c.Resolution}), len(resolutions)
			}
			resolutions[idx].Count++
		}
		return nil
	})
	slices.SortStableFunc(resolutions, func(a, b Ending) int { return cmp.Compare(b.Count, a.Count) })
	return resolutions, err
}

// OpenSummary summarizes the open cases of one kind across all tenants.
type OpenSummary struct {
	Kind casefile.Kind
	// Count is exact up to MaxCounted.
	Count  int
	Oldest time.Time
}

// CountOpen counts open cases by kind, including kinds with none.
func (s *Cases) CountOpen(ctx context.Context) (all []OpenSummary, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		all = nil
		pending := make([]kv.Rows, len(casefile.Kinds))
		for i, k := range casefile.Kinds {
			pending[i] = r.Range(s.keys.OpenCases(k), kv.RangeOptions{Limit: MaxCounted})
		}
		for i, k := range casefile.Kinds {
			rows, _, err := pending[i].Wait()
			if err != nil {
				return err
			}
			w := OpenSummary{Kind: k, Count: len(rows)}
			if len(rows) > 0 {
				if w.Oldest, err = s.keys.ReadOpenCase(rows[0].Key); err != nil {
					return schema.Corrupt("case index", err)
				}
			}
			all = append(all, w)
		}
		return nil
	})
	return all, err
}

// KindCount is the number of a tenant's open cases of one kind.
type KindCount struct {
	Kind  casefile.Kind
	Count int
}

// CountOpenOf counts a tenant's open cases by kind, most severe first. It stops at limit for each severity of a kind, and
// omits the kinds with none.
func (s *Cases) CountOpenOf(ctx context.Context, tenant string, limit int) (all []KindCount, err error) {
	counts, err := db.ReadEach(ctx, s.db, casefile.Kinds, len(casefile.Kinds), func(r kv.Reader, k casefile.Kind) (KindCount, error) {
		rows, _, err := r.Range(s.keys.CasesOfKind(tenant, casefile.Open, k), kv.RangeOptions{Limit: limit}).Wait()
		return KindCount{k, len(rows)}, err
	})

	for _, c := range counts {
		if i := slices.IndexFunc(all, func(other KindCount) bool { return other.Kind.Is(c.Kind) }); i >= 0 {
			all[i].Count += c.Count
		} else if c.Count > 0 {
			all = append(all, c)
		}
	}
	return all, err
}
