package ledger

// UnpaidSettlement is a Settle that arrived after its hold had ended, and was rejected with a case. Only it says what the
// work cost, since a hold is an estimate.
type UnpaidSettlement struct {
	ID      string
	Amount  int64
	Partial bool
}

// Owed returns the amount of [Attempt.Unpaid]. It is 0 once that settlement has been accepted or voided, or a final one
// has replaced it.
func (a *Attempt) Owed() int64 {
	if a.Unpaid == nil {
		return 0
	}

	decided := a.receipt(OpSettle, a.Unpaid.ID) != nil
	if decided || a.Returned() == 0 {
		return 0
	}
	return a.Unpaid.Amount
}

// recordUnpaid adds c to its attempt if it is a late settlement that d rejects with a case.
func recordUnpaid(v *View, c *Command, a *Attempt, d Decision) Decision {
	hasCase := d.Rejection != nil && (d.Rejection.Code == DebtCapReached || d.Rejection.Code == LateCommitCase)
	if !hasCase || c.Op != OpSettle || c.Amount == 0 || !v.atLeast(5) {
		return d
	}

	unpaid := UnpaidSettlement{ID: c.ID, Amount: c.Amount, Partial: c.Partial}
	if a.Unpaid != nil && *a.Unpaid == unpaid {
		return d
	}

	next := *a
	next.CaseOpened = true
	next.Unpaid = &unpaid
	d.Attempt = &next
	return d
}

// unpaidSettlement returns the settlement that the ReclaimCharge c must collect. It returns nil if there is none, or if
// what is left of the hold no longer allows it.
func unpaidSettlement(v *View, c *Command, a *Attempt) *Command {
	if a.Owed() == 0 {
		return nil
	}

	settle := *c
	settle.Op, settle.ID = OpSettle, a.Unpaid.ID
	settle.Amount, settle.Partial = a.Unpaid.Amount, a.Unpaid.Partial
	if checkLateAmount(v, &settle, a, settle.Amount) != nil {
		return nil
	}
	return &settle
}

// collectUnpaid runs a settlement for the ReclaimCharge c, whatever the limits and the LateCommit policy. The settlement
// gets its own receipt, so that its caller's retry is a replay. c itself then moves no money.
func collectUnpaid(v *View, c, settle *Command, a *Attempt) Decision {
	if v.Row.receipts()+2 > MaxRowReceipts {
		return reject(&Rejection{
			Code: OperationLimit, Field: "operation", Value: c.Op.String(), State: a.State.String(), Attempt: a.Number,
			Message: "exceeds the limit of operations", Instead: "send the settlement again",
		})
	}

	reclaiming := *v
	reclaiming.reclaiming = true

	d := spendLate(&reclaiming, settle, a, settle.Amount)
	if d.Entry != nil {
		d.Result = addReceiptWithoutEntry(v, c, d.Attempt)
	}
	return d
}
