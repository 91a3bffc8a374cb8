package privacy

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// countersPerTx is the number of counters whose hints one transaction changes.
const countersPerTx = 256

func (r *run) writesHints() bool { return r.export == nil }

func (r *run) learnCounters(res *ledger.Reservation) {
	if r.counters == nil {
		r.counters = hints.Set{}
	}
	for i := range res.Attempts {
		for counter := range new(schema.Keys).SubjectCounters(res.Key.Tenant, &res.Attempts[i]) {
			r.counters[counter] = true
		}
	}
}

// keepCounters gives hints to the counters of the surveyed orders. It must precede their anonymization, after which
// nothing else leads to those counters. An export keeps them in memory instead.
func (r *run) keepCounters(ctx context.Context) error {
	if r.export != nil {
		return nil
	}
	defer clear(r.counters)
	return r.rehintCounters(ctx, r.counters)
}

// unhintMissing deletes the hints of counters that do not exist, because such a hint spells out the subject.
func (r *run) unhintMissing(ctx context.Context, rows []kv.KeyValue) error {
	missing := hints.Set{}
	for _, row := range rows {
		if row.Value == nil && r.keys.CounterTerms(row.Key) != nil {
			missing[string(r.keys.Relative(row.Key))] = true
		}
	}
	return r.rehintCounters(ctx, missing)
}

// rehintCounters leaves each counter with hints exactly if it exists.
func (r *run) rehintCounters(ctx context.Context, counters hints.Set) error {
	if !r.writesHints() {
		return nil
	}

	for page := range slices.Chunk(counters.Sorted(), countersPerTx) {
		err := r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			// A conflict with a busy counter would starve.
			return db.Interleave(tx.Snapshot(), len(page), func(rd kv.Reader, i int) error {
				return r.rehintCounter(tx, rd, r.keys.Absolute([]byte(page[i])))
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// rehintCounter writes only if the hints are wrong, so that a repeated step commits nothing.
func (r *run) rehintCounter(tx kv.Tx, rd kv.Reader, key []byte) error {
	terms := r.keys.CounterTerms(key)
	if len(terms) == 0 {
		return nil
	}

	hint := rd.Get(append(r.keys.Hints(terms[0]), r.keys.Relative(key)...))
	count, exists, err := rd.Get(key).Wait()
	if err != nil {
		return err
	}
	_, hinted, err := hint.Wait()

	switch {
	case exists && !hinted:
		if schema.DecodeCount(count) == 0 { // the archiver may be deleting it
			tx.AddReadConflict(kv.KeyRange(key))
		}
		r.keys.Rehint(tx, key, nil, terms)
	case hinted && !exists:
		tx.AddReadConflict(kv.KeyRange(key))
		r.keys.Rehint(tx, key, terms, nil)
	}
	return err
}

func (r *run) counterTerms() (terms []schema.Term) {
	for v := range r.own(true) {
		terms = append(terms, schema.AttributeTerm(r.task.Tenant, ledger.Attribute{Value: v.Value}))
	}
	return slices.Compact(terms)
}

func (r *run) findCounters(ctx context.Context, ranges []kv.Range, visit visitor) error {
	if r.sweeps() {
		return r.scan(ctx, r.withoutCurrentUsage(ranges, true), visit)
	}
	return r.scanHinted(ctx, ranges, r.counterTerms(), r.counters, visit)
}

func (r *run) findPastUse(ctx context.Context, ranges []kv.Range, visit visitor) error {
	if r.sweeps() {
		return r.scan(ctx, r.withoutCurrentUsage(ranges, false), visit)
	}
	return r.scanHinted(ctx, ranges, r.counterTerms(), nil, visit)
}
