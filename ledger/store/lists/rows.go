package lists

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/tally"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// entryGroup is the entries of one reservation.
type entryGroup struct {
	key     ledger.OrderKey
	entries []*ledger.Entry
	// describedBlock is set if the reservation need not be read: the group's only entry opens an attempt, and the block's
	// outbox pointer describes that attempt (see the package comment). describedBlock is then the entry's block, and
	// attributes holds the attempt's attributes.
	describedBlock *ledger.Block
	attributes     []ledger.Attribute
	stored         kv.Value // the pending read of the reservation; nil if describedBlock is set
}

// groupEntries groups the entries of blocks by reservation. pointers[i] is the outbox pointer to blocks[i], or nil if
// it is unknown. entries is the total number of entries in the blocks.
func groupEntries(blocks []*ledger.Block, pointers [][]byte, entries int) []entryGroup {
	// Neither slice is ever reallocated, so pointers into them stay valid. firstEntries backs the entries field of
	// each new group, which saves an allocation per group.
	groups, firstEntries := make([]entryGroup, 0, entries), make([]*ledger.Entry, 0, entries)
	byKey := make(map[ledger.OrderKey]*entryGroup, entries)
	for n, b := range blocks {
		// If the pointer cannot be decoded, the reservations are read instead.
		pointerAttributes, _ := schema.DecodePointerAttributes(pointers[n])
		described := len(pointerAttributes) > 0 || schema.IsPlainPointer(pointers[n])
		for i := range b.Entries {
			en := &b.Entries[i]
			var attributes []ledger.Attribute
			if len(pointerAttributes) > 0 && pointerAttributes[0].Seq == en.Seq {
				attributes, pointerAttributes = pointerAttributes[0].Attributes, pointerAttributes[1:]
			}
			if en.Order == "" {
				continue
			}
			key := ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: en.Order, Benefit: en.Benefit}
			if group := byKey[key]; group != nil {
				group.entries, group.describedBlock = append(group.entries, en), nil
				continue
			}
			firstEntries = append(firstEntries, en)
			group := entryGroup{key: key, entries: slices.Clip(firstEntries[len(firstEntries)-1:])}
			if described && en.Type.Opens() {
				group.describedBlock, group.attributes = b, attributes
			}
			groups = append(groups, group)
			byKey[key] = &groups[len(groups)-1]
		}
	}
	return groups
}

// indexBlocks writes the index rows for blocks, reading reservations with r.
func (x *Lists) indexBlocks(tx kv.Tx, r *reservationReads, blocks []*ledger.Block, pointers [][]byte) (entries int, err error) {
	for _, b := range blocks {
		entries += len(b.Entries)
	}
	dayRow, raised := tx.Get(x.keys.HintsByDay()), x.db.AtLeast(tx.Snapshot(), schema.Format11)
	groups := groupEntries(blocks, pointers, entries)
	if err := x.readReservations(r, groups); err != nil {
		return 0, err
	}

	_, byDay, err := dayRow.Wait()
	if err != nil {
		return 0, err
	}

	salesByOrder, err := raised.Wait()
	if err != nil {
		return 0, err
	}

	index := indexer{Lists: x, byDay: byDay, salesByOrder: salesByOrder}
	var res ledger.Reservation // reused across rows to save allocations
	names := schema.Names{}
	for _, group := range groups {
		if group.describedBlock != nil {
			index.put(tx, &ledger.Reservation{Key: group.key, Attempts: []ledger.Attempt{group.openedAttempt()}}, group.entries)
			continue
		}
		raw, ok, err := group.stored.Wait()
		if err != nil {
			return 0, err
		}
		if res.Key = group.key; ok && schema.ReadReservationValue(raw, names, &res) == nil {
			index.put(tx, &res, group.entries)
		}
	}
	return entries, tally.Update(tx, r.Reader, x.keys, codesIn(blocks))
}

// openedAttempt derives the indexed fields of the attempt that the group's only entry opens.
func (g *entryGroup) openedAttempt() ledger.Attempt {
	b, en := g.describedBlock, g.entries[0]
	a := ledger.Attempt{Number: en.Attempt, State: ledger.StateReserved, Created: b.Time, Leg: ledger.Leg{Bucket: b.Bucket}, Attributes: g.attributes}
	if en.Type == ledger.EntryCharge {
		a.State = ledger.StateCommitted
	}
	return a
}

// indexer writes the rows of one transaction.
type indexer struct {
	*Lists
	byDay bool
	// salesByOrder is set if all nodes find a sale's payment by the key of its order; see findSales.
	salesByOrder bool
}

// put writes the index rows of the attempts that entries refer to.
func (x indexer) put(tx kv.Tx, res *ledger.Reservation, entries []*ledger.Entry) {
	var last *ledger.Attempt
	for _, en := range entries {
		a := res.Attempt(en.Attempt)
		if a == nil {
			continue
		}
		if a != last || en.Type.Opens() { // a refund into another partition may come first
			x.guardAcrossPartitions(tx, res.Key, a)
			if en.Type.Opens() {
				x.putNew(tx, res.Key, a)
			} else {
				x.putChanged(tx, res.Key, a, entries)
			}
			last = a
		}
		x.putIDs(tx, res.Key, a, en)
		if en.CodeID != "" && en.Type.Opens() {
			tx.Set(x.keys.WithCode(res.Key.Tenant, en.CodeID).Attempt(res.Key, a), nil)
		}
	}
}

// putNew indexes a new attempt under its current state and its attributes.
func (x indexer) putNew(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt) {
	tx.Set(x.keys.InState(a.Leg.Bucket.Budget, a.State).Attempt(key, a), nil)
	x.hintAttempt(tx, key, a)
	for _, at := range a.Attributes {
		tx.Set(x.keys.With(key.Tenant, at).Attempt(key, a), nil)
	}
}

// putChanged indexes an attempt under its current state, and deletes the rows of earlier states.
func (x indexer) putChanged(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt, entries []*ledger.Entry) {
	for _, at := range a.FormerAttributes() { // the index may have read them from an outbox pointer after they changed
		tx.Clear(x.keys.With(key.Tenant, at).Attempt(key, a))
	}
	if keepHolding(entries, a) {
		return
	}

	budget := a.Leg.Bucket.Budget
	tx.Set(x.keys.InState(budget, a.State).Attempt(key, a), nil)

	seen := map[ledger.State]bool{a.State: true}
	clearState := func(s ledger.State) {
		if !seen[s] {
			seen[s] = true
			tx.Clear(x.keys.InState(budget, s).Attempt(key, a))
		}
	}

	adjusted := slices.ContainsFunc(entries, func(en *ledger.Entry) bool { return en.Type == ledger.EntryAdjust })
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		clearState(rc.Outcome.State)

		// Consecutive adjustments share a receipt, so an earlier one may have released the attempt without a trace. The
		// adjustment that brings the attempt back deletes that row, and later entries need not.
		if adjusted && rc.Adjustment != nil && rc.Adjustment.Entries > 1 {
			clearState(ledger.StateReleased)
		}
	}
}

// keepHolding reports whether entries are the latest adjustments of an unpaid hold that had money before each of them.
// Its row then stays, until a later entry changes the state.
func keepHolding(entries []*ledger.Entry, a *ledger.Attempt) bool {
	last := a.LastAdjustment()
	if last == nil || last.Outcome.Seq != entries[len(entries)-1].Seq {
		return false
	}
	if last.Outcome.State != ledger.StateReserved || last.Outcome.Committed > 0 {
		return false
	}

	// A hold of 12 after +2 was 10 before. After +12 it was 0, so it may have been released.
	held := last.Outcome.Held
	for _, en := range slices.Backward(entries) {
		held -= en.Delta.Reserved
		if en.Type != ledger.EntryAdjust || en.Attempt != a.Number || held <= 0 {
			return false
		}
	}
	return true
}

// putIDs indexes a reservation by the payment, refund or operation ID of an entry's command, and by the entry's
// correlation ID. It skips a correlation ID that was already indexed with the attempt's first entry.
func (x indexer) putIDs(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt, en *ledger.Entry) {
	put := func(id string) {
		if id != "" {
			tx.Set(x.keys.WithID(key.Tenant, id).Str(key.Order).Str(key.Benefit), nil)
		}
	}
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		foundByOrder := x.salesByOrder && rc.Sale != nil
		if rc.Outcome.Seq == en.Seq && !foundByOrder {
			put(rc.ID)
		}
	}
	if en.Type.Opens() || en.Correlation != a.Correlation {
		put(en.Correlation)
	}
}
