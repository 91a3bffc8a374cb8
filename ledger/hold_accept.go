package ledger

import (
	"cmp"
	"fmt"
	"slices"
)

// change is an accepted command before it is turned into a Decision.
type change struct {
	attempt Attempt // new state, without the new receipt
	entry   EntryType
	delta   Balances  // change to the bucket's balances
	amount  int64     // becomes Outcome.Amount
	refers  uint64    // becomes Entry.RefersTo
	late    bool      // becomes Outcome.Late
	cause   string    // becomes Entry.Cause; empty means the command's ID
	sink    *BucketID // becomes Receipt.Sink
}

// accept validates the new balances and builds the entry and the receipt. Every balance change of an order command
// goes through it.
func accept(v *View, c *Command, ch change) Decision {
	scratch := v.Scratch
	if scratch == nil {
		scratch = new(Scratch)
	}
	scratch.attempt = ch.attempt
	a := &scratch.attempt
	if c.Op != OpExtend { // any other command ends the hold, or settles it in parts
		a.Running = nil
	}

	if r := checkReceiptLimit(v, c, a); r != nil && !v.reclaiming { // collectUnpaid has its own limit
		return reject(r)
	}

	counts, increased := limitDeltas(v, a)
	if increased {
		if v.Limits == nil {
			return Decision{Need: NeedLimits, Counts: counts}
		}
		if r := checkAddedUsage(v, c, a, counts); r != nil {
			return reject(r)
		}
	}

	scratch.entry = Entry{
		Type: ch.entry, Order: v.Row.Key.Order, Benefit: v.Row.Key.Benefit, Attempt: a.Number, EventSeq: v.Row.EventSeq + 1,
		Delta: ch.delta, RefersTo: ch.refers, Cause: cmp.Or(ch.cause, c.ID), Correlation: correlation(c, a), CodeID: a.RedeemedCode(),
	}
	rc := Receipt{Op: c.Op, ID: c.ID, Request: c.Canonical(), Sink: ch.sink, Outcome: Outcome{
		State: a.State, Amount: ch.amount, Held: a.Leg.Held, Committed: a.Leg.Committed, Reversed: a.Leg.Reversed,
		Expires: a.Expires, At: Later(v.Now, v.Bucket.Time), Bucket: v.Bucket.ID, Late: ch.late,
	}}
	rc.Delivered, rc.Usage = c.Delivered, c.usageToRecord(a)

	d := Decision{Attempt: a, Counts: counts, Entry: &scratch.entry}
	if r := v.pay(c, &d, &rc); r != nil {
		return reject(r)
	}

	if c.Op == OpCommit && c.Step != nil {
		rc.Voided = v.voidedWhileHeld(a, ch.amount)
		rc.Sale = c.Step.Sale
	}

	rc.Outcome.Seq = d.Entry.Seq
	a.Receipts = append(slices.Clip(a.Receipts), rc)
	d.Result = resultOf(c, rc.Outcome, false)
	return d
}

// checkAddedUsage rejects a command that takes the attempt a beyond a limit. counts is the result of [limitDeltas].
func checkAddedUsage(v *View, c *Command, a *Attempt, counts []int64) *Rejection {
	// A new attempt has passed checkLimits.
	if c.Op.Opens() || c.PassesLimits() {
		return nil
	}

	r := checkUsage(v.Limits, counts, a.Attributes, v.Now)
	if r != nil {
		r.State, r.Attempt = v.Row.Attempt(a.Number).State.String(), a.Number
		r.Instead = "request less, or retry the command once the limit has room"
	}
	return r
}

// PassesLimits reports whether c counts against its limits even if they are exhausted. Limits stop only new work.
func (c *Command) PassesLimits() bool {
	return c.Op == OpSettle || c.Op == OpReclaimCharge || c.Op == OpExpire
}

// pay gives the entry of d its Seq and balances. For a wallet, it also decides which credits pay or return.
func (v *View) pay(c *Command, d *Decision, rc *Receipt) (r *Rejection) {
	en := d.Entry
	changesLots := en.Delta.Available != 0 || en.Delta.Reserved != 0 && v.hasBooks()
	if v.Wallets != nil && changesLots {
		return v.payWithLots(c, d, rc)
	}

	en.Seq = v.Bucket.Seq + 1
	en.After, r = apply(v.Bucket, en.Delta, v.Budget.Policy.Floor())
	return r
}

// limitDeltas returns the change in usage of each limit if a replaces the stored attempt, or nil if no usage changes.
// It also reports whether any usage grows.
func limitDeltas(v *View, a *Attempt) (counts []int64, increased bool) {
	prev := v.Row.Attempt(a.Number)
	for i := range a.Uses {
		delta := a.Usage(&a.Uses[i]) - prev.Usage(&a.Uses[i])
		if delta == 0 {
			continue
		}

		if counts == nil {
			counts = make([]int64, len(a.Uses))
		}
		counts[i] = delta
		increased = increased || delta > 0
	}
	return counts, increased
}

// correlation returns the command's tracing ID, falling back to that of the reserve.
func correlation(c *Command, a *Attempt) string { return cmp.Or(c.Correlation, a.Correlation) }

// apply returns the bucket's balances plus d, or a rejection if they would overflow or break an invariant. floor is the
// lowest allowed available balance. Callers have already checked the invariants; apply checks them again so that a bug
// in a caller cannot write bad balances.
func apply(b *Bucket, d Balances, floor int64) (Balances, *Rejection) {
	after, ok := b.Balances.Add(d)
	if !ok || after.largest() > MaxSum {
		return after, &Rejection{
			Code: AmountOverflow, Field: "amount_minor", Value: itoa(d.largest()),
			Limit: itoa(MaxSum) + " minor units per bucket balance", Message: "would make a balance of bucket " + b.ID.String() + " overflow",
		}
	}

	if err := after.Check(b.Floor(floor)); err != nil {
		return after, &Rejection{Code: Corrupt, Message: "bucket " + b.ID.String() + " would break an invariant", Cause: err}
	}
	return after, nil
}

func (b Balances) largest() int64 {
	return max(b.Funded, b.Available, b.Reserved, b.Committed, b.Reversed)
}

// checkReceiptLimit rejects a command if the attempt or its row already has too many receipts. The argument a is the
// attempt as the command would leave it.
func checkReceiptLimit(v *View, c *Command, a *Attempt) *Rejection {
	if c.Op == OpAdjust { // consecutive adjustments share one receipt
		return nil
	}

	inAttempt, inRow := len(a.Receipts), v.Row.receipts()
	if v.Row.InCart {
		if c.Op.movesRefund() {
			return checkRefundReceipts(v.Row, c, a)
		}
		inAttempt, inRow = inAttempt-a.refundReceipts(), inRow-v.Row.refundReceipts()
	}

	limit, rowLimit := receiptLimits(c, a)
	if inAttempt < limit && inRow < rowLimit {
		return nil
	}

	return &Rejection{
		Code: OperationLimit, Field: "operation", Value: c.Op.String(),
		Limit: fmt.Sprintf("%d operations per attempt, %d per benefit", limit, rowLimit), State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("exceeds the limit of operations: %d are already recorded for attempt %d", inAttempt, a.Number),
	}
}

// receiptLimits returns how many receipts of an attempt and of its row stop a command. Commands that a caller can send
// again and again stop first, so that room always remains to end the attempt and to return its money.
func receiptLimits(c *Command, a *Attempt) (attempt, row int) {
	commits := c.Op == OpCommit || c.Op == OpSettle
	commitsPart := commits && (c.Partial || c.Increase)
	reclaimsPart := c.Op == OpReclaim && c.Amount != 0

	refundsAmount := c.Op == OpReverse || c.partialRefund()
	refundsPart := refundsAmount && a.Leg.Reversed != a.Leg.Committed

	switch {
	case c.Op == OpExtend, commitsPart, reclaimsPart:
		return MaxRepeats, 2*MaxReceipts - MaxRepeats
	case c.Op == OpResolve, refundsPart:
		return MaxReceipts, 2 * MaxReceipts
	default:
		return 2 * MaxReceipts, MaxRowReceipts
	}
}
