package privacy

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	day = 24 * time.Hour
	// maxSweptDays is the number of days above which a sweep reads all orders.
	maxSweptDays = 400
	// maxSkippedLimits bounds the limits whose counters a sweep skips, since each takes a read per slot.
	maxSkippedLimits = 64
)

// Sweep is one pass over the store that drops the attributes of old orders.
type Sweep struct {
	runs []*run
}

// Sweep prepares to drop the attributes of the orders that were created before the cutoff. The sweep is empty in
// standby.
func (s *Store) Sweep(ctx context.Context, cutoff time.Time) (*Sweep, error) {
	var standby bool
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		standby, err = s.db.InStandby(r)
		return err
	})
	w := &Sweep{}
	if err != nil || standby {
		return w, err
	}
	if err := hints.FileByDay(ctx, s.db); err != nil {
		return w, err
	}

	withBudgets, err := s.db.Tenants(ctx, s.keys.Table(schema.TableBudget))
	if err != nil {
		return w, err
	}
	withOrders, err := s.db.Tenants(ctx, schema.OrdersPaid.Prefix(s.keys))

	tenants := slices.Concat(withBudgets, withOrders)
	slices.Sort(tenants)
	for _, tenant := range slices.Compact(tenants) {
		w.runs = append(w.runs, &run{Store: s, task: &schema.Erasure{Tenant: tenant, ID: ledger.ErasedByPolicy}, cutoff: cutoff})
	}
	return w, err
}

// Step continues the sweep with the next tenant in turn, and reports whether work remains.
func (w *Sweep) Step(ctx context.Context) (more bool, err error) {
	if len(w.runs) == 0 {
		return false, nil
	}
	r := w.runs[0]
	w.runs = w.runs[1:]
	done, err := r.step(ctx, sweepStages)
	if !done {
		w.runs = append(w.runs, r)
	}
	return len(w.runs) > 0, err
}

// sweptKey includes the kept attributes, because old orders must be read again once those change.
func (r *run) sweptKey() schema.Key {
	return r.keys.Swept(r.task.Tenant).Uint(ledger.Hash64(0, r.keep...))
}

func (r *run) loadSweep(ctx context.Context) error {
	r.reached = r.cutoff
	return r.db.Read(ctx, func(rd kv.Reader) (err error) {
		r.swept, err = schema.AwaitCutoff(rd.Get(r.sweptKey()))
		return err
	})
}

// sweepAgainFrom makes the next sweep return to the orders from a time on.
func (r *run) sweepAgainFrom(t time.Time) {
	if t.Before(r.reached) {
		r.reached = t
	}
}

func (r *run) saveSweep(ctx context.Context) error {
	if len(r.task.Remaining) > 0 {
		r.sweepAgainFrom(r.swept)
	}
	if !r.writesHints() {
		return nil
	}

	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(r.keys.Swept(r.task.Tenant).All())
		tx.Set(r.sweptKey(), schema.Plus(r.reached.UnixMilli()))
		return nil
	})
}

// unsweptDays returns the terms of the days since the last sweep, or nil if there was none lately.
func (r *run) unsweptDays() []schema.Term {
	if r.cutoff.Sub(r.swept) > maxSweptDays*day {
		return nil
	}

	terms := []schema.Term{schema.DayTerm(r.task.Tenant, r.cutoff)}
	for t := r.swept; t.Before(r.cutoff.Truncate(day)); t = t.Add(day) {
		terms = append(terms, schema.DayTerm(r.task.Tenant, t))
	}
	return terms
}

// withoutCurrentUsage takes the usage that a sweep keeps out of ranges, each of which has all keys with some prefix.
// byWindow says whether the keys have the start of the period after the limit.
func (r *run) withoutCurrentUsage(ranges []kv.Range, byWindow bool) (rest []kv.Range) {
	kept := r.currentUsage(byWindow)
	for _, rng := range ranges {
		prefix := rng.Begin[:len(rng.Begin)-1]
		for _, suffixes := range kept {
			rest = append(rest, kv.Range{Begin: rng.Begin, End: slices.Concat(prefix, suffixes.Begin)})
			rng.Begin = slices.Concat(prefix, suffixes.End)
		}
		rest = append(rest, rng)
	}
	return rest
}

// currentUsage returns the ascending ranges of key suffixes of codes, and of periods that had not ended by the cutoff.
func (r *run) currentUsage(byWindow bool) []kv.Range {
	// The names of codes' counters begin with a control character, and those of limits do not.
	kept := []kv.Range{{Begin: schema.Key(nil).Str(""), End: schema.Key(nil).Str(" ")}}
	names := slices.Sorted(maps.Keys(r.limits))
	for _, name := range names[:min(len(names), maxSkippedLimits)] {
		l := r.limits[name]
		prefix := schema.Key(nil).Str(name).Since(l.Created)
		all := prefix.All()

		switch start, end := l.Window(r.cutoff); {
		case end.IsZero():
			kept = append(kept, all)
		case byWindow && !end.Before(r.cutoff):
			kept = append(kept, kv.Range{Begin: prefix.Since(start), End: all.End})
		}
	}

	slices.SortFunc(kept, func(x, y kv.Range) int { return bytes.Compare(x.Begin, y.Begin) })
	return kept
}
