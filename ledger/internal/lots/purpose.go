package lots

import "slices"

// Purpose says what a lot's allocated credits are for, once its wallet has [Books]. The counts start at 0 then, so the end
// of an earlier hold or the refund of an earlier order makes them negative. Only their changes are booked.
type Purpose struct {
	// Held credits are in open holds, and Orders pay for orders. HeldOrders are in both.
	Held, Orders, HeldOrders int64
}

// Usage is a charge before or after a command.
type Usage struct {
	Allocations []Allocation
	// BeforeLots divides what the charge has taken without allocations. If it is empty, all of that counts as bought.
	BeforeLots Portions
	// Taken is what the charge holds and has spent.
	Taken, Held int64
	IsOrder     bool
}

// Reclassify updates the purposes of the lots that a command on a charge has changed.
func (t *Tx) Reclassify(wallet string, before, after Usage) {
	w := t.owner(wallet)
	if w.Books.Currency != "" {
		t.classify(w, before, -1)
		t.classify(w, after, 1)
	}
}

func (t *Tx) classify(w *account, u Usage, sign int64) {
	if u.Held == 0 && !u.IsOrder {
		return
	}

	// The credits that were taken first are spent first.
	takeHeld := func(amount int64) int64 {
		held := min(u.Held, amount)
		u.Held -= held
		return held
	}

	for _, a := range slices.Backward(u.Allocations) {
		t.classifyAllocation(w, a, takeHeld(a.Amount), u.IsOrder, sign)
	}

	for _, p := range slices.Backward(u.BeforeLots.First(max(0, u.Taken-Sum(u.Allocations)))) {
		held := takeHeld(p.Amount)
		switch {
		case p.Amount == 0:
		case p.Origin == Bought:
			t.classifyAllocation(w, Allocation{Source: t.Pool(w.name).ID, Amount: p.Amount}, held, u.IsOrder, sign)
		case p.Origin == OrderDebt:
			w.Books.OrderDebt += sign * p.Amount
		case p.Origin == Free && u.IsOrder && w.InMoney: // 4.00 of free credits that pay for an order are a discount
			w.Books.Totals[Discount] += sign * (p.Amount - held)
		}
	}
}

func (t *Tx) classifyAllocation(w *account, a Allocation, held int64, isOrder bool, sign int64) {
	switch {
	case a.IsDebt && isOrder:
		w.Books.OrderDebt += sign * a.Amount
	case a.IsDebt:
	case isOrder:
		l := t.lot(a.Source)
		l.Held += sign * held
		l.HeldOrders += sign * held
		l.Orders += sign * a.Amount
	case held > 0:
		t.lot(a.Source).Held += sign * held
	}
}

// payer is a lot, or the debt of a wallet.
type payer struct {
	// paying is what it pays for now, and orders the part of that for orders.
	paying int64
	orders *int64
	// chargesBefore is what it paid for charges when the transaction began.
	chargesBefore int64
}

func (p payer) charges() int64 { return p.paying - *p.orders }

// passOrders lets the purpose of a cost follow it from one payer to the next. A card has paid 60 of an order, and is voided.
// The debt of 60 is then for an order, and so are the credits that repay it: the shop has already booked that sale.
//
// A wallet's debts count as one here, of which charges are repaid before orders.
func passOrders(payers []payer) {
	for _, from := range payers {
		for _, to := range payers {
			if from.charges() >= 0 && *from.orders >= 0 {
				break
			}

			gain := to.charges() - to.chargesBefore
			passed := max(0, min(-from.charges(), gain))
			recalled := max(0, min(-*from.orders, -gain, *to.orders))

			*from.orders += recalled - passed
			*to.orders += passed - recalled
		}
	}
}

// standing is all that a lot's value depends on.
type standing struct {
	Purpose
	own, unspent, paying, expired, forfeited int64
}

func (l *Lot) standing() standing {
	return standing{l.Purpose, l.Amount - l.Moved, l.Unspent, l.Allocated - Sum(l.Voided), l.Expired, l.forfeits()}
}

// parts divides the credits among their places.
func (s standing) parts() Parts {
	if holdIsVoided := s.Held > max(0, s.paying); holdIsVoided {
		s.Held, s.HeldOrders = max(0, s.paying), s.Orders
	}

	p := Parts{deferred: s.unspent + s.Held, redeemed: s.Orders - s.HeldOrders, writtenOff: s.expired + s.forfeited}
	p[earned] = s.paying - s.Held - p[redeemed]
	p[takenBack] = s.own - p.sum()
	return p
}

// pricedParts is like parts, but no place has fewer credits than none.
func (s standing) pricedParts() Parts {
	s.paying, s.Held = max(0, s.paying), max(0, s.Held)
	p := s.parts()

	spent := p[earned] + p[redeemed]
	p[redeemed] = max(0, min(p[redeemed], spent))
	p[earned] = spent - p[redeemed]
	return p
}
