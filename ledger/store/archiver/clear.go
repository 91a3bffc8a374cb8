package archiver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Limits on one transaction of Clear: its orders, and the size of their rows.
const (
	ordersPerClear = 256
	bytesPerClear  = 256 << 10
)

// Clear replaces the file's orders with stubs, in batches.
func (a *Archiver) Clear(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) error {
	throttle = throttle.serialized()

	contents, err := a.readContents(ctx, f)
	if err != nil {
		return fmt.Errorf("read file %d of the archive (%s): %w", f.Number, f.Name(), err)
	}

	var scope *fileScope
	if f.Shared != nil {
		scope, err = a.cutWallets(ctx, f, contents, throttle)
	} else {
		scope, err = a.loadScope(ctx, f)
	}
	if err != nil {
		return err
	}

	contents.orders.addLate(scope.late)
	if err := a.findUnfinished(ctx, scope, contents.orders); err != nil {
		return err
	}

	lanes := contents.orders.lanes(db.BatchSize(ctx, ordersPerClear))
	err = overlap(ctx, len(lanes), func(i int) error { return a.clearLane(ctx, scope, lanes[i], throttle) })
	if err != nil {
		return err
	}

	done := *f
	done.Step = schema.ArchiveDone
	return a.advance(ctx, f, &done, nil)
}

// Cleared returns the number of reservations that a has replaced with stubs.
func (a *Archiver) Cleared() uint64 { return a.cleared.Load() }

// fileContents is what Clear needs to know about a file.
type fileContents struct {
	chains []chain
	orders orderSet
	// late holds the orders that have no entries in the file.
	late []*ledger.Reservation
}

func (a *Archiver) readContents(ctx context.Context, f *schema.ArchiveFile) (*fileContents, error) {
	file, err := a.Archive().Open(ctx, f.Name())
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only

	c := &fileContents{orders: orderSet{}}
	c.chains, err = readChains(ctx, file, c.orders.addBlock)
	if err != nil {
		return nil, err
	}

	c.late, err = c.orders.addCopies(ctx, file)
	return c, err
}

func (a *Archiver) clearLane(ctx context.Context, f *fileScope, lane []*fileOrder, throttle Throttle) error {
	for len(lane) > 0 {
		limit := min(len(lane), db.BatchSize(ctx, ordersPerClear))
		n := 0
		for size := 0; n < limit && size < bytesPerClear; n++ {
			size += lane[n].size
		}

		var cleared int
		err := a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
			cleared, err = a.clearBatch(tx, f, lane[:n])
			return err
		})
		if err != nil {
			return err
		}
		a.cleared.Add(uint64(cleared))

		if err := throttle(ctx, n); err != nil {
			return err
		}
		lane = lane[n:]
	}
	return nil
}

// clearBatch replaces each eligible order with a stub if the order still equals its copy in the file, and returns their
// number. Orders that have changed or have pending activity are recorded as deferred.
func (a *Archiver) clearBatch(tx kv.Tx, f *fileScope, orders []*fileOrder) (int, error) {
	candidates, err := a.readCandidates(tx, f, keysOf(orders))
	if err != nil {
		return 0, err
	}

	sales, err := a.readSales(tx, candidates)
	if err != nil {
		return 0, err
	}

	var gone []*ledger.Reservation
	marks, hints := rareRows{}, rareRows{}
	for i, o := range orders {
		cand := &candidates[i]
		budget := f.budgetOf(cand.Reservation)
		mark := a.keys.LateOrder(budget, o.key)

		leaves := cand.eligibility == eligible && o.matches(&cand.Order)
		if !leaves && cand.eligibility != ineligible {
			tx.Set(mark, nil)
			continue
		}

		// An ineligible order needs no mark either, because it is reconsidered when its next entry is archived.
		marks.add(a.keys.LateOrders(budget), mark)
		if leaves {
			stub := slices.Concat(schema.EncodeArchived(f.Number), schema.EncodeSale(sales[i]), schema.EncodeOrderStays(cand.orderStays))
			a.replaceWithStub(tx, stub, cand, o, hints)
			gone = append(gone, cand.Reservation)
		}
	}

	return len(gone), db.Steps(tx,
		func(r kv.Reader) error { return a.checkNotPaused(tx, r) }, // here it costs no round trip; its error undoes the batch
		func(r kv.Reader) error { return marks.delete(tx, r) },
		func(r kv.Reader) error { return hints.delete(tx, r) },
		func(r kv.Reader) error { return a.deleteFacts(tx, r, candidates) },
		func(r kv.Reader) error { return a.addToTotals(tx, r, gone) },
		func(kv.Reader) error { return a.deleteEmptyCounters(tx, gone) })
}

// replaceWithStub deletes the rows of one reservation, and adds those that it may have to hints.
func (a *Archiver) replaceWithStub(tx kv.Tx, stub []byte, cand *candidate, o *fileOrder, hints rareRows) {
	a.keys.MoveOrderOut(tx, cand.Reservation) // it is deleted with the last benefit
	tx.Set(a.keys.Absolute(o.row), stub)

	for _, row := range cand.More { // clear each key, because ClearRange would slow down readers for a while
		if k := a.keys.Absolute(row.Key); a.keys.IsAllocation(k) {
			tx.Clear(k)
		}
	}

	a.lists.Unlist(tx, cand.Reservation, o.correlations)
	for _, term := range schema.ReservationTerms(cand.Reservation) {
		prefix := a.keys.Hints(term)
		hints.add(prefix, append(prefix, o.row...))
	}
}

// addToTotals adds what archived orders have committed and reversed to the starts of their buckets' ledgers.
func (a *Archiver) addToTotals(tx kv.Tx, r kv.Reader, gone []*ledger.Reservation) error {
	sums := map[ledger.BucketID]ledger.Balances{}
	for _, res := range gone {
		for i := range res.Attempts {
			leg := &res.Attempts[i].Leg
			sum := sums[leg.Bucket]
			sum.Committed += leg.Committed
			sum.Reversed += leg.Reversed
			if sum != (ledger.Balances{}) {
				sums[leg.Bucket] = sum
			}
		}
	}

	buckets := slices.Collect(maps.Keys(sums))
	begins, err := db.Gather(r, buckets, a.Begin)
	for i := range begins {
		begin, id := &begins[i], buckets[i]
		begin.Gone.Committed += sums[id].Committed
		begin.Gone.Reversed += sums[id].Reversed
		tx.Set(a.keys.Begin(id), schema.EncodeBegin(begin))
	}
	return err
}

// deleteFacts deletes the facts and the order rows of fully archived orders.
func (a *Archiver) deleteFacts(tx kv.Tx, r kv.Reader, candidates []candidate) error {
	benefitReads, orderReads := make([]kv.Rows, len(candidates)), make([]kv.Value, len(candidates))
	for i := range candidates {
		cand := &candidates[i]
		if !cand.sharesRows() || i > 0 && candidates[i-1].sharesRows() && candidates[i-1].Reservation.Key.Order == cand.Reservation.Key.Order {
			continue // no shared rows, or the previous candidate is a benefit of the same order
		}
		k := cand.Reservation.Key
		benefitReads[i] = r.Range(a.keys.OrderPrefix(k.Tenant, k.Order).All(), kv.RangeOptions{})
		orderReads[i] = r.Get(a.keys.Order(k.Tenant, k.Order))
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

		allArchived, orderStays := a.inspectStubs(rows)
		if !allArchived {
			continue
		}
		if !orderStays {
			if err := a.deleteOrder(tx, cand.Reservation.Key, orderReads[i]); err != nil {
				return err
			}
		}
		for j := range cand.facts {
			a.due.DeleteFact(tx, &cand.facts[j])
		}
	}
	return nil
}

// inspectStubs reports whether all reservations of an order are stubs and, if so, whether they keep the order in the store.
func (a *Archiver) inspectStubs(rows []kv.KeyValue) (allArchived, orderStays bool) {
	for _, row := range rows {
		res, err := a.keys.DecodeReservationRow(row)
		if err != nil || res.Archive == 0 {
			return false, false
		}
		orderStays = orderStays || res.OrderStays
	}
	return true, orderStays
}

// deleteOrder deletes an order's history, and its row with the keys that lead to it.
func (a *Archiver) deleteOrder(tx kv.Tx, k ledger.OrderKey, read kv.Value) error {
	tx.ClearRange(a.keys.HistoryOf(k.Tenant, k.Order).All())

	value, exists, err := read.Wait()
	if err != nil || !exists {
		return err
	}

	row, _ := schema.DecodeOrderRow(k.Tenant, k.Order, value) // even a damaged row has its key
	schema.Orders.Put(a.keys, tx, row, nil)
	return nil
}
