package lots

import (
	"cmp"
	"slices"
	"time"
)

// purchaseGrace is how long the refund of a purchase stays valid in an ended lot, unless its wallet has a refund grace.
const purchaseGrace = 30 * 24 * time.Hour

// maxPath bounds the debts and voids that a unit passes through, which only a damaged row could make endless.
const maxPath = 1024

// Return is rule 3: a refund or release cancels its charge's debt first, and then returns its allocations, the last
// one first. It returns the record for [Charge.Remember], and how much came back expired.
func (t *Tx) Return(wallet string, c *Charge, amount int64) (r Return, expired int64) {
	return t.returnUnits(wallet, c, amount, false)
}

// RefundPurchase is like Return for the refund of an order's benefit.
func (t *Tx) RefundPurchase(wallet string, c *Charge, amount int64) (r Return, expired int64) {
	return t.returnUnits(wallet, c, amount, t.owner(wallet).InMoney)
}

func (t *Tx) returnUnits(wallet string, c *Charge, amount int64, paidForGoods bool) (r Return, expired int64) {
	w := t.owner(wallet)
	r.DebtBefore = w.Debt()
	u := unwinding{Tx: t, wallet: w, order: w.tick(), paidForGoods: paidForGoods}

	amount -= u.release(&c.Allocations, amount)
	if amount > 0 {
		t.damaged("nothing pays for %d of a charge of wallet %s", amount, wallet)
	}

	t.repay(w)
	r.Parts = u.parts
	return r, u.expired
}

// unwinding follows the units of a return to the lots and debts behind them.
type unwinding struct {
	*Tx
	wallet *account
	order  uint64
	// debtsOnly leaves the units that lead to lots where they are.
	debtsOnly bool
	// paidForGoods is set if the units are money that has paid for an order.
	paidForGoods bool
	// undoesVoid is set if the list is a lot's Voided. Its pardons stay, because they have nothing to give back.
	undoesVoid bool

	parts   []Part
	expired int64
}

// release returns up to amount from a list of allocations, those that lead to open debts first.
func (u *unwinding) release(list *[]Allocation, amount int64) (done int64) {
	if u.wallet.Debt() > 0 {
		u.debtsOnly = true
		done = u.unwind(list, nil, 0, amount)
	}

	u.debtsOnly = false
	return done + u.unwind(list, nil, 0, amount-done)
}

// unwind returns up to amount from the allocations in a list that were made from the Order since on, the last one first.
// path leads to the list. It returns how much that was.
func (u *unwinding) unwind(list *[]Allocation, path []Allocation, since uint64, amount int64) (done int64) {
	for i := len(*list) - 1; i >= 0 && done < amount; i-- {
		step := (*list)[i]
		if step.Order < since || len(path) == maxPath {
			break
		}
		if u.undoesVoid && len(path) == 0 && u.isPardon(step) {
			continue
		}

		wanted := min(step.Amount, amount-done)
		step.Amount = 0
		follow := u.followLot
		if step.IsDebt {
			follow = u.followDebt
		}

		part := follow(append(slices.Clip(path), step), wanted)
		(*list)[i].Amount -= part
		done += part
	}

	*list = withoutEmpty(*list)
	return done
}

// followDebt cancels what is open of the debt at the end of a path, and then returns what has repaid it.
func (u *unwinding) followDebt(path []Allocation, amount int64) int64 {
	id := path[len(path)-1].Source
	d := u.debt(id)

	cancelled := min(amount, d.Open)
	u.owe(id, -cancelled)
	u.add(Part{Path: path, Amount: cancelled})

	return cancelled + u.unwind(&d.Paid, path, 0, amount-cancelled)
}

// followLot returns units to the lot at the end of a path. For those that a void has taken back since, the customer
// has paid again or owes, so they follow that debt.
func (u *unwinding) followLot(path []Allocation, amount int64) int64 {
	step := path[len(path)-1]
	l := u.lot(step.Source)

	voided := u.unwind(&l.Voided, path, step.Order, amount)
	l.Allocated -= voided
	l.Removed += voided
	if u.debtsOnly || voided == amount {
		return voided
	}

	u.giveBack(l, path, amount-voided)
	return amount
}

// graceFor returns how long the units that return to an ended lot stay valid.
func (u *unwinding) graceFor(l *Lot) time.Duration {
	switch {
	case l.Void:
		return 0
	case u.paidForGoods && !l.OfPlan:
		// A card has paid 50 and expired, so its owner would have neither the goods nor the 50. A plan has its rollover instead.
		return cmp.Or(u.wallet.Grace, purchaseGrace)
	case l.Graced: // or else holding and releasing a unit would keep it valid for ever
		return 0
	default:
		return u.wallet.Grace
	}
}

// giveBack is rule 4: what returns to an ended lot expires, unless it rolls over or gets a grace period.
func (u *unwinding) giveBack(l *Lot, path []Allocation, amount int64) {
	period := path[len(path)-1].Period
	late := amount - u.surviving(l, period, amount)

	grace, graced := u.graceFor(l), int64(0)
	if grace > 0 {
		graced = late
	}

	// What rolls over returns first, so that a late settlement for less leaves what a timely one would.
	u.expired += u.putBack(l, period, amount-graced)
	u.add(Part{Path: path, Amount: amount - graced})
	if graced == 0 {
		return
	}

	child := u.addChild(u.wallet, l, graced)
	child.Graced, child.Expires = true, u.now.Add(grace)
	l.Allocated -= graced
	u.credit(child, graced)
	u.add(Part{Path: path, Amount: graced, Grace: child.ID})
}

func (u *unwinding) add(p Part) {
	if p.Amount > 0 {
		p.Order = u.order
		u.parts = append(u.parts, p)
	}
}

// putBack returns allocated units to the lot that they left in a period, and returns how many of them expire.
func (t *Tx) putBack(l *Lot, period uint32, amount int64) (expired int64) {
	valid := t.surviving(l, period, amount)
	expired = amount - valid
	rollIn(t.boundaries(l, period), amount)
	l.Allocated -= amount

	t.credit(l, expired)
	t.writeOff(l, expired)

	if valid > 0 && l.OfPlan {
		l.join(t.currentOf(l))
	}
	t.credit(l, valid)
	return expired
}
