package ledger

import (
	"fmt"
	"slices"
)

// charge opens an attempt directly in state COMMITTED. Rejections are recorded as for Reserve.
func charge(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)

	if c.Stage != 0 {
		return openWithTotal(v, c, a)
	}

	// The first request of an unpaid charge stands.
	if first := a.UnpaidCharge(); first != nil {
		if len(c.differences(first.Request)) > 0 {
			return replay(c, a, first)
		}

		retry := *c
		retry.Usage = first.Usage
		c = &retry
	}

	if d, done := checkOpening(v, c, a); done {
		return d
	}
	return bill(v, c, newAttempt(v, c, a))
}

// bill takes the amount of the Charge c, which has passed its checks.
func bill(v *View, c *Command, next Attempt) Decision {
	next.State = StateCommitted
	next.Leg.Committed = c.Amount
	next.CommitSeq = v.Bucket.Seq + 1

	ch := change{
		attempt: next, entry: EntryCharge, amount: c.Amount,
		delta: Balances{Available: -c.Amount, Committed: c.Amount},
	}
	if c.Delivered {
		ch.cause = DeliveredCause
	}
	return accept(v, c, ch)
}

// checkNotCharged rejects a second charge under the same job ID. Once a job is charged, only refunds and reclaims are
// allowed, so its net amount is always its cost or zero.
func checkNotCharged(row *Reservation, c *Command) *Rejection {
	own := row.Attempt(c.Attempt)
	unpaid := own.UnpaidCharge()
	repeatsUnpaid := c.Delivered && unpaid != nil && !isAnonymized(c.Op, unpaid.Request) // it must not bring an erased name back
	if own != nil && own.State != StateNone && !repeatsUnpaid {
		return illegalState(c, own, "none").Rejection
	}

	for i := range row.Attempts {
		if a := &row.Attempts[i]; a.State.spent() {
			return &Rejection{
				Code: JobCharged, State: a.State.String(), Attempt: a.Number,
				Message: fmt.Sprintf("attempt %d is %s, and a job is charged once", a.Number, a.State),
			}
		}
	}
	return nil
}

// partialRefund reports whether the command refunds a given amount of a charge, as opposed to reporting that the work
// failed.
func (c *Command) partialRefund() bool { return c.Op == OpRefund && c.ID != "" }

// checkRefund requires an amount for a partial refund.
func (c *Command) checkRefund() *Rejection {
	if !c.partialRefund() {
		return nil
	}
	return checkAmount("amount_minor", c.Amount)
}

// refund returns the net cost of a failed charge to its wallet. It rejects a delivered charge, so a failure reported
// after a success has no effect. A partial refund returns the given amount, even for a delivered charge.
func refund(v *View, c *Command, a *Attempt) Decision {
	amount := a.Leg.Committed - a.Leg.Reversed
	switch {
	case !a.State.refundable():
		return illegalState(c, a, "COMMITTED")
	case c.partialRefund() && c.Amount > amount:
		return reject(&Rejection{
			Code: RefundExceedsCommit, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(amount),
			State: a.State.String(), Attempt: a.Number, Requested: c.Amount, Available: amount, Message: "exceeds the amount charged and not yet refunded",
		})
	case c.partialRefund():
		amount = c.Amount
	case a.Delivered():
		return reject(&Rejection{
			Code: JobDelivered, State: a.State.String(), Attempt: a.Number,
			Message: fmt.Sprintf("attempt %d was delivered, so its charge cannot be refunded", a.Number),
		})
	}

	n := *a
	n.Leg.Reversed += amount
	n.State = refundState(&n.Leg)

	return accept(v, c, change{
		attempt: n, entry: EntryRefund, amount: amount, refers: n.CommitSeq,
		delta: Balances{Available: amount, Reversed: amount},
	})
}

// reclaimCharge marks a charge as delivered. If the charge was refunded, released or expired, it takes the amount
// again, which may put the wallet in debt. If the charge is still committed, it writes only a receipt, which blocks
// later refunds. A rejected settlement has stated the cost, so that is collected instead of the hold.
func reclaimCharge(v *View, c *Command, a *Attempt) Decision {
	if owed := a.OwedSettlements(); len(owed) > 0 {
		return collectUnpaid(v, c, a, owed)
	}
	if a.UnpaidCharge() != nil {
		return collectCharge(v, c, a)
	}

	switch a.State {
	case StateCommitted, StatePartlyReversed:
		return acceptWithoutEntry(v, c, a)
	case StateReversed:
		return reclaimRefunded(v, c, a)
	case StateReleased, StateExpired:
		next := *a
		next.Leg.Lapsed = 0
		return commitReturned(v, c, &next, next.Leg.Amount, false)
	default:
		return illegalState(c, a, "COMMITTED, REVERSED, RELEASED or EXPIRED")
	}
}

// reclaimRefunded takes back the refund of work that was reported as failed, and has succeeded after all.
func reclaimRefunded(v *View, c *Command, a *Attempt) Decision {
	// A partial refund lowers the price, so a success does not undo it.
	failure := a.receipt(OpRefund, "")
	onlyPartialRefunds := failure == nil || failure.Void
	if onlyPartialRefunds {
		return acceptWithoutEntry(v, c, a)
	}

	if h := v.Row.holder(a.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}

	amount := failure.Outcome.Amount
	v = v.takingBack(c, a, amount)
	if d := checkDebtCap(v, a, amount); d != nil {
		return *d
	}

	next := *a
	next.Leg.Reversed -= amount
	next.State = refundState(&next.Leg)

	return accept(v, c, change{
		attempt: next, entry: EntryReclaim, amount: amount, refers: failure.Outcome.Seq,
		delta: Balances{Available: -amount, Reversed: -amount},
	})
}

// acceptWithoutEntry accepts a command that moves no money. It writes a receipt but no entry or event.
func acceptWithoutEntry(v *View, c *Command, a *Attempt) Decision {
	n := *a
	if r := checkReceiptLimit(v, c, &n); r != nil {
		return reject(r)
	}

	result := addReceiptWithoutEntry(v, c, &n)
	return Decision{Result: result, Attempt: &n}
}

// addReceiptWithoutEntry adds the receipt of c to next, the caller's copy of the attempt.
func addReceiptWithoutEntry(v *View, c *Command, next *Attempt) Result {
	o := presentOutcome(v, next)
	next.Receipts = append(slices.Clip(next.Receipts), Receipt{Op: c.Op, ID: c.ID, Request: c.Canonical(), Outcome: o})
	return resultOf(c, o, false)
}

// presentOutcome returns the outcome of a command that leaves the attempt's amounts as they are.
func presentOutcome(v *View, a *Attempt) Outcome {
	return Outcome{
		State: a.State, Held: a.Leg.Held, Committed: a.Leg.Committed, Reversed: a.Leg.Reversed,
		Expires: a.Expires, At: Later(v.Now, v.Bucket.Time), Bucket: v.Bucket.ID,
	}
}

// checkDebtCap rejects an amount that would exceed the wallet's allowed debt. The first rejection opens a case so
// that an operator sees the unpaid work. A retry succeeds once the wallet is funded.
func checkDebtCap(v *View, a *Attempt, amount int64) *Decision {
	left := v.available() + max(v.debtCap(), v.formerDebt)
	if amount == 0 || amount <= left {
		return nil
	}

	d := reject(&Rejection{
		Code: DebtCapReached, Field: "amount_minor", Value: itoa(amount), Limit: itoa(max(0, left)),
		State: a.State.String(), Attempt: a.Number, Requested: amount, Available: left,
		Message: fmt.Sprintf("would exceed the debt limit of wallet %s, %d minor units", v.payer().ID.Budget, v.debtCap()),
	})

	if !a.CaseOpened {
		n := *a
		n.CaseOpened = true
		d.Attempt = &n
	}
	return &d
}
