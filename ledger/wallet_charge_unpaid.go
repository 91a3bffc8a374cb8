package ledger

import "slices"

// UnpaidSettlement is a Settle that was rejected. Only it says what the work cost, since a hold is an estimate.
type UnpaidSettlement struct {
	ID      string
	Amount  int64
	Partial bool
	// Usage may be nil.
	Usage *ModelUsage
}

// IsSame reports whether two settlements have the same request, of which their usage is no part.
func (s UnpaidSettlement) IsSame(other UnpaidSettlement) bool {
	return s.ID == other.ID && s.Amount == other.Amount && s.Partial == other.Partial
}

// RejectedSettlements returns the settlements that the attempt has recorded, even if they were paid since. A final one
// comes last.
func (a *Attempt) RejectedSettlements() []UnpaidSettlement {
	if a.Unpaid == nil {
		return nil
	}
	return append(slices.Clone(a.UnpaidParts), *a.Unpaid)
}

// undecidedSettlements returns the rejected settlements that have been neither accepted nor voided since.
func (a *Attempt) undecidedSettlements() []UnpaidSettlement {
	decided := func(s UnpaidSettlement) bool { return a.receipt(OpSettle, s.ID) != nil }
	return slices.DeleteFunc(a.RejectedSettlements(), decided)
}

// OwedSettlements returns the rejected settlements that a ReclaimCharge collects. There are none while the hold lasts,
// because the caller can still settle for less, or once the work has been charged its final price or has a total.
func (a *Attempt) OwedSettlements() []UnpaidSettlement {
	if a.Unpaid == nil || !a.lacksFinalPrice() || a.StandingTotal() != nil {
		return nil
	}
	return a.undecidedSettlements()
}

// Owed returns the unpaid rest of the attempt's total, or else the sum of [Attempt.OwedSettlements].
func (a *Attempt) Owed() (sum int64) {
	if total := a.StandingTotal(); total != nil {
		return total.Outcome.Unpaid
	}

	for _, s := range a.OwedSettlements() {
		sum = addCapped(sum, s.Amount)
	}
	return sum
}

// lacksFinalPrice reports whether the hold was released, has expired or was used up by partial settlements, and neither a
// final settlement nor a reclaim of the hold has followed.
func (a *Attempt) lacksFinalPrice() (ended bool) {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		hasEntry := rc.Outcome.Seq != 0

		switch {
		case !hasEntry:
		case rc.Op == OpRelease, rc.Op == OpExpire:
			ended = true
		case rc.Op == OpReclaimCharge, rc.Op == OpSettle && !rc.Partial():
			return false
		case rc.Op == OpSettle && rc.Outcome.Held == 0:
			ended = true
		}
	}
	return ended
}

// recordUnpaid adds c to its attempt if it is a settlement that d rejects, for whatever reason. A case opens at once if
// the hold has ended, and otherwise when it ends; see [Attempt.openUnpaidCase].
func recordUnpaid(v *View, c *Command, a *Attempt, d Decision) Decision {
	if c.Op != OpSettle || d.Rejection == nil {
		return d
	}

	holdEnded := a.Returned() > 0 || v.followsParts(c, a)
	awaitsSettlement := holdEnded || a.State == StateReserved
	if !awaitsSettlement {
		return d
	}

	next := *a
	added := next.addUnpaid(UnpaidSettlement{ID: c.ID, Amount: c.Amount, Partial: c.Partial, Usage: c.usageToRecord(&next)})
	next.CaseOpened = a.CaseOpened || holdEnded
	if added || next.CaseOpened != a.CaseOpened {
		d.Attempt = &next
	}
	return d
}

// addUnpaid records s, and reports whether that has changed the attempt. Partial settlements add up, whereas a final one
// corrects the previous final one.
func (a *Attempt) addUnpaid(s UnpaidSettlement) bool {
	all := a.RejectedSettlements()
	if slices.ContainsFunc(all, s.IsSame) {
		return false
	}

	all = slices.DeleteFunc(all, func(old UnpaidSettlement) bool {
		bothFinal := !old.Partial && !s.Partial
		return old.ID == s.ID || bothFinal
	})
	if s.Partial && len(all) >= MaxRepeats { // a hold cannot be settled in more parts either
		return false
	}

	position := len(all)
	if position > 0 && !all[position-1].Partial {
		position--
	}
	all = slices.Insert(all, position, s)

	last := len(all) - 1
	a.UnpaidParts, a.Unpaid = nil, &all[last]
	if last > 0 {
		a.UnpaidParts = all[:last:last]
	}
	return true
}

// openUnpaidCase is called when a hold ends. It opens the case of the settlements that were rejected while the hold
// lasted, or forgets them if all were accepted or voided afterwards.
func (a *Attempt) openUnpaidCase() {
	if len(a.undecidedSettlements()) > 0 {
		a.CaseOpened = true
		return
	}
	a.UnpaidParts, a.Unpaid = nil, nil
}

// collectUnpaid runs the first of the owed settlements for the ReclaimCharge c. Only the debt cap can stop it. The
// settlement gets its own receipt, so that its caller's retry is a replay. c itself moves no money, and gets its receipt
// with the last one.
func collectUnpaid(v *View, c *Command, a *Attempt, owed []UnpaidSettlement) Decision {
	if v.Row.receipts()+len(owed)+1 > MaxRowReceipts {
		return reject(&Rejection{
			Code: OperationLimit, Field: "operation", Value: c.Op.String(), State: a.State.String(), Attempt: a.Number,
			Message: "exceeds the limit of operations", Instead: "send the settlement again",
		})
	}

	settle := *c
	settle.Op, settle.ID = OpSettle, owed[0].ID
	settle.Amount, settle.Partial, settle.Usage = owed[0].Amount, owed[0].Partial, owed[0].Usage

	isLast := len(owed) == 1
	if !isLast {
		if d := checkCollectable(v, &settle, a); d != nil {
			return *d
		}
	}

	reclaiming := *v
	reclaiming.reclaiming = true

	d := spendLate(&reclaiming, &settle, a, settle.Amount)
	switch {
	case d.Entry == nil:
	case isLast:
		d.Result = addCollectingReceipt(v, c, d.Attempt)
	default:
		d.Continues = true
	}
	return d
}

// addCollectingReceipt adds the receipt of a ReclaimCharge that has collected settlements or a charge, which Late marks.
func addCollectingReceipt(v *View, c *Command, next *Attempt) Result {
	addReceiptWithoutEntry(v, c, next)

	rc := &next.Receipts[len(next.Receipts)-1]
	rc.Outcome.Late = true
	return resultOf(c, next.outcomeOf(rc), false)
}

// outcomeOf returns the response to the command of one of the attempt's receipts. A ReclaimCharge reports what it has
// collected, although the entries belong to the receipts of those settlements.
func (a *Attempt) outcomeOf(rc *Receipt) Outcome {
	o := rc.Outcome
	hasCollected := rc.Op == OpReclaimCharge && o.Seq == 0 && o.Late
	if !hasCollected {
		return o
	}

	for i := 1; i < len(a.Receipts); i++ {
		if step := &a.Receipts[i-1]; &a.Receipts[i] == rc && step.Stage != 0 {
			o.Amount, o.Seq = step.Outcome.Amount, step.Outcome.Seq
			return o
		}
	}

	if billed := a.receipt(OpCharge, ""); billed != nil {
		o.Amount, o.Seq, o.Late = billed.Outcome.Amount, billed.Outcome.Seq, false // it had no hold
	}
	for _, s := range a.RejectedSettlements() {
		settled := a.receipt(OpSettle, s.ID)
		if settled != nil && settled.Outcome.Late && settled.Outcome.At.Equal(o.At) {
			o.Amount += settled.Outcome.Amount
			o.Seq = max(o.Seq, settled.Outcome.Seq)
		}
	}
	return o
}

// checkCollectable returns a decision unless the wallet can pay for all owed settlements, so that a rejected
// ReclaimCharge has collected none.
func checkCollectable(v *View, settle *Command, a *Attempt) *Decision {
	if h := v.Row.holder(a.Number); h != nil {
		return &Decision{Rejection: holdsMoneyRejection(h)}
	}

	v = v.takingBack(settle, a, a.Owed())
	return checkDebtCap(v, a, a.Owed())
}
