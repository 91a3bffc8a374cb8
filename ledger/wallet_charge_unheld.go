package ledger

import (
	"cmp"
	"slices"
)

// A total that names its wallet and currency needs no hold. If its ID has none, it opens a delivered charge.

// UnknownAttribute is the value of an attribute that a limit needs, and that such a total lacks.
const UnknownAttribute = "unknown"

// retargetTotal is [Reservation.Retarget] for a total. If its attempt was refused or cancelled, the total belongs to the next
// attempt. If that does not exist either, the result is a Charge that keeps the stage.
func (r *Reservation) retargetTotal(c *Command) *Command {
	target := *c
	for r.Attempt(target.Attempt).neverHeld() && target.Attempt < MaxAttempts {
		target.Attempt++
	}

	a := r.Attempt(target.Attempt)
	isNew := a == nil || a.State == StateNone && a.receipt(OpSettle, "") == nil
	switch {
	case !isNew:
	case !c.mayOpen() || c.Stage == StageRunning:
		return c
	default:
		target.Op, target.Delivered = OpCharge, true
	}
	return &target
}

func (c *Command) mayOpen() bool { return !c.Budget.IsZero() && c.Currency != "" }

// neverHeld reports whether the attempt, which may be nil, has ended without a hold or a charge.
func (a *Attempt) neverHeld() bool {
	if a == nil {
		return false
	}

	isRefused := a.State == StateRejected && a.UnpaidCharge() == nil
	return isRefused || a.State == StateCancelled || a.State == StateVoid
}

// openWithTotal decides the Charge that a total has become. It bills what fits.
func openWithTotal(v *View, c *Command, a *Attempt) Decision {
	if r := checkRowAdmits(v.Row, c, a); r != nil {
		return reject(r)
	}
	if r := checkFitsBudget(v, c); r != nil {
		return reject(r)
	}
	if v.Budget.State == BudgetClosed || v.Budget.Revoked {
		return reject(v.checkOpen())
	}
	if len(v.Budget.Limits) > 0 && v.Limits == nil {
		return Decision{Need: NeedLimits}
	}

	t := newTotal(c.Stage, c.Amount, c.usageToRecord(&Attempt{Attributes: c.Attributes}))
	step := stepOf(c, a, OpCharge, min(t.Amount, v.roomWithDebt()), t)

	d := bill(v, step, newAttempt(v, step, a))
	if !d.accepted() {
		return d
	}
	return withTotal(d, t, t.Amount-step.Amount)
}

// Complete returns the attributes with [UnknownAttribute] for each one that a limit needs and that they lack, as far as
// there is room.
func (active ActiveLimits) Complete(attributes []Attribute) []Attribute {
	for _, v := range active {
		for !v.Limit.SkipMissing && len(attributes) < MaxAttributes {
			_, missing := v.Limit.subjectMask(attributes)
			if missing == "" {
				break
			}

			attributes = append(slices.Clone(attributes), Attribute{Name: missing, Value: UnknownAttribute})
			slices.SortFunc(attributes, func(x, y Attribute) int { return cmp.Compare(x.Name, y.Name) })
		}
	}
	return attributes
}

// AsPlainSettlement returns the total c as a store of an older format can take it, or nil. Such a store settles a live hold
// as if the total had no stage, and answers the repeats of that settlement.
func (c *Command) AsPlainSettlement(row *Reservation) *Command {
	a := row.Attempt(c.Attempt)
	if a == nil || c.Stage == StageRunning || a.hasParts() {
		return nil
	}

	settled := a.receipt(OpSettle, "")
	isRepeat := settled != nil && settled.RequestedAmount() == c.Amount
	if a.State != StateReserved && !isRepeat {
		return nil
	}
	return c.withStage(0)
}
