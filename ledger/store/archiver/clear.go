package archiver

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Clear replaces the file's orders with stubs, in batches.
func (a *Archiver) Clear(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) error {
	file, err := a.Archive().Open(ctx, f.Name())
	if err != nil {
		return fmt.Errorf("read file %d of the archive (%s): %w", f.Number, f.Name(), err)
	}
	defer file.Close() //nolint:errcheck // read-only

	var scope *fileScope
	if f.Shared != nil {
		scope, err = a.cutWallets(ctx, f, file, throttle)
	} else {
		scope, err = a.loadScope(ctx, f)
	}
	if err != nil {
		return err
	}

	orders, err := a.collectOrders(ctx, scope, blocksOf(ctx, file))
	if err != nil {
		return err
	}
	nextOrder, stop := iter.Pull2(file.Orders(ctx, nil))
	defer stop()
	fileOrder, err, more := nextOrder()
	for batch := range slices.Chunk(orders.keys, orderBatchSize) {
		fileCopies := make([]*archive.Order, len(batch))
		for i, k := range batch {
			key := a.keys.Relative(a.keys.Reservation(k))
			for more && err == nil && bytes.Compare(fileOrder.Key, key) < 0 {
				fileOrder, err, more = nextOrder()
			}
			if err != nil {
				return fmt.Errorf("read file %d of the archive (%s): %w", f.Number, f.Name(), err)
			}
			if more && bytes.Equal(fileOrder.Key, key) {
				fileCopies[i] = fileOrder.Clone()
			}
		}
		if err := a.clearBatch(ctx, scope, orders, batch, fileCopies); err != nil {
			return err
		}
		if err := throttle(ctx, len(batch)); err != nil {
			return err
		}
	}
	done := *f
	done.Step = schema.ArchiveDone
	return a.advance(ctx, f, &done, nil)
}

// blocksOf iterates over all blocks of a file.
func blocksOf(ctx context.Context, file archive.File) iter.Seq2[*archive.Block, error] {
	if file.Header().Shared != nil {
		return archive.BlocksUnder(ctx, file, nil)
	}
	return func(yield func(*archive.Block, error) bool) {
		for _, c := range file.Header().Cuts {
			for b, err := range file.Blocks(ctx, c.Bucket, c.From) {
				if !yield(b, err) || err != nil {
					return
				}
			}
		}
	}
}

// clearBatch replaces each eligible order with a stub if the order still equals its copy in the file. fileCopies[i]
// is the copy of keys[i], or nil if the file has none. Orders that have changed or have pending activity are recorded
// as deferred.
func (a *Archiver) clearBatch(ctx context.Context, f *fileScope, orders *orderSet, keys []ledger.OrderKey, fileCopies []*archive.Order) error {
	return a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if err := a.checkNotPaused(tx); err != nil {
			return err
		}
		candidates, err := a.readCandidates(tx, f, keys)
		if err != nil {
			return err
		}
		archived := map[ledger.BucketID]ledger.Balances{}
		for i := range candidates {
			cand := &candidates[i]
			deferredKey := a.keys.LateOrder(f.budgetOf(cand.Reservation), keys[i])
			if orders.deferred[keys[i]] {
				// The marker is set again below if the order stays deferred. An ineligible order needs no marker,
				// because it is reconsidered when its next entry is archived.
				tx.Clear(deferredKey)
			}
			switch {
			case cand.eligibility == eligible && fileCopies[i] != nil && cand.Order.Equal(fileCopies[i]):
				for j := range cand.Reservation.Attempts {
					leg := &cand.Reservation.Attempts[j].Leg
					sum := archived[leg.Bucket]
					sum.Committed, sum.Reversed = sum.Committed+leg.Committed, sum.Reversed+leg.Reversed
					archived[leg.Bucket] = sum
				}
				a.keys.MoveOrderOut(tx, cand.Reservation) // it is deleted with the last benefit
				tx.Set(a.keys.Reservation(keys[i]), schema.EncodeArchived(f.Number))
				for _, row := range cand.More { // clear each key, because ClearRange would slow down readers for a while
					if k := a.keys.Absolute(row.Key); a.keys.IsAllocation(k) {
						tx.Clear(k)
					}
				}
				a.lists.Remove(tx, cand.Reservation, orders.correlations[keys[i]])
			case cand.eligibility == ineligible:
			default:
				tx.Set(deferredKey, nil)
			}
		}
		for id, sum := range archived {
			if sum == (ledger.Balances{}) {
				delete(archived, id)
			} else {
				db.Prefetch(tx, a.keys.Begin(id))
			}
		}
		if err := a.deleteFacts(tx, candidates); err != nil {
			return err
		}
		for id, sum := range archived {
			begin, err := a.Begin(tx, id)
			if err != nil {
				return err
			}
			begin.Gone.Committed, begin.Gone.Reversed = begin.Gone.Committed+sum.Committed, begin.Gone.Reversed+sum.Reversed
			tx.Set(a.keys.Begin(id), schema.EncodeBegin(&begin))
		}
		return nil
	})
}

// deleteFacts deletes the facts and the order rows of fully archived orders.
func (a *Archiver) deleteFacts(tx kv.Tx, candidates []candidate) error {
	benefitReads := make([]kv.Rows, len(candidates))
	for i := range candidates {
		cand := &candidates[i]
		if !cand.sharesRows() || i > 0 && candidates[i-1].sharesRows() && candidates[i-1].Reservation.Key.Order == cand.Reservation.Key.Order {
			continue // no shared rows, or the previous candidate is a benefit of the same order
		}
		benefitReads[i] = tx.Range(a.keys.OrderPrefix(cand.Reservation.Key.Tenant, cand.Reservation.Key.Order).All(), kv.RangeOptions{})
	}
	for i := range candidates {
		cand := &candidates[i]
		if benefitReads[i] == nil {
			continue
		}
		rows, _, err := benefitReads[i].Wait()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(rows, func(row kv.KeyValue) bool {
			res, err := a.keys.DecodeReservationRow(row)
			return err != nil || res.Archive == 0
		}) {
			continue
		}
		k := cand.Reservation.Key
		if cand.InCart {
			tx.Clear(a.keys.Order(k.Tenant, k.Order)) // no change is pending, so there is no index entry to delete
		}
		tx.ClearRange(a.keys.HistoryOf(k.Tenant, k.Order).All())
		for j := range cand.facts {
			a.jobs.DeleteFact(tx, &cand.facts[j])
		}
	}
	return nil
}
