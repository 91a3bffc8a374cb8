package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// readReservations validates every reservation and matches its receipts with the entries in the snapshot.
func (a *audit) readReservations(ctx context.Context) error {
	var n uint64
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableReservation).All(), func(rows []kv.KeyValue) error {
		var quoted, fenced []ledger.OrderKey
		for _, row := range rows {
			n++
			a.countRow(checkReadable, checkParentExists, checkState, checkOneAttemptHolds, checkUnique, checkLimits, checkEventSeq)
			if err := a.s.keys.ReadReservation(row, a.interned, &a.row); err != nil {
				a.reportRow(checkReadable, "reservation row %q cannot be read: %v", row.Key, schema.Unwrapped(err))
				continue
			}
			if a.firstReading() {
				a.recordReservation(&a.row)
			}
			if a.firstReading() && a.row.Fence != 0 {
				fenced = append(fenced, a.row.Key)
			}
			if a.row.Archive != 0 {
				continue
			}
			if err := a.visitReservation(ctx, &a.row); err != nil {
				return err
			}
			if a.firstReading() && hasQuote(&a.row) {
				quoted = append(quoted, a.row.Key)
			}
		}
		if err := a.checkAllocations(ctx, quoted); err != nil {
			return err
		}
		if err := a.checkFences(ctx, fenced); err != nil {
			return err
		}
		if err := a.checkAboveIfFull(ctx); err != nil {
			return err
		}

		a.progress("reservations", n)
		return a.endHoldsPage(ctx, rows)
	})
}

// recordReservation counts a reservation, and collects what the phases after the rounds need of it.
func (a *audit) recordReservation(res *ledger.Reservation) {
	if res.Archive != 0 {
		a.archived++
		return
	}

	a.rep.Reservations++
	a.checkInlineOrder(res)
	a.collectHolds(res)
	a.addLimitUsage(res)
}

// compareReservationSums compares the sums over reservations with a bucket's balances.
func (a *audit) compareReservationSums(k *bucketAudit) {
	a.compareAdjustments(k)
	if k.legs.Reserved != k.Reserved || k.legs.Committed != k.Committed || k.legs.Reversed != k.Reversed {
		a.report(checkLegSums, "the reservations of bucket %s hold %d, committed %d, reversed %d, but its row has %d, %d, %d",
			k.ID, k.legs.Reserved, k.legs.Committed, k.legs.Reversed, k.Reserved, k.Committed, k.Reversed)
	}
}

// Special values of rowCut.page.
const (
	pageNone  = -1 // the bucket is not in the round
	pageUnset = -2 // no attempt has been visited yet
)

// rowCut classifies a reservation's entries as older or newer than the audit's snapshot.
type rowCut struct {
	events    uint32               // number of entries
	newer     uint32               // number of entries that are newer than the snapshot
	page      int32                // cut.page of the last visited attempt's budget
	multiPage bool                 // the reservation's budgets were read in different transactions
	damaged   bool                 // some entries are known to be missing or altered
	archived  uint32               // number of archived entries
	entries   []snapshotEntry      // unarchived entries in the snapshot
	elsewhere []snapshotEntry      // entries in the buckets of other rounds
	adjusted  []*ledger.Adjustment // adjustments in the snapshot
}

// snapshotEntry identifies an entry in the audit's snapshot.
type snapshotEntry struct {
	bucket ledger.BucketID
	seq    uint64
}

func (a *audit) visitReservation(ctx context.Context, res *ledger.Reservation) error {
	cut := rowCut{page: pageUnset, entries: a.entries[:0]}
	defer func() { a.entries = cut.entries }()
	for i := range res.Attempts {
		at := &res.Attempts[i]
		steps, problem := replayReceipts(at, a.steps[:0])
		a.steps = steps
		if problem != "" {
			a.reportRow(checkState, "reservation %s of tenant %s, attempt %d: %s", res.Key, res.Key.Tenant, at.Number, problem)
		}
		if !at.State.HasLeg() && len(steps) == 0 {
			continue
		}
		k, where, err := a.bucketOf(ctx, at.Leg.Bucket)
		if err != nil {
			return err
		}
		if where == absent {
			a.report(checkParentExists, "reservation %s of tenant %s, attempt %d is in bucket %s, which does not exist", res.Key, res.Key.Tenant, at.Number, at.Leg.Bucket)
		}
		if err := a.rewindAdjustments(ctx, k, steps); err != nil {
			return err
		}
		newerBefore := cut.newer
		a.visitSteps(res, k, steps, &cut)
		if where == inOtherRound {
			cut.addElsewhere(at.Leg.Bucket, steps)
		} else if where != absent && cut.newer > newerBefore {
			a.visitStepsAbove(res.Key, at.Leg.Bucket, k, steps)
		}
		a.checkAttempt(res, at, k)
		a.fold(k)
	}
	a.checkRow(res, &cut)
	return a.visitEvents(ctx, res, &cut)
}

// visitSteps matches an attempt's receipts with the entries in the snapshot. It also adds the attempt's amounts, as of
// its last receipt in the snapshot, to the bucket's sums.
func (a *audit) visitSteps(res *ledger.Reservation, k *bucketRef, steps []step, cut *rowCut) {
	head, page := uint64(0), int32(pageNone)
	if k != nil {
		head, page = k.head, k.page
	}
	if cut.page != pageUnset && cut.page != page {
		cut.multiPage = true
	}
	cut.page = page
	var lastOutcome *ledger.Outcome
	for i := range steps {
		st := &steps[i]
		n := uint32(1)
		if st.entry.Peer != nil {
			n = 2 // one entry in each bucket
		} else if adj := st.receipt.Adjustment; adj != nil {
			n = adj.Entries
		}
		cut.events += n
		if st.entry.Seq > head {
			cut.newer += n
			continue
		}
		lastOutcome = &st.receipt.Outcome
		if !a.exact {
			k.applyGrantUsage(st.receipt)
		}
		if st.receipt.Adjustment != nil {
			a.visitAdjustStep(res, k, st, cut)
			continue
		}
		if st.entry.Seq <= k.archived {
			cut.archived += n
			continue
		}
		if k.isDamaged(st.entry.Seq) {
			cut.damaged = true
			continue
		}
		cut.entries = append(cut.entries, snapshotEntry{k.id, st.entry.Seq})
		a.visitStep(res, k, st)
	}
	if lastOutcome != nil && !a.exact {
		k.legs.Reserved += lastOutcome.Held
		k.legs.Committed += lastOutcome.Committed
		k.legs.Reversed += lastOutcome.Reversed
	}
}

// visitStepsAbove records an attempt's receipts that are newer than the snapshot.
func (a *audit) visitStepsAbove(order ledger.OrderKey, id ledger.BucketID, k *bucketRef, steps []step) {
	for i := range steps {
		if en := &steps[i].entry; k == nil || en.Seq > k.head {
			a.receiptAbove(id, k, order, en)
		}
	}
}

func (a *audit) visitStep(res *ledger.Reservation, k *bucketRef, st *step) {
	var peer uint64
	if st.entry.Peer != nil {
		peer = a.bucketHash(*st.entry.Peer)
	}
	en := &st.entry
	fp := a.fp.start('T').num(k.hash).num(en.Seq).num(uint64(en.Type)).str(res.Key.Order).str(res.Key.Benefit).num(uint64(en.Attempt)).
		balances(&en.Delta).num(en.RefersTo).str(en.Cause).num(peer).sum()
	a.count(1, checkTransition)
	if a.transitions.add(right, fp) {
		a.transitions.keep(right, fp, matchItem{text: fmt.Sprintf("the receipt of %s%s of reservation %s of tenant %s, attempt %d, refers to entry %d of bucket %s (change %s), which is missing or different",
			st.receipt.Op, views.IDSuffix(st.receipt), res.Key, res.Key.Tenant, en.Attempt, en.Seq, k.id, formatBalances(en.Delta))})
	}
}

// checkAttempt checks that an attempt's amounts are within their bounds and that its currency is its budget's.
func (a *audit) checkAttempt(res *ledger.Reservation, at *ledger.Attempt, k *bucketRef) {
	if a.exact || k == nil {
		return
	}
	a.visitCharge(res, at, k)
	l, rules := &at.Leg, a.rules.of(k.cut)
	isBounded := !res.Key.IsCharge() || !rules.settledAnyAmount
	if limit := rules.maxOverCommit.Limit(l.Amount); isBounded && l.Committed-l.Amount-sumIncreases(at) > limit {
		a.report(checkLimits, "reservation %s of tenant %s, attempt %d committed %d of %d; over_commit allows %d more",
			res.Key, res.Key.Tenant, at.Number, l.Committed, l.Amount, limit)
	}
	if l.Reversed > l.Committed || l.Reversed < 0 || l.Held < 0 || l.Lapsed < 0 {
		a.report(checkLimits, "reservation %s of tenant %s, attempt %d has held %d, lapsed %d, committed %d, reversed %d",
			res.Key, res.Key.Tenant, at.Number, l.Held, l.Lapsed, l.Committed, l.Reversed)
	}
	if l.Currency != rules.currency {
		a.report(checkState, "reservation %s of tenant %s, attempt %d is in %s, but its budget is in %s", res.Key, res.Key.Tenant, at.Number, l.Currency, rules.currency)
	}
}

// checkRow checks the invariants that span all attempts of a reservation.
func (a *audit) checkRow(res *ledger.Reservation, cut *rowCut) {
	if !a.firstReading() {
		return
	}
	holder := uint32(0)
	for i := range res.Attempts {
		at := &res.Attempts[i]
		if at.State.HoldsMoney() || at.Leg.Held > 0 || at.Leg.Committed > at.Leg.Reversed {
			if holder != 0 {
				a.report(checkOneAttemptHolds, "attempts %d and %d of reservation %s of tenant %s both hold money", holder, at.Number, res.Key, res.Key.Tenant)
			}
			holder = at.Number
		}
		if res.Attempt(at.Number) != at {
			a.report(checkUnique, "reservation %s of tenant %s has attempt %d twice", res.Key, res.Key.Tenant, at.Number)
		}
		for j := range at.Receipts {
			rc := &at.Receipts[j]
			if schema.ReceiptOf(at, rc.Op, rc.ID) != rc && rc.Adjustment == nil {
				a.report(checkUnique, "reservation %s of tenant %s, attempt %d has two receipts of %s%s", res.Key, res.Key.Tenant, at.Number, rc.Op, views.IDSuffix(rc))
			}
		}
		if at.CaseOpened {
			a.expectCase(res.Key, at.Number)
		}
	}
	if cut.events != res.EventSeq {
		a.report(checkEventSeq, "reservation %s of tenant %s counts %d entries, but its receipts refer to %d", res.Key, res.Key.Tenant, res.EventSeq, cut.events)
	}
}

// visitEvents matches a reservation's event numbers with the event numbers of the entries in the snapshot. Normally
// the snapshot has the reservation's first n events, numbered 1 to n. There may be gaps if the reservation's budgets
// were read in different transactions, or if entries are archived or damaged. In these cases visitEvents reads the
// numbers from the entries.
func (a *audit) visitEvents(ctx context.Context, res *ledger.Reservation, cut *rowCut) error {
	if cut.archived == 0 && !cut.damaged && (!cut.multiPage || cut.newer == 0) {
		for n := uint32(1); n <= cut.events-cut.newer; n++ {
			if !cut.isAdjustment(n) {
				a.visitEventNumber(res, n)
			}
		}
		return nil
	}

	numbers, err := a.readEventNumbers(ctx, cut.entries)
	if err != nil || len(numbers) == 0 {
		return err
	}
	others, err := a.readEventNumbers(ctx, cut.elsewhere)

	taken := map[uint32]bool{}
	for _, n := range others {
		taken[n] = true
	}
	for _, n := range numbers {
		// An entry with an impossible number stays unmatched.
		if n >= 1 && n <= cut.events && !taken[n] && !cut.isAdjustment(n) {
			a.visitEventNumber(res, n)
		}
		taken[n] = true
	}
	return err
}

// addElsewhere records the entries of an attempt in another round, whose event numbers no other entry may have.
func (c *rowCut) addElsewhere(id ledger.BucketID, steps []step) {
	for i := range steps {
		st := &steps[i]
		if adj := st.receipt.Adjustment; adj != nil {
			c.adjusted = append(c.adjusted, adj)
		} else {
			c.elsewhere = append(c.elsewhere, snapshotEntry{id, st.entry.Seq})
		}
	}
}

// readEventNumbers returns the event numbers that entries take. A move to another bucket takes two.
func (a *audit) readEventNumbers(ctx context.Context, all []snapshotEntry) (numbers []uint32, _ error) {
	for part := range slices.Chunk(all, views.EntriesPerTx) {
		var entries []*views.Entry
		for _, o := range part {
			entries = append(entries, &views.Entry{Bucket: o.bucket, Entry: ledger.Entry{Seq: o.seq}})
		}

		err := a.s.db.Read(ctx, func(r kv.Reader) error { return a.s.EntriesAt(r, entries) })
		if schema.IsCorrupt(err) {
			continue // other checks report the missing or unreadable entry
		}
		if err != nil {
			return nil, err
		}

		for _, en := range entries {
			numbers = append(numbers, en.EventSeq)
			if en.Peer != nil {
				numbers = append(numbers, en.EventSeq+1)
			}
		}
	}
	return numbers, nil
}

func (a *audit) visitEventNumber(res *ledger.Reservation, n uint32) {
	fp := a.fp.start('E').str(res.Key.Tenant).str(res.Key.Order).str(res.Key.Benefit).num(uint64(n)).sum()
	if a.events.add(right, fp) {
		a.events.keep(right, fp, matchItem{text: fmt.Sprintf("reservation %s of tenant %s counts an event %d that has no entry", res.Key, res.Key.Tenant, n)})
	}
}
