package facts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store stores facts. It is safe for concurrent use.
type Store struct {
	db      *db.DB
	keys    *schema.Keys
	cases   *cases.Cases
	archive Archive
}

// New returns a Store backed by d.
func New(d *db.DB, c *cases.Cases) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c}
}

// Submitted is the result of SubmitFacts for one fact.
type Submitted struct {
	fact.Row
	// Replayed reports that the fact is a duplicate; Row is then its current state.
	Replayed bool
	Err      error
}

// SubmitFacts stores facts in one transaction without applying them. Each is accepted or rejected individually. The
// facts must be normalized and valid, belong to one tenant, and number at most fact.MaxBatch.
func (s *Store) SubmitFacts(ctx context.Context, facts []fact.Fact, sch fact.Schedule) ([]Submitted, error) {
	now := s.db.Now()
	var out []Submitted
	written := map[fact.ID]bool{}
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		out = make([]Submitted, len(facts))
		inboxRows := make([]kv.Value, len(facts))
		for i := range facts {
			inboxRows[i] = tx.Get(s.keys.Inbox(facts[i].ID))
		}
		seen, counts := map[fact.ID]*fact.Row{}, map[string]int{}
		for i := range facts {
			cur := seen[facts[i].ID]
			if cur == nil {
				var err error
				if cur, err = s.factFromInbox(tx, facts[i].ID, inboxRows[i]); err != nil {
					return err
				}
			}
			if err := s.submit(tx, now, cur, facts[i], sch, counts, &out[i]); err != nil {
				return err
			}
			o := &out[i]
			switch {
			case o.Err != nil:
			case !o.Replayed:
				seen[o.ID], written[o.ID] = &o.Row, true
			case a.MayHaveCommitted && written[o.ID] && seen[o.ID] == nil:
				o.Replayed = false // stored by an earlier attempt of this call
				seen[o.ID] = &o.Row
			}
		}
		return nil
	})
	return out, err
}

// submit stores one fact. counts caches the number of facts per order.
func (s *Store) submit(tx kv.Tx, now time.Time, cur *fact.Row, f fact.Fact, sch fact.Schedule, counts map[string]int, out *Submitted) error {
	row, replayed, rej := fact.Submit(now, cur, f, sch)
	if rej != nil {
		out.Err = rej
		return nil //nolint:nilerr // the rejection is returned per fact
	}
	out.Row, out.Replayed = row, replayed
	if replayed {
		return nil
	}
	if _, known := counts[f.Order]; !known {
		rows, _, err := tx.Snapshot().Range(s.keys.FactsOf(f.Tenant, f.Order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder}).Wait()
		if err != nil {
			return err
		}
		counts[f.Order] = len(rows)
	}
	if counts[f.Order] >= fact.MaxPerOrder {
		*out = Submitted{Err: &ledger.Rejection{
			Code: ledger.FactLimit, Field: "order_id", Value: fmt.Sprintf("%.40q", f.Order), Limit: fmt.Sprintf("%d facts per order", fact.MaxPerOrder),
			Message: "has reached the limit",
		}}
		return nil
	}
	counts[f.Order]++
	tx.Set(s.keys.Inbox(f.ID), schema.EncodeInbox(f.Order))
	s.db.MarkChanged(tx, now, f.Tenant, f.Order)
	return s.putFact(tx, nil, &row)
}

// factFromInbox reads the fact that an inbox row points to, or nil if the inbox row is absent.
func (s *Store) factFromInbox(r kv.Reader, id fact.ID, inboxRow kv.Value) (*fact.Row, error) {
	raw, ok, err := inboxRow.Wait()
	if err != nil || !ok {
		return nil, err
	}
	order, err := schema.DecodeInbox(raw)
	if err != nil {
		return nil, schema.Corrupt("inbox row", err)
	}
	v, ok, err := r.Get(s.keys.Fact(order, id)).Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, schema.Corrupt("inbox row", fmt.Errorf("points to a missing fact of order %.40q", order))
	}
	row, err := schema.DecodeFact(order, id, v)
	if err != nil {
		return nil, schema.Corrupt("fact "+id.String(), err)
	}
	return &row, nil
}

// putFact writes a fact and updates the state index, the due index, the gauges and its exception case.
func (s *Store) putFact(tx kv.Tx, old, next *fact.Row) error {
	if old != nil {
		tx.Clear(s.keys.FactState(old))
		if !old.Due.IsZero() {
			tx.Clear(s.keys.FactDue(old))
		}
	}
	if old == nil || old.State != next.State {
		tx.Add(s.keys.FactGauge(next.State), schema.Plus(1))
		if old != nil {
			tx.Add(s.keys.FactGauge(old.State), schema.Plus(-1))
		}
	}
	tx.Set(s.keys.Fact(next.Order, next.ID), schema.EncodeFact(next))
	tx.Set(s.keys.FactState(next), nil)
	if !next.Due.IsZero() {
		tx.Set(s.keys.FactDue(next), nil)
	}
	var before []casefile.Case
	if old != nil {
		before = old.Cases()
	}
	return s.cases.Change(tx, s.db.Now(), before, next.Cases(), cmp.Or(next.Resolution, "the message was applied after all"))
}

// ForgetFact deletes a settled fact of an archived order. If the fact is submitted again, it is treated as new and
// rejected.
func (s *Store) ForgetFact(tx kv.Tx, row *fact.Row) {
	tx.Clear(s.keys.Fact(row.Order, row.ID))
	tx.Clear(s.keys.FactState(row))
	tx.Clear(s.keys.Inbox(row.ID))
	tx.Add(s.keys.FactGauge(row.State), schema.Plus(-1))
}

// markBatchSize is the number of facts marked per transaction. It keeps the transaction small even with the largest
// facts.
const markBatchSize = 32

// MarkFacts applies a plan's verdicts to the facts of one order. It skips facts that changed after the plan was made,
// because their writer plans again. It returns the number of rows that changed or may have changed; zero means that
// the plan was up to date.
func (s *Store) MarkFacts(ctx context.Context, order string, verdicts []fact.Verdict, sch fact.Schedule) (changed int, err error) {
	for batch := range slices.Chunk(verdicts, markBatchSize) {
		n, err := s.markFacts(ctx, order, batch, sch)
		if changed += n; err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// markFacts marks facts in one transaction.
func (s *Store) markFacts(ctx context.Context, order string, verdicts []fact.Verdict, sch fact.Schedule) (changed int, err error) {
	now := s.db.Now()
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		changed = 0
		if a.MayHaveCommitted {
			changed++ // the previous attempt may have changed rows
		}
		values := make([]kv.Value, len(verdicts))
		for i := range verdicts {
			values[i] = tx.Get(s.keys.Fact(order, verdicts[i].ID))
		}
		for i := range verdicts {
			raw, ok, err := values[i].Wait()
			if err != nil {
				return err
			}
			if !ok {
				return fact.Missing(verdicts[i].ID)
			}
			old, err := schema.DecodeFact(order, verdicts[i].ID, raw)
			if err != nil {
				return schema.Corrupt("fact "+verdicts[i].ID.String(), err)
			}
			if next, ok := fact.Mark(now, old, &verdicts[i], sch); ok {
				if err := s.putFact(tx, &old, &next); err != nil {
					return err
				}
				changed++
			}
		}
		return nil
	})
	return changed, err
}

// ResolveFact resolves a fact that is in the exception state. It is idempotent.
func (s *Store) ResolveFact(ctx context.Context, id fact.ID, reason string) (row fact.Row, replayed bool, err error) {
	now := s.db.Now()
	wrote := false
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		cur, err := s.factFromInbox(tx, id, tx.Get(s.keys.Inbox(id)))
		if err != nil {
			return err
		}
		if cur == nil {
			return fact.Missing(id)
		}
		// factFromInbox read the fact's row, so this transaction conflicts with a concurrent MarkFacts.
		next, duplicate, rej := fact.Resolve(now, *cur, reason)
		if rej != nil {
			return rej
		}
		row, replayed = next, duplicate && (!a.MayHaveCommitted || !wrote)
		if duplicate {
			return nil
		}
		wrote = true
		return s.putFact(tx, cur, &next)
	})
	return row, replayed, err
}

// SubmitInternal writes a fact generated by the ledger itself, due immediately. The caller must ensure that the
// fact's ID is new.
func (s *Store) SubmitInternal(tx kv.Tx, now time.Time, f fact.Fact) error {
	row, _, _ := fact.Submit(now, nil, f, fact.DefaultSchedule())
	row.Due = now
	tx.Set(s.keys.Inbox(f.ID), schema.EncodeInbox(f.Order))
	return s.putFact(tx, nil, &row)
}

// RecallFacts makes the facts that are due after until due immediately.
func (s *Store) RecallFacts(ctx context.Context, until time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LaneFact).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			order, id, due, err := s.keys.ReadFactDue(row.Key)
			if err != nil || !due.After(until) {
				continue
			}
			if err := s.recallFact(ctx, order, id); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Store) recallFact(ctx context.Context, order string, id fact.ID) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		raw, ok, err := tx.Get(s.keys.Fact(order, id)).Wait()
		if err != nil || !ok {
			return err
		}
		old, err := schema.DecodeFact(order, id, raw)
		if err != nil {
			return schema.Corrupt("fact "+id.String(), err)
		}
		if old.Due.After(now) {
			next := old
			next.Due = now
			next.Version++
			return s.putFact(tx, &old, &next)
		}
		return nil
	})
}
