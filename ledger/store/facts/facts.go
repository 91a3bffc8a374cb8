package facts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store stores facts. It is safe for concurrent use.
type Store struct {
	db        *db.DB
	keys      *schema.Keys
	cases     *cases.Cases
	approvals *approvals.Approvals
	archive   Archive
	// schedule is the retry policy of the facts that the ledger generates, or nil for the default.
	schedule atomic.Pointer[fact.Schedule]
}

// New returns a Store backed by d.
func New(d *db.DB, c *cases.Cases, a *approvals.Approvals) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c, approvals: a}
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
func (s *Store) SubmitFacts(ctx context.Context, facts []fact.Fact, schedule fact.Schedule) ([]Submitted, error) {
	now := s.db.Now()
	var out []Submitted
	written := map[fact.ID]bool{} // the facts that any attempt of the transaction has stored
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		out = make([]Submitted, len(facts))
		histories := s.listen(tx, facts)
		stored, counts, err := s.readSubmitted(tx, facts)
		if err != nil {
			return err
		}
		seen := map[fact.ID]*fact.Row{} // the new facts so far, in case the call contains a fact twice
		for i := range facts {
			cur := cmp.Or(seen[facts[i].ID], stored[i])
			o := &out[i]
			if cur == nil {
				o.Err = histories.checkNew(&facts[i])
			}
			if errors.Is(o.Err, &ledger.Rejection{Code: ledger.InvalidArgument}) { // which rejects only this fact
				continue
			}
			if o.Err != nil {
				return o.Err
			}

			if err := s.submit(tx, now, cur, facts[i], schedule, counts, o); err != nil {
				return err
			}
			switch {
			case o.Err != nil:
			case !o.Replayed:
				seen[o.ID], written[o.ID] = &o.Row, true
				if err := histories.hear(now, &o.Fact); err != nil && !schema.IsCorrupt(err) { // the fact must be kept
					return err
				}
			case a.MayHaveCommitted && written[o.ID] && seen[o.ID] == nil:
				o.Replayed = false // not a duplicate: an earlier attempt of this transaction stored it
				seen[o.ID] = &o.Row
			}
		}
		return nil
	})
	return out, err
}

// readSubmitted returns the stored row of each fact, or nil, and the number of facts that each order has.
func (s *Store) readSubmitted(tx kv.Tx, facts []fact.Fact) (stored []*fact.Row, counts map[string]int, err error) {
	orderReads := map[string]kv.Rows{}
	for i := range facts {
		if f := &facts[i]; orderReads[f.Order] == nil {
			orderReads[f.Order] = tx.Snapshot().Range(s.keys.FactsOf(f.Tenant, f.Order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder})
		}
	}
	if stored, err = db.Gather(tx, facts, func(r kv.Reader, f fact.Fact) (*fact.Row, error) { return s.findFact(r, f.ID) }); err != nil {
		return nil, nil, err
	}
	counts = map[string]int{}
	for order, p := range orderReads {
		rows, _, err := p.Wait()
		if err != nil {
			return nil, nil, err
		}
		counts[order] = len(rows)
	}
	return stored, counts, nil
}

// submit stores one fact. counts holds the number of facts per order.
func (s *Store) submit(tx kv.Tx, now time.Time, cur *fact.Row, f fact.Fact, schedule fact.Schedule, counts map[string]int, out *Submitted) error {
	row, replayed, rej := fact.Submit(now, cur, f, schedule)
	if rej != nil {
		out.Err = rej
		return nil //nolint:nilerr // the rejection is returned per fact
	}
	out.Row, out.Replayed = row, replayed
	if replayed {
		return nil
	}
	if counts[f.Order] >= fact.MaxPerOrder {
		*out = Submitted{Err: &ledger.Rejection{
			Code: ledger.FactLimit, Field: "order_id", Value: fmt.Sprintf("%.40q", f.Order), Limit: fmt.Sprintf("%d facts per order", fact.MaxPerOrder),
			Message: "has reached the limit",
		}}
		return nil
	}
	counts[f.Order]++
	s.db.MarkChanged(tx, now, f.Tenant, f.Order)
	return s.putFact(tx, nil, &out.Row)
}

// findFact reads the fact with the given ID, or nil.
func (s *Store) findFact(r kv.Reader, id fact.ID) (*fact.Row, error) {
	return schema.Facts.Lookup(s.keys, r, s.keys.Inbox(id))
}

// putFact writes a fact and opens or closes its review case.
func (s *Store) putFact(tx kv.Tx, old, next *fact.Row) error {
	if old == nil {
		next.Spread = true
	}
	schema.Facts.Put(s.keys, tx, old, next)
	var before []casefile.Case
	if old != nil {
		before = old.Cases()
	}

	resolution := "the fact was later applied"
	if next.Kind == fact.OrderToCollect {
		resolution = next.Reason
	}
	return s.cases.Change(tx, s.db.Now(), before, next.Cases(), cmp.Or(next.Resolution, resolution))
}

// putFacts replaces each fact old[i] with next[i]. It prefetches the facts' cases in one round trip.
func (s *Store) putFacts(tx kv.Tx, old, next []fact.Row) error {
	var before, after []casefile.Case
	for i := range old {
		before, after = append(before, old[i].Cases()...), append(after, next[i].Cases()...)
	}
	if err := s.cases.Prefetch(tx, before, after); err != nil {
		return err
	}
	for i := range old {
		if err := s.putFact(tx, &old[i], &next[i]); err != nil {
			return err
		}
	}
	return nil
}

// DeleteFact deletes a settled fact of an archived order. If the fact is submitted again, it is no longer recognized
// as a duplicate, but it cannot be applied, because its order is archived.
func (s *Store) DeleteFact(tx kv.Tx, row *fact.Row) { schema.Facts.Put(s.keys, tx, row, nil) }

// markBatchSize is the number of facts updated per transaction. It keeps the transaction small even with the largest
// facts.
const markBatchSize = 32

// MarkFacts stores the verdicts that fact.Plan returned for the facts of one order. It skips a fact that changed after
// planning, because the writer that changed the fact plans it again. It returns the number of rows that changed or may
// have changed; zero means that the facts were up to date.
func (s *Store) MarkFacts(ctx context.Context, order string, verdicts []fact.Verdict, schedule fact.Schedule) (changed int, err error) {
	for batch := range slices.Chunk(verdicts, markBatchSize) {
		n, err := s.markFacts(ctx, order, batch, schedule)
		if changed += n; err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// markFacts stores one batch of verdicts in one transaction.
func (s *Store) markFacts(ctx context.Context, order string, verdicts []fact.Verdict, schedule fact.Schedule) (changed int, err error) {
	now := s.db.Now()
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		changed = 0
		if a.MayHaveCommitted {
			changed++ // the previous attempt may have changed rows
		}
		rows, err := db.Gather(tx, verdicts, func(r kv.Reader, v fact.Verdict) (*fact.Row, error) {
			return schema.Facts.Get(s.keys, r, s.keys.Fact(order, v.ID))
		})
		if err != nil {
			return err
		}
		var old, next []fact.Row
		for i, row := range rows {
			if row == nil {
				return fact.Missing(verdicts[i].ID)
			}
			if marked, ok := fact.Mark(now, *row, &verdicts[i], schedule); ok {
				old, next = append(old, *row), append(next, marked)
			}
		}
		changed += len(next)
		return s.putFacts(tx, old, next)
	})
	return changed, err
}

// ResolveFact records an operator's resolution of a fact in state EXCEPTION. It is idempotent. A write-off or the
// acceptance of a shortfall may require approval; [db.WithActor] names its proposer.
func (s *Store) ResolveFact(ctx context.Context, id fact.ID, reason string) (row fact.Row, replayed bool, err error) {
	now := s.db.Now()
	wrote := false // an earlier attempt of the transaction resolved the fact
	var waits *ledger.Rejection
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		waits = nil
		cur, err := s.findFact(tx, id)
		if err != nil {
			return err
		}
		if cur == nil {
			return fact.Missing(id)
		}
		// findFact read the fact's row, so this transaction conflicts with a concurrent MarkFacts.
		next, duplicate, rej := fact.Resolve(now, *cur, reason)
		if rej != nil {
			return rej
		}
		row, replayed = next, duplicate && (!a.MayHaveCommitted || !wrote)
		if duplicate {
			return nil
		}
		if waits, err = s.waive(tx, now, &cur.Fact, db.Actor(ctx), reason); waits != nil || err != nil {
			return err
		}
		if err := s.settleDebt(tx, now, &cur.Fact, db.Actor(ctx)); err != nil {
			return err
		}
		if err := s.unblockReversal(tx, now, &cur.Fact, db.Actor(ctx)); err != nil {
			return err
		}
		wrote = true
		return s.putFact(tx, cur, &next)
	})
	if err == nil && waits != nil {
		return fact.Row{}, false, waits
	}
	return row, replayed, err
}

// SubmitInternal writes a fact generated by the ledger itself, due immediately. The caller must ensure that the
// fact's ID is new.
func (s *Store) SubmitInternal(tx kv.Tx, now time.Time, f fact.Fact) error {
	row := s.newInternal(now, f)
	return s.putFact(tx, nil, &row)
}

func (s *Store) newInternal(now time.Time, f fact.Fact) fact.Row {
	row, _, _ := fact.Submit(now, nil, f, s.internalSchedule())
	row.Due = now
	return row
}

// UseSchedule sets the deadline of the facts that the ledger generates.
func (s *Store) UseSchedule(schedule fact.Schedule) { s.schedule.Store(&schedule) }

func (s *Store) internalSchedule() fact.Schedule {
	if schedule := s.schedule.Load(); schedule != nil {
		return *schedule
	}
	return fact.DefaultSchedule()
}

// RepairFactDueTimes finds the facts that are due after latestValid and makes them due now. Such due times are left
// behind by a clock that ran ahead.
func (s *Store) RepairFactDueTimes(ctx context.Context, latestValid time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LaneFact).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			order, id, due, err := s.keys.ReadFactDue(row.Key)
			if err != nil || !due.After(latestValid) {
				continue
			}
			if err := s.makeDue(ctx, order, id); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Store) makeDue(ctx context.Context, order string, id fact.ID) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		old, err := schema.Facts.Get(s.keys, tx, s.keys.Fact(order, id))
		if old == nil || !old.Due.After(now) {
			return err
		}
		next := *old
		next.Due = now
		next.Version++
		return s.putFact(tx, old, &next)
	})
}
