package ledger

import "fmt"

// retake holds again what a commit of the whole order lacks: the hold has ended, or a later revision has lowered it. It
// obeys the same rules as a late commit, but spends nothing, so the commit can still be rolled back.
func retake(v *View, c *Command, a *Attempt) Decision {
	if a.State == StateReserved && a.Leg.Held+a.Leg.Committed >= c.Amount {
		return unchanged(c, a)
	}
	if h := v.Row.holder(a.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}

	// HoldCart has shown 90 for goods of 100, and the customer has paid that. Rejecting the 10 would only leave the order short.
	policy := v.latePolicy(a)
	promised := c.Step.FromCart && policy != LateCase
	if policy != LateReclaim && !c.Step.Reclaim && !promised {
		return refuseRetake(v, c, a)
	}
	if v.needsCode(a) {
		return Decision{Need: NeedCode}
	}
	// The customer got the benefit while the code was valid, so only a revocation stops it. An attempt that has returned
	// its use is stopped by the code's counter.
	if r := v.codeRefusal(); r != nil && r.CodeReason == CodeRevoked && a.State.HoldsMoney() {
		return reject(r)
	}
	if v.Budget.Revoked && a.CodeID() == "" {
		return reject(v.Budget.refuseRevoked())
	}
	if r := v.frozenWallet(); r != nil {
		return reject(r)
	}
	next := adjusted(v, c, a, c.Amount)
	added := next.Leg.Held - a.Leg.Held
	v = v.takingBack(c, a, added)
	if d := checkFunds(v, added, false); d != nil {
		return *d
	}
	return acceptAdjustment(v, c, a, &next)
}

// refuseRetake rejects a retake under a policy that does not reclaim. A reported success has its own case.
func refuseRetake(v *View, c *Command, a *Attempt) Decision {
	opensCase := v.Budget.Policy.LateCommit == LateCase && !c.Step.Reported && a.State != StateReleased
	if !opensCase {
		return reject(refuseLate(a))
	}

	// The step states a total, of which commits of this benefit alone may have asked for a part.
	lacking := c.Amount - a.Leg.Held - a.Leg.Committed
	if a.CaseOpened {
		lacking -= a.OwedCommits()
	}
	return refuseWithCase(v, a, RejectedCommit{ID: fmt.Sprint("revision ", c.Step.Revision), Amount: lacking, Final: true})
}

// needsCode reports whether the state of the attempt's coupon code is still to be loaded.
func (v *View) needsCode(a *Attempt) bool { return v.Code == nil && a.CodeID() != "" }

// codeRefusal returns the rejection for adding to an attempt whose code is revoked or has ended, or nil.
func (v *View) codeRefusal() *Rejection {
	if v.Code == nil || v.Code.Refusal == nil {
		return nil
	}
	return new(*v.Code.Refusal)
}

// frozenWallet returns the rejection for taking more from a frozen wallet, or nil.
func (v *View) frozenWallet() *Rejection {
	if v.Budget.Kind != KindWallet || v.Budget.State != BudgetFrozen {
		return nil
	}
	return v.Budget.checkOpen(v.Now)
}

// checkMore returns a decision unless an order's benefit may cost more than was held for it. It may not once its code is
// revoked or has ended, or its wallet is frozen.
func checkMore(v *View, a *Attempt) *Decision {
	if v.Row.Key.IsCharge() {
		return nil
	}
	if v.needsCode(a) {
		return &Decision{Need: NeedCode}
	}
	if r := v.codeRefusal(); r != nil {
		return &Decision{Rejection: r}
	}
	if r := v.frozenWallet(); r != nil {
		return &Decision{Rejection: r}
	}
	return nil
}
