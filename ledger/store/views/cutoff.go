package views

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// cutoffGranularity is the resolution of Budget.Final. Cutoffs are rounded up to it, so finalizing writes a budget's
// row at most once per second.
const cutoffGranularity = time.Second

// isFinal reports whether a stored cutoff keeps entries from being written with a time at or before the given one.
func isFinal(stored, cutoff, now time.Time) bool {
	return !stored.Before(cutoff) && stored.Sub(now) <= db.MaxFinalLead
}

// Finalize guarantees that no entry of a budget is ever written with a time at or before cutoff, or rejects the
// cutoff. Every transaction that writes an entry reads the budget's row, and Finalize updates that row, so transactions
// in flight conflict and retry.
func (s *Views) Finalize(ctx context.Context, id ledger.BudgetID, cutoff time.Time) error {
	if err := s.CheckCutoff(cutoff); err != nil {
		return err
	}

	var b *ledger.Budget
	var tenantFinal time.Time
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		tenantRow := r.Get(s.keys.TenantCutoff(id.Tenant))
		if b, err = AwaitBudget(r.Get(s.keys.Budget(id)), id); err != nil {
			return err
		}
		tenantFinal, err = schema.AwaitCutoff(tenantRow)
		return err
	})
	if err != nil || isFinal(tenantFinal, finalTime(cutoff), s.db.Now()) {
		return err
	}

	_, err = s.FinalizeAll(ctx, []Budget{{Budget: *b}}, cutoff)
	return err
}

// FinalizeAll is like Finalize for budgets that the caller has read, in at most one transaction. The caller must have
// validated the cutoff with [Views.CheckCutoff]. The result stale reports that some budget was not yet final when it
// was read, so its buckets may since have gained entries up to the cutoff.
func (s *Views) FinalizeAll(ctx context.Context, budgets []Budget, cutoff time.Time) (stale bool, err error) {
	final, now := finalTime(cutoff), s.db.Now()
	var notFinal []ledger.BudgetID
	for i := range budgets {
		// A cutoff at or before the Unix epoch needs no write, because no entry can be that old.
		if b := &budgets[i].Budget; final.UnixMilli() > 0 && !isFinal(b.Final, final, now) {
			notFinal = append(notFinal, b.ID)
		}
	}
	if len(notFinal) == 0 {
		return false, nil
	}
	return true, s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		return db.Interleave(tx, len(notFinal), func(r kv.Reader, i int) error {
			key := s.keys.Budget(notFinal[i])
			b, err := AwaitBudget(r.Get(key), notFinal[i])
			if err == nil && !isFinal(b.Final, final, now) {
				b.Final = final
				tx.Set(key, schema.EncodeBudget(b))
			}
			return err
		})
	})
}

// FinalizeTenant is like Finalize for all of a tenant's budgets, including future ones, and writes at most one row.
func (s *Views) FinalizeTenant(ctx context.Context, tenant string, cutoff time.Time) error {
	if err := s.CheckCutoff(cutoff); err != nil {
		return err
	}

	final, key := finalTime(cutoff), s.keys.TenantCutoff(tenant)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		stored, err := schema.AwaitCutoff(tx.Get(key))
		if err == nil && !isFinal(stored, final, s.db.Now()) {
			tx.Set(key, schema.Plus(final.UnixMilli()))
		}
		return err
	})
}

// finalTime rounds a cutoff up to a whole second.
func finalTime(cutoff time.Time) time.Time {
	return cutoff.Add(cutoffGranularity - 1).UTC().Truncate(cutoffGranularity)
}

// CheckCutoff returns a *ledger.Rejection if the cutoff, rounded up to a whole second, is still in the future.
func (s *Views) CheckCutoff(cutoff time.Time) error {
	now, final := s.db.Clock().UTC(), finalTime(cutoff)
	r := &ledger.Rejection{
		Field: "cutoff_time", Value: cutoff.UTC().Format(time.RFC3339Nano),
		Limit: "up to " + now.Truncate(cutoffGranularity).Format(time.RFC3339Nano),
	}
	switch wait := final.Sub(now); {
	case wait <= 0:
		return nil
	case wait <= 2*cutoffGranularity: // one unit for the rounding, and one for a client clock that is slightly ahead
		r.Code, r.RetryAfter = ledger.CutoffTooRecent, wait
		r.Message = "is not final until " + final.Format(time.RFC3339)
	default:
		r.Code, r.Message = ledger.CutoffInFuture, "is in the future"
	}
	return r
}

func missingEntry(bucket ledger.BucketID, seq uint64) error {
	return schema.Corrupt("ledger of "+bucket.String(), fmt.Errorf("entry %d is missing", seq))
}

// awaitBlock waits for the result of LastBlock and decodes it. It returns nil if no block contains entry seq.
func (s *Views) awaitBlock(pending kv.Rows, seq uint64) (*ledger.Block, error) {
	rows, _, err := pending.Wait()
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	b, err := s.keys.ReadBlock(rows[0].Key, rows[0].Value)
	if err != nil {
		return nil, schema.Corrupt("ledger block", err)
	}
	if seq-b.First >= uint64(len(b.Entries)) {
		return nil, nil
	}
	return b, nil
}

// LastBlock starts a read of the last block that begins at or before seq.
func (s *Views) LastBlock(r kv.Reader, id ledger.BucketID, seq uint64) kv.Rows {
	return r.Range(s.keys.BlocksUpTo(id, seq), kv.RangeOptions{Limit: 1, Reverse: true})
}
