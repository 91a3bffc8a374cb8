package ledger

// A redemption is an order with which a campaign pays for a grant. A refund of the order takes back as many credits.
// Callers may also void the grant, before or after the refund, so the wallet loses the larger of the two amounts.

// IsReward reports whether c is a redemption without a code, such as cashback.
func (c *Command) IsReward() bool { return c.Op == OpReserve && c.Grant != nil && !c.HasCode() }

// RedeemedGrant names the grant that a redemption has paid for.
type RedeemedGrant struct {
	Wallet BudgetID
	Key    string
	// Abandoned is set while the request for the grant's approval has ended without it. The campaign then pays nothing.
	Abandoned bool
	// Return is the ID of the refund that gave the campaign its money back at that end. It is empty if earlier refunds
	// had left nothing.
	Return string
}

// GrantRefunds is what the receipt of a redeemed grant records of its order's refunds.
type GrantRefunds struct {
	// Refunded is the part of the grant that the campaign has got back.
	Refunded int64
	// Taken is the part of [GrantVoids.Reduced] that no caller's void has asked for.
	Taken int64
}

// IsPaidBy reports whether r, which may be nil, is the receipt of a grant for which the given reservation has paid.
func (r *BudgetReceipt) IsPaidBy(order OrderKey) bool {
	return r != nil && r.Op == OpFund && requestField(OpFund, r.Request, "paid_by_order") == order.Order
}

// RefundDue returns how many credits a redeemed grant must lose if that much of its order is refunded. The result is
// negative if it must get some back.
func (r *BudgetReceipt) RefundDue(refunded int64) int64 {
	lost := r.Voids.Reduced + r.Voids.Whole
	if refunded >= r.Refunds.Refunded {
		return max(0, refunded-lost)
	}

	// The undo of a refund gives back only what refunds have taken.
	return -min(max(0, lost-refunded), r.Refunds.Taken)
}

// followsRefund reports whether a void or its undo stems from the refund of a redemption, and not from a caller.
func (c *Command) followsRefund() bool { return c.terms().PaidBy != "" }

// voidOrClaim voids a grant. A caller's partial void first claims the credits that refunds have taken.
func voidOrClaim(v *BudgetView, c *Command) BudgetDecision {
	claims := c.Amount > 0 && !c.followsRefund() && v.Grant != nil && v.Grant.Refunds.Taken > 0
	if !claims {
		return voidGrant(v, c)
	}

	w := v.beginWallet(c)
	target := w.findGrant(v, c.Terms.Name)
	if target.receipt == nil { // the grant is another wallet's
		return voidGrant(v, c)
	}

	claimed := min(c.Amount, v.Grant.Refunds.Taken)
	rest := *c
	rest.Amount -= claimed

	var d BudgetDecision
	if rest.Amount > 0 {
		d = voidGrant(v, &rest)
	} else {
		w.appendFunds(w.home, Entry{Type: EntryVoid, RefersTo: target.seq, Cause: c.ID}, 0, false)
		d = w.voidDecision(v, c, &target, 0, 0)
	}

	if d.Rejection == nil {
		d.Receipt.Request = c.Canonical()
		d.Grant.Refunds.Taken -= claimed
	}
	return d
}

// checkStillPaid rejects a caller's undo of a void if the campaign no longer pays for the credits.
func checkStillPaid(v *BudgetView, c *Command) *Rejection {
	if c.followsRefund() || v.Grant == nil || !v.grantIsRefunded() {
		return nil
	}

	order := requestField(OpFund, v.Grant.Request, "paid_by_order")
	return grantStateRejection(c.Terms.Name, "was paid for by order "+order+", which has been refunded", "undo that refund first (coffer order refund --undo)")
}

// grantIsRefunded reports whether the order that has paid for v.Grant has a refund. The grant's receipt still knows that
// once the order is archived, but only the order does for a redemption from before store format 6.
func (v *BudgetView) grantIsRefunded() bool {
	if v.Grant.Refunds.Refunded > 0 {
		return true
	}

	a := v.Payment.Attempt(1)
	return a != nil && v.Grant.IsPaidBy(v.Payment.Key) && a.Leg.taken() < a.Leg.Amount
}
