package ledger

import "fmt"

// Causes of moves within a budget. They are part of the stored format: audits use them to match a move to its
// command.
const (
	// CausePull marks a move made by an order command whose bucket had insufficient funds.
	CausePull = "pull"
	// CauseMove and CauseReshard prefix the idempotency key of the MOVE or RESHARD.
	CauseMove, CauseReshard = "move:", "reshard:"
)

// reshard starts a new routing epoch and rebalances the available funds in the same decision, so no order is routed
// to an unfunded bucket. Retired buckets are emptied.
func reshard(v *BudgetView, c *Command) BudgetDecision {
	b := v.Budget
	changesNothing := c.Buckets == b.Buckets() && !b.Epoch.Outdated()

	switch {
	case b.Kind != KindPromotion:
		return BudgetDecision{Rejection: &Rejection{
			Code: BudgetKindMismatch, Field: "budget", Value: b.ID.String(),
			Limit: "a budget of kind " + KindPromotion.String(), Message: "is a wallet, which has one bucket",
		}}
	case b.State == BudgetClosed:
		return illegalBudgetState(b, c, "OPEN or FROZEN")
	case changesNothing:
		return BudgetDecision{Rejection: &Rejection{
			Code: BudgetIllegalState, State: b.State.String(), Field: "buckets", Value: itoa(int64(c.Buckets)),
			Limit: "a different number of buckets", Message: fmt.Sprintf("is already the bucket count of budget %s", b.ID),
		}}
	}

	updated := *b
	updated.Epoch = b.Epoch.next(uint16(c.Buckets))

	w := newWorkingBuckets(v.Buckets)
	for i := b.TotalBuckets(); i < updated.TotalBuckets(); i++ {
		w[uint16(i)] = &Bucket{ID: BucketID{Budget: b.ID, Index: uint16(i)}}
	}

	// The entry records the new number of buckets as its peer.
	lastActive := BucketID{Budget: b.ID, Index: updated.Epoch.Buckets - 1}
	marker := w.add(0, Entry{Type: EntryReshard, After: w[0].Balances, Cause: c.ID, Correlation: c.Correlation, Peer: &lastActive})
	d := BudgetDecision{Entries: []BucketEntry{marker}}

	available := make([]int64, updated.TotalBuckets())
	for i := range available {
		available[i] = w[uint16(i)].Available
	}
	for _, m := range PlanSpread(available, updated.Buckets()) {
		if r := d.move(w, m, CauseReshard+c.ID, c.Correlation); r != nil {
			return BudgetDecision{Rejection: r}
		}
	}

	d.finish(v, c, &updated, totalOf(v.Buckets))
	return d
}

// moveBetween moves available funds between two buckets of a budget. Moves are planned from stale balances, so it
// rejects the move if the source has too little or the destination has been retired.
func moveBetween(v *BudgetView, c *Command) BudgetDecision {
	b := v.Budget
	w := newWorkingBuckets(v.Buckets)
	from, to := w[c.From], w[c.To]

	switch {
	case b.State == BudgetClosed:
		return illegalBudgetState(b, c, "OPEN or FROZEN")
	case from == nil:
		return BudgetDecision{Rejection: Invalid("from", itoa(int64(c.From)), "a bucket of the budget", "does not exist")}
	case to == nil || int(c.To) >= b.Buckets():
		return BudgetDecision{Rejection: &Rejection{
			Code: BudgetIllegalState, State: b.State.String(), Field: "to", Value: itoa(int64(c.To)),
			Limit: fmt.Sprintf("0 to %d", b.Buckets()-1), Message: fmt.Sprintf("is not an active bucket of budget %s", b.ID),
		}}
	case c.Amount > from.Available:
		return BudgetDecision{Rejection: &Rejection{
			Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(max(0, from.Available)),
			Requested: c.Amount, Available: from.Available, Message: fmt.Sprintf("exceeds what bucket %s has available", from.ID),
		}}
	}

	var d BudgetDecision
	if r := d.move(w, Move{From: c.From, To: c.To, Amount: c.Amount}, CauseMove+c.ID, c.Correlation); r != nil {
		return BudgetDecision{Rejection: r}
	}

	d.finish(v, c, b, totalOf(v.Buckets))
	return d
}

// workingBuckets holds copies of a budget's buckets that a decision updates as it adds entries.
type workingBuckets map[uint16]*Bucket

func newWorkingBuckets(buckets []*Bucket) workingBuckets {
	w := make(workingBuckets, len(buckets))
	for _, b := range buckets {
		clone := *b
		w[b.ID.Index] = &clone
	}
	return w
}

// add assigns the entry's sequence number and applies the entry to the bucket.
func (w workingBuckets) add(index uint16, en Entry) BucketEntry {
	b := w[index]
	en.Seq = b.Seq + 1
	b.Seq, b.Balances = en.Seq, en.After
	return BucketEntry{Bucket: b.ID, Entry: en}
}

// move adds the two entries of a move.
func (d *BudgetDecision) move(w workingBuckets, m Move, cause, correlation string) *Rejection {
	out, in, r := MoveEntries(w[m.From], w[m.To], m.Amount, cause)
	if r != nil {
		return r
	}

	out.Correlation, in.Correlation = correlation, correlation
	d.Entries = append(d.Entries, w.add(m.From, out), w.add(m.To, in))
	return nil
}

// totalOf returns the sum of the buckets' balances. MaxSum rules out overflow.
func totalOf(buckets []*Bucket) (total Balances) {
	for _, b := range buckets {
		total, _ = total.Add(b.Balances)
	}
	return total
}
