package revision

import (
	"cmp"
	"slices"
)

// Payments lists the bindings of an order, in the order in which they were first recorded, or succeeded. The list knows
// which revision each payment is for, but neither what that revision states nor what refunds have given back.
type Payments []Payment

func (ps Payments) get(id string) *Payment {
	return ps.find(func(p *Payment) bool { return p.ID == id })
}

// find returns the oldest payment that satisfies match, or nil.
func (ps Payments) find(match func(*Payment) bool) *Payment { return first(ps, match) }

// has reports whether a payment that satisfies match is bound to the given revision.
func (ps Payments) has(number uint64, match func(*Payment) bool) bool {
	return ps.find(func(p *Payment) bool { return p.Bound && p.Revision == number && match(p) }) != nil
}

func anyPayment(*Payment) bool { return true }

// add appends a binding. If the list is full, it forgets the oldest payment that no longer matters, or else the oldest.
func (ps *Payments) add(p Payment) *Payment {
	if len(*ps) >= MaxPayments {
		paid, _ := ps.LastPurchase()
		obsolete := func(old Payment) bool { return old.Settled && (!old.Bought || old.Revision < paid) }
		i := max(0, slices.IndexFunc(*ps, obsolete))
		*ps = slices.Delete(*ps, i, i+1)
	}

	*ps = append(*ps, p)
	return &(*ps)[len(*ps)-1]
}

// ensure returns the binding of a payment. If there is none, it adds one that waits for the given revision.
func (ps *Payments) ensure(id string, number uint64) *Payment {
	anonymous := id == ""
	if anonymous {
		id = AnonymousID(number)
	}
	if p := ps.get(id); p != nil {
		return p
	}
	return ps.add(Payment{ID: id, Revision: number, Bound: true, Anonymous: anonymous})
}

// moveToEnd makes p the last payment, so that successes are settled in the order in which they arrived.
func (ps *Payments) moveToEnd(p *Payment) *Payment {
	moved := *p
	*ps = slices.DeleteFunc(*ps, func(other Payment) bool { return other.ID == moved.ID })
	return ps.add(moved)
}

// Successes returns the payments for which the customer was charged, each once.
func (ps Payments) Successes() []*Payment { return filter(ps, ps.isOwnSuccess) }

// isOwnSuccess reports whether p is a success of its own. One without an ID may be another word on an earlier payment.
func (ps Payments) isOwnSuccess(p *Payment) bool {
	if p.Outcome != Succeeded || p.Claimed {
		return false
	}
	if !p.Anonymous {
		return true
	}

	oldest := ps.find(func(other *Payment) bool {
		return other.Outcome == Succeeded && !other.Claimed && other.Revision == p.Revision
	})
	return oldest == p
}

func (ps Payments) hasSucceeded(payment string) bool {
	p := ps.get(payment)
	return p != nil && p.Outcome == Succeeded
}

// isSettledSuccess reports whether the order has dealt with the success of a payment.
func (ps Payments) isSettledSuccess(payment string) bool {
	p := ps.get(payment)
	return p != nil && p.Outcome == Succeeded && p.Settled
}

// pinned reports whether a payment keeps the holds of r.
func (ps Payments) pinned(r *Revision) bool {
	if r.End == Released || r.End == Void {
		return false
	}
	paid, _ := ps.LastPurchase()
	return r.Number >= paid && ps.has(r.Number, (*Payment).pins)
}

// AlsoRepaidBy returns the payments that r has given back besides the one that it names.
func (ps Payments) AlsoRepaidBy(r *Refund) (ids []string) {
	if r.Request.Payment == "" || r.Undone {
		return nil
	}

	for _, repaid := range r.Repaid {
		if p := ps.get(repaid.ID); p != nil && !p.Anonymous && p.ID != r.Request.Payment {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// A purchase is a paid revision. The first one buys the order, and each later one buys what it adds.

// purchases returns the numbers of the paid revisions, in ascending order.
func (ps Payments) purchases() (numbers []uint64) {
	for p := range each(ps) {
		if p.Bought {
			numbers = append(numbers, p.Revision)
		}
	}

	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// bought reports whether any payment has bought a revision.
func (ps Payments) bought(number uint64) bool {
	return ps.has(number, func(p *Payment) bool { return p.Bought })
}

// LastPurchase returns the number of the latest revision that was bought, even if its payment has gone back since. It
// returns false if there is none.
func (ps Payments) LastPurchase() (number uint64, ok bool) {
	for p := range each(ps) {
		if p.Bought {
			number, ok = max(number, p.Revision), true
		}
	}
	return number, ok
}

// Unpaid reports whether no payment has bought the given revision or a later one.
func (ps Payments) Unpaid(number uint64) bool {
	paid, ok := ps.LastPurchase()
	return !ok || number > paid
}

// ofPurchase returns the payments that have paid for a purchase, oldest first. Each appears once, by name if it has one.
func (ps Payments) ofPurchase(purchase uint64) (payments []*Payment) {
	for p := range each(ps) {
		if !p.Pays() || p.purchase() != purchase {
			continue
		}

		switch {
		case p.PaidBy != "":
			payments = append(payments, cmp.Or(ps.get(p.PaidBy), p))
		case !p.Anonymous && !p.Claimed, p.unclaimed():
			payments = append(payments, p)
		}
	}
	return payments
}

// purchaseOf returns the purchase of which a revision is a version, or the revision itself.
func (ps Payments) purchaseOf(number uint64) uint64 {
	second := ps.find(func(p *Payment) bool { return p.Fault == SecondPayment && p.Revision == number })
	if second == nil || ps.bought(number) {
		return number
	}
	return second.Original
}

// PurchasesOf returns the purchases that a payment has paid for.
func (ps Payments) PurchasesOf(payment string) []uint64 {
	p := ps.get(payment)
	return slices.DeleteFunc(ps.purchases(), func(number uint64) bool { return !slices.Contains(ps.ofPurchase(number), p) })
}
