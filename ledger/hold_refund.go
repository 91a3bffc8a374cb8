package ledger

import "fmt"

// reverse refunds part or all of the committed amount. If a promotion budget is closed, the money goes to the sink
// in the same transaction.
func reverse(v *View, c *Command, a *Attempt) Decision {
	// The refund of an order also passes a held edit, and takes back free units after the money is all refunded.
	ofPaidOrder := c.Step != nil && a.hasCommit()
	if !a.State.refundable() && !ofPaidOrder {
		return illegalState(c, a, "COMMITTED or PARTLY_REVERSED")
	}

	if c.ZeroCost {
		return reverseZeroCost(v, c, a)
	}
	if r := a.checkRefundable(c.Amount); r != nil {
		return reject(r)
	}

	if a.Quoted() {
		return reverseQuoted(v, c, a)
	}
	if len(c.Lines) > 0 {
		return reject(&Rejection{
			Code: QuoteMissing, Field: "lines", Value: Excerpt(c.Lines[0].ID), State: a.State.String(), Attempt: a.Number,
			Message: fmt.Sprintf("cannot be used: attempt %d was reserved without a quote", a.Number),
		})
	}

	next := *a
	return reverseAmount(v, c, &next, c.Amount)
}

// reverseQuoted divides a refund over the lines and funders of the attempt's quote. The split is stored, so that a
// reinstatement can undo exactly this refund.
func reverseQuoted(v *View, c *Command, a *Attempt) Decision {
	if v.Allocation == nil {
		return Decision{Need: NeedAllocation}
	}

	next := *a
	after, split, r := v.Allocation.split(c, &next.Leg, originalShare)
	if r != nil {
		r.State, r.Attempt = a.State.String(), a.Number
		return reject(r)
	}

	d := reverseAmount(v, c, &next, split.Amount())
	if d.accepted() {
		d.Allocation, d.Split = after, split
	}
	return d
}

// refundable reports whether an attempt in this state has ended its hold, and is not yet refunded in full.
func (s State) refundable() bool { return s == StateCommitted || s == StatePartlyReversed }

// checkRefundable rejects a refund of more than is spent.
func (a *Attempt) checkRefundable(amount int64) *Rejection {
	refundable := a.Leg.Committed - a.Leg.Reversed
	if amount <= refundable {
		return nil
	}
	return &Rejection{
		Code: RefundExceedsCommit, Field: "amount_minor", Value: itoa(amount), Limit: itoa(refundable),
		State: a.State.String(), Attempt: a.Number, Requested: amount, Available: refundable,
		Message: "exceeds the committed amount not yet refunded",
	}
}

// reverseAmount moves the money of a refund. The amount can be zero, if the price of the returned units rounds to zero;
// such a refund is still recorded.
func reverseAmount(v *View, c *Command, next *Attempt, amount int64) Decision {
	next.Leg.Reversed += amount
	if next.State != StateReserved { // an edit stays held
		next.State = refundState(&next.Leg)
	}
	ch := change{
		attempt: *next, entry: EntryReverse, amount: amount, refers: next.CommitSeq,
		delta: Balances{Available: amount, Reversed: amount},
	}

	// A closed campaign can no longer spend the money. A wallet keeps it even then, because it is the customer's.
	closedCampaign := v.Budget.State == BudgetClosed && v.Budget.Kind != KindWallet
	if !closedCampaign || amount == 0 {
		return accept(v, c, ch)
	}

	if v.Sink == nil {
		return Decision{Need: NeedSink}
	}
	return acceptWithSink(v, c, ch, amount, EntryMoveIn)
}

// refundState returns the state of an attempt that was committed and holds nothing.
func refundState(l *Leg) State {
	switch {
	case l.Reversed == 0:
		return StateCommitted
	case l.Reversed < l.Committed:
		return StatePartlyReversed
	default:
		return StateReversed
	}
}

// reinstate undoes a refund by spending the refunded amount again, on the same lines and funders. The refund's REVERSE
// entry stays in the ledger.
func reinstate(v *View, c *Command, a *Attempt) Decision {
	rc := a.receipt(OpReverse, c.ID)
	if rc == nil || rc.Void {
		return reject(&Rejection{
			Code: RefundNotFound, Field: "refund_id", Value: Excerpt(c.ID), State: a.State.String(), Attempt: a.Number,
			Message: fmt.Sprintf("is not a refund of attempt %d", a.Number),
		})
	}
	if h := v.Row.holder(a.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}

	if !a.Quoted() {
		return reinstateAmount(v, c, a, rc)
	}
	if v.Allocation == nil || v.Split == nil {
		return Decision{Need: NeedAllocation}
	}

	d := reinstateAmount(v, c, a, rc)
	if d.accepted() {
		d.Allocation = v.Allocation.clone()
		d.Allocation.applySplit(v.Split, -1)
	}
	return d
}

// reinstateAmount moves the money of a reinstatement.
func reinstateAmount(v *View, c *Command, a *Attempt, rc *Receipt) Decision {
	amount := rc.Outcome.Amount

	next := *a
	next.Leg.Reversed -= amount
	if a.State != StateReserved { // an edit stays held
		next.State = refundState(&next.Leg)
	}

	ch := change{
		attempt: next, entry: EntryReinstate, amount: amount, refers: rc.Outcome.Seq,
		delta: Balances{Available: -amount, Reversed: -amount},
	}
	if rc.Sink != nil {
		return reinstateFromSink(v, c, ch, rc.Sink)
	}

	retaking := v.takingBack(c, a, amount)
	if d := checkFunds(retaking, amount, false); d != nil {
		return *d
	}
	return accept(retaking, c, ch)
}

// reinstateFromSink takes a refund back from the bucket that received it, whichever sink the policy names now.
func reinstateFromSink(v *View, c *Command, ch change, sink *BucketID) Decision {
	if v.Sink == nil {
		return Decision{Need: NeedSink, SinkBucket: sink, Short: ch.amount}
	}

	if ch.amount > v.Sink.Available {
		available := max(v.Sink.Available, v.TotalAvailable)
		return reject(&Rejection{
			Code: InsufficientBudget, Field: "refund_id", Value: Excerpt(c.ID), Limit: itoa(available),
			Requested: ch.amount, Available: available,
			Message: fmt.Sprintf("refunded %d minor units to budget %s, which now has less than that available", ch.amount, v.Sink.ID.Budget),
		})
	}
	return acceptWithSink(v, c, ch, -ch.amount, EntryMoveOut)
}

// acceptWithSink accepts a reversal or reinstatement that moves amount from the reservation's bucket to the sink, or
// back if amount is negative. It writes one entry to each bucket.
func acceptWithSink(v *View, c *Command, ch change, amount int64, sinkEntryType EntryType) Decision {
	ch.delta.Available -= amount
	ch.delta.Funded -= amount
	sink := v.Sink.ID
	ch.sink = &sink

	d := accept(v, c, ch)
	if !d.accepted() {
		return d
	}

	delta := Balances{Funded: amount, Available: amount}
	after, r := apply(v.Sink, delta, 0)
	if r != nil {
		return reject(r)
	}

	source := v.Bucket.ID
	d.Entry.Peer = &sink
	d.SinkEntry = &Entry{
		Seq: v.Sink.Seq + 1, Type: sinkEntryType, Order: v.Row.Key.Order, Benefit: v.Row.Key.Benefit, Attempt: c.Attempt,
		EventSeq: v.Row.EventSeq + 2, Delta: delta, After: after, Cause: c.ID, Correlation: d.Entry.Correlation, Peer: &source,
	}
	return d
}

// SinkBudget returns the budget that receives reversals after b is closed: the policy's sink, or b itself.
func (b *Budget) SinkBudget() BudgetID {
	if b.Policy.ReversalSink.IsZero() {
		return b.ID
	}
	return b.Policy.ReversalSink
}

// SinkBucket returns the bucket that receives an order's refund after b is closed. If the given sink budget exists, is
// not closed and has the same currency as b, the result is one of its buckets. Otherwise the result is b's unallocated
// bucket.
func (b *Budget) SinkBucket(sink *Budget, k OrderKey) BucketID {
	hasOtherSink := sink != nil && sink.ID != b.ID
	if hasOtherSink && sink.State != BudgetClosed && sink.Currency == b.Currency {
		return sink.Route(k)
	}
	return BucketID{Budget: b.ID, Index: Unallocated}
}
