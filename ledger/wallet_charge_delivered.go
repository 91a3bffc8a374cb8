package ledger

import "slices"

// A Charge may say that its work is delivered. Like a late settlement, it can then be stopped only by the debt cap.

// DeliveredCause is the cause of the entry of such a charge, which may exceed its wallet's overdraft.
const DeliveredCause = "delivered"

// unpaidChargeID is the ID of the receipt of a delivered charge that the debt cap has stopped. No Charge has an ID, so that
// receipt does not answer a retry.
const unpaidChargeID = "unpaid"

// UnpaidCharge returns the receipt of a delivered charge that is not billed yet, or nil. The attempt may be nil.
func (a *Attempt) UnpaidCharge() *Receipt {
	if a.receipt(OpCharge, "") != nil {
		return nil
	}
	return a.receipt(OpCharge, unpaidChargeID)
}

// checkDelivered is [checkBudgetPays] for delivered work.
func checkDelivered(v *View, c *Command, a *Attempt) (d Decision, done bool) {
	isRetry := a.UnpaidCharge() != nil

	switch stopped := v.Budget.State == BudgetClosed || v.Budget.Revoked; {
	case stopped && isRetry: // a final rejection would close the case
		return reject(v.checkOpen()), true
	case stopped:
		return recordRejection(v, c, a, v.checkOpen()), true
	case len(v.Budget.Limits) > 0 && v.Limits == nil:
		return Decision{Need: NeedLimits}, true
	}

	unpaid := newAttempt(v, c, a)
	unpaid.State, unpaid.CaseOpened = StateRejected, true

	short := checkDeliveredFunds(v, &unpaid)
	if short == nil {
		return Decision{}, false
	}

	if !isRetry {
		r := short.Rejection
		unpaid.Receipts = append(slices.Clip(unpaid.Receipts), Receipt{
			Op: c.Op, ID: unpaidChargeID, Request: c.Canonical(), Rejection: r.Code, Requested: r.Requested, Available: r.Available,
			Delivered: true, Usage: c.usageToRecord(&unpaid),
			Outcome: Outcome{State: StateRejected, At: Later(v.Now, v.Bucket.Time), Bucket: v.Bucket.ID},
		})
		short.Attempt = &unpaid
	}
	return *short, true
}

// checkDeliveredFunds returns a decision unless the wallet can pay all of a charge. A wallet with 30 and a debt cap of 500
// pays up to 530, and nothing of 600.
func checkDeliveredFunds(v *View, unpaid *Attempt) *Decision {
	if unpaid.Leg.Amount <= v.spendable() {
		return nil
	}
	return checkDebtCap(v, unpaid, unpaid.Leg.Amount)
}

// collectCharge bills an unpaid charge for the ReclaimCharge c. The charge gets its own receipt, so that its caller's retry is
// a replay.
func collectCharge(v *View, c *Command, a *Attempt) Decision {
	d := billUnpaidCharge(v, c, a)
	if d.Entry != nil {
		d.Result = addCollectingReceipt(v, c, d.Attempt)
	}
	return d
}

// billUnpaidCharge runs the attempt's unpaid charge again, on behalf of c.
func billUnpaidCharge(v *View, c *Command, a *Attempt) Decision {
	if h := v.Row.holder(a.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}
	if d := checkDeliveredFunds(v, a); d != nil {
		return *d
	}

	unpaid := *c
	unpaid.Op, unpaid.Delivered, unpaid.Usage = OpCharge, true, a.UnpaidCharge().Usage
	unpaid.Budget, unpaid.Amount, unpaid.Currency, unpaid.Attributes = a.Leg.Bucket.Budget, a.Leg.Amount, a.Leg.Currency, a.Attributes

	next := *a
	next.CaseOpened = false

	return bill(v, &unpaid, next)
}
