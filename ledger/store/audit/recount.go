package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Recounted is the result of Recount.
type Recounted struct {
	// Rows is the number of rows counted.
	Rows uint64 `json:"rows_counted"`
	// Counters is the total number of counters, and Wrong is the number corrected.
	Counters uint64 `json:"counters"`
	Wrong    uint64 `json:"counters_corrected"`
}

// recount holds the counter values of one run, by key.
type recount struct {
	s          *Auditor
	have       map[string]int64 // stored values
	want       map[string]int64 // values derived from the rows
	out        Recounted
	unreadable error
}

// Recount recomputes the counters that are maintained by atomic adds: tasks per queue and state, open tasks per
// tenant, facts, sagas and payments per state, and sink changes. The store must have no other writers, because the
// rows do not fit in one transaction.
//
// Unreadable rows are skipped, and the first such error is returned at the end.
func (s *Auditor) Recount(ctx context.Context, progress func(rows uint64)) (Recounted, error) {
	r := recount{s: s, have: map[string]int64{}, want: map[string]int64{}}
	for _, t := range []struct {
		rows  kv.Range
		count func(kv.KeyValue) error
	}{
		{s.keys.Table(schema.TableJob).All(), r.job},
		{s.keys.Table(schema.TableFact).All(), r.fact},
		{s.keys.Table(schema.TableSaga).All(), r.saga},
		{s.keys.Table(schema.TablePayment).All(), r.payment},
		{kv.KeyRange(s.keys.SinkChanges()), r.changes},
		{s.keys.Table(schema.TableCursor).All(), r.cursor},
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

// job counts a task or records a task counter.
func (r *recount) job(row kv.KeyValue) error {
	_, sub, err := r.s.keys.InJobTable(row.Key)
	if err != nil {
		return schema.Corrupt("job key", err)
	}
	if sub != schema.JobRows {
		r.have[string(row.Key)] = schema.DecodeCount(row.Value)
		return nil
	}
	k, err := r.s.keys.ReadJob(row.Key)
	if err != nil {
		return schema.Corrupt("job key", err)
	}
	j, err := schema.DecodeJob(k, row.Value)
	if err != nil {
		return schema.Corrupt("job "+k.String(), err)
	}
	r.out.Rows++
	r.want[string(r.s.keys.JobCount(k.Place(), j.State))]++
	if j.State.Open() {
		r.want[string(r.s.keys.OpenJobs(k.Tenant))]++
	}
	return nil
}

// fact counts a state index row or records a gauge.
func (r *recount) fact(row kv.KeyValue) error {
	tenant, sub, err := r.s.keys.InFactTable(row.Key)
	switch {
	case err != nil:
		return schema.Corrupt("fact key", err)
	case tenant == "":
		r.have[string(row.Key)] = schema.DecodeCount(row.Value)
	case sub == schema.FactByState:
		st, ok := r.s.keys.ListState(row.Key)
		if !ok {
			return schema.Corrupt("fact key", fmt.Errorf("it is in no list of %s to %s", fact.Pending, fact.Resolved))
		}
		r.out.Rows++
		r.want[string(r.s.keys.FactGauge(st))]++
	}
	return nil
}

// saga counts a saga or records a saga counter.
func (r *recount) saga(row kv.KeyValue) error {
	if r.s.keys.IsSagaGauge(row.Key) {
		r.have[string(row.Key)] = schema.DecodeCount(row.Value)
		return nil
	}
	k, sub, err := r.s.keys.ReadSaga(row.Key)
	if err != nil || sub != schema.SagaRows {
		return err
	}
	s, err := schema.DecodeSaga(k, row.Value)
	if err != nil {
		return schema.Corrupt("saga "+k.ID, err)
	}
	r.out.Rows++
	r.want[string(r.s.keys.SagaGauge(s.Status()))]++
	return nil
}

// payment counts a payment or records a payment counter.
func (r *recount) payment(row kv.KeyValue) error {
	switch sub, err := r.s.keys.InPaymentTable(row.Key); {
	case err != nil:
		return schema.Corrupt("payment key", err)
	case sub == schema.PaymentCounts:
		r.have[string(row.Key)] = schema.DecodeCount(row.Value)
		return nil
	case sub != schema.PaymentRows:
		return nil
	}
	p, err := r.s.keys.DecodePaymentRow(row)
	if err == nil {
		r.out.Rows++
		r.want[string(r.s.keys.PaymentGauge(&p))]++
	}
	return err
}

// changes records the sink change counter. Its true value cannot be derived; it only has to exceed every cursor's
// Moves.
func (r *recount) changes(row kv.KeyValue) error {
	r.have[string(row.Key)] = schema.DecodeCount(row.Value)
	r.want[string(row.Key)] = schema.DecodeCount(row.Value)
	return nil
}

func (r *recount) cursor(row kv.KeyValue) error {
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
	r.want[k] = max(r.want[k], int64(c.Moves)+1)
	return nil
}

// correct overwrites the wrong counters.
func (r *recount) correct(ctx context.Context) error {
	var wrong []string
	for k := range r.have {
		r.want[k] += 0 // include counters that have no rows
	}
	for k, n := range r.want {
		if r.have[k] != n {
			wrong = append(wrong, k)
		}
	}
	r.out.Counters = uint64(len(r.want))
	for part := range slices.Chunk(wrong, db.MaxClears) {
		err := r.s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			for _, k := range part {
				tx.Set([]byte(k), schema.Plus(r.want[k]))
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
