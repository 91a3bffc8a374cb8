package audit

import (
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// RecountResult is the result of Recount.
type RecountResult struct {
	// Rows is the number of rows counted.
	Rows uint64 `json:"rows_counted"`
	// Counters is the total number of counters, and Wrong is the number corrected.
	Counters uint64 `json:"counters"`
	Wrong    uint64 `json:"counters_corrected"`
}

// recount holds the counter values of one run, by key.
type recount struct {
	s          *Auditor
	stored     map[string]int64 // stored values
	actual     map[string]int64 // values derived from the rows
	out        RecountResult
	unreadable error // the first decoding error
}

// Recount recomputes the counters that are maintained by atomic adds. They count tasks per queue and state; open tasks
// per tenant; facts, sagas, payments and codes per state; and changes to sinks. The store must have no other writers,
// because the rows do not fit in one transaction.
//
// Unreadable rows are skipped, and the first such error is returned at the end.
func (s *Auditor) Recount(ctx context.Context, progress func(rows uint64)) (RecountResult, error) {
	r := newRecount(s)
	for _, t := range []struct {
		rows  kv.Range
		count func(kv.KeyValue) error
	}{
		{s.keys.Table(schema.TableTask).All(), rowCounterFor(r, schema.Tasks)},
		{s.keys.Table(schema.TableFact).All(), rowCounterFor(r, schema.Facts)},
		{s.keys.Table(schema.TableSaga).All(), rowCounterFor(r, schema.Sagas)},
		{s.keys.Table(schema.TablePayment).All(), rowCounterFor(r, schema.Payments)},
		{s.keys.Table(schema.TableCode).All(), rowCounterFor(r, schema.Codes)},
		{kv.KeyRange(s.keys.SinkChanges()), r.visitSinkChanges},
		{s.keys.Table(schema.TableCursor).All(), r.visitCursor},
	} {
		err := s.db.Scan(ctx, t.rows, func(rows []kv.KeyValue) error {
			for _, row := range rows {
				if err := t.count(row); err != nil && r.unreadable == nil {
					r.unreadable = err
				}
			}
			if progress != nil {
				progress(r.out.Rows)
			}
			return nil
		})
		if err != nil {
			return r.out, err
		}
	}
	if err := r.correct(ctx); err != nil {
		return r.out, err
	}
	return r.out, r.unreadable
}

func newRecount(s *Auditor) *recount {
	return &recount{s: s, stored: map[string]int64{}, actual: map[string]int64{}}
}

// rowCounterFor returns a function to call for each key of table t. If the key is a counter, the function records its
// value in r.stored. If the key is a row, the function increments the row's counters in r.actual. Other keys are
// ignored.
func rowCounterFor[R any](r *recount, t *schema.Table[R]) func(kv.KeyValue) error {
	return func(stored kv.KeyValue) error {
		if schema.Match(r.s.keys, t.Counters, stored.Key) != nil {
			r.stored[string(stored.Key)] = schema.DecodeCount(stored.Value)
			return nil
		}
		if _, err := t.Parse(r.s.keys, stored.Key); err != nil {
			return nil //nolint:nilerr // not a row
		}
		row, err := t.Decode(r.s.keys, stored)
		if err != nil {
			return err
		}
		r.out.Rows++
		for _, c := range t.Counters {
			if k := c.Entry(r.s.keys, row); k != nil {
				r.actual[string(k)]++
			}
		}
		return nil
	}
}

// counters returns the keys of all counters that are stored or have rows.
func (r *recount) counters() []string {
	for k := range r.stored {
		r.actual[k] += 0 // adds the key if the counter has no rows
	}
	return slices.Sorted(maps.Keys(r.actual))
}

// visitSinkChanges records the counter of changes to sinks. Its exact value cannot be derived from rows;
// it only has to exceed the Moves field of every sink cursor.
func (r *recount) visitSinkChanges(row kv.KeyValue) error {
	r.stored[string(row.Key)] = schema.DecodeCount(row.Value)
	r.actual[string(row.Key)] = schema.DecodeCount(row.Value)
	return nil
}

// visitCursor raises the expected count of changes to sinks above the cursor's Moves field.
func (r *recount) visitCursor(row kv.KeyValue) error {
	_, partition, err := r.s.keys.ReadCursor(row.Key)
	if err != nil {
		return schema.Corrupt("cursor key", err)
	}
	c, err := schema.DecodeCursor(partition, row.Value)
	if err != nil {
		return schema.Corrupt("cursor", err)
	}
	r.out.Rows++
	k := string(r.s.keys.SinkChanges())
	r.actual[k] = max(r.actual[k], int64(c.Moves)+1)
	return nil
}

// correct overwrites the wrong counters.
func (r *recount) correct(ctx context.Context) error {
	mismatched := slices.DeleteFunc(r.counters(), func(k string) bool { return r.stored[k] == r.actual[k] })
	r.out.Counters = uint64(len(r.actual))
	for part := range slices.Chunk(mismatched, db.MaxClears) {
		err := r.s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			for _, k := range part {
				tx.Set([]byte(k), schema.Plus(r.actual[k]))
			}
			return nil
		})
		if err != nil {
			return err
		}
		r.out.Wrong += uint64(len(part))
	}
	return nil
}
