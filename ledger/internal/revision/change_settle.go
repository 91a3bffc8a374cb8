package revision

import "github.com/coffer-ledger/coffer/ledger"

// Settlement brings an order's history in line with its messages and its benefits. It decides one payment or refund after
// the other, each by the standing that the last has left.
type Settlement struct {
	*History
	benefits Benefits
}

// Settle returns the settlement of an order. rows may include foreign ones.
func Settle(h *History, rows Benefits) Settlement {
	if h.IsOrder() {
		rows = rows.WithoutForeign()
	}
	return Settlement{h, rows}
}

func (st Settlement) standing() Standing { return st.Standing(st.benefits) }

// Work is the next thing to do for an order. At most one field is set.
type Work struct {
	// Lower lists the holds to lower or end.
	Lower []Target
	// Spend is a success whose revision is to be spent. Call [Settlement.RecordSpent] afterwards.
	Spend *Payment
}

// Next decides what the messages recorded so far mean, and returns the next work. Holds are lowered before a revision is
// spent, because the revision may need the funds or the limits that a void one frees.
func (st Settlement) Next() Work {
	st.MatchRows()
	st.withdrawForRegistered()

	buyer := st.nextBuyer()
	if buyer == nil {
		st.countRegistered()
		st.retryUndos()
		st.reviseShares()
	}

	if st.Started() {
		if lower := st.unneeded(); len(lower) > 0 {
			return Work{Lower: lower}
		}
	}

	if buyer == nil {
		st.Cause = Cause{}
	}
	return Work{Spend: buyer}
}

// nextBuyer judges the payments in their order until one has a revision to spend, and returns that one, or nil. The
// later ones are judged by what it has spent.
func (st Settlement) nextBuyer() *Payment {
	if p := st.Payments.find((*Payment).awaitsSpending); p != nil {
		return p
	}

	for p := range each(st.Payments) {
		if p.Settled || !st.arrived(p) {
			continue
		}

		// A refunded part of a split payment does not wait for the other parts.
		mayBuy := !p.Refunded || st.Funding().BuysAlthoughRefunded(p.ID) && st.Payments.partsPaid(p)

		switch {
		case p.Outcome == Failed, !mayBuy:
			st.fail(p)
		case p.Outcome == Succeeded:
			st.succeed(p)
		}
		if p.awaitsSpending() {
			return p
		}
	}
	return nil
}

// fail ends the revision of a failed payment, unless another payment may still buy it.
func (st Settlement) fail(p *Payment) {
	p.Settled = true

	r := st.Revisions.Find(p.Revision)
	onOffer := r != nil && r.End == Live && st.Payments.Unpaid(r.Number)
	if onOffer && !st.Payments.has(r.Number, (*Payment).undecided) {
		r.End = PaymentFailed
	}
}

// succeed decides what a success buys. It leaves a part of a split payment undecided until all parts have succeeded.
func (st Settlement) succeed(p *Payment) {
	s := st.standing()
	r := st.Revisions.Find(p.Revision)
	commit := st.Payments.unclaimedOf(p.Revision)
	purchase, paidAlready := s.paidAlready(p.Revision)
	fault := s.faultOf(p)

	// The person who repairs has picked one of two equal carts, and the customer has paid for the other.
	provisional := st.Payments.find((*Payment).awaitsClaim)
	buysNothing := paidAlready || fault == EarlierRevision || fault == VoidRevision

	switch {
	case commit != nil && !r.open(st.benefits):
		st.claim(p, commit)
	case st.Payments.otherPartBought(p):
		p.Bought, p.Settled = true, true
	case provisional != nil && st.mayClaim(p.Amount.Minor, provisional) && buysNothing:
		p.Revision = provisional.Revision
		st.claim(p, provisional)
	case paidAlready && !p.Anonymous:
		p.markSecond(purchase)
	case fault != NoFault:
		p.Fault, p.Settled = fault, true
	case st.Payments.partsPaid(p):
		st.buy(p, r)
	}
}

// faultOf returns the reason why a success cannot buy its revision, if there is one.
func (s Standing) faultOf(p *Payment) Fault {
	r := s.history.Revisions.Find(p.Revision)
	paid, _ := s.history.Payments.LastPurchase()
	nothingToBuy := !r.open(s.Benefits)

	switch {
	case p.Anonymous && s.history.Payments.bought(p.Revision) && nothingToBuy: // it may be the same payment, so it gets no Problem
		return PaidTwice
	case p.Revision < paid:
		return EarlierRevision
	case r == nil:
		return UnknownRevision
	case r.End == Void:
		return VoidRevision
	case s.paidByOther(p) && nothingToBuy:
		return PaidTwice
	default:
		return NoFault
	}
}

// buy records that p pays for r.
func (st Settlement) buy(p *Payment, r *Revision) {
	// A commit that only spends more for a paid revision, as a manual repair does, is no word that money has arrived.
	if p.Outcome != Succeeded && r.hasTotal() && st.Payments.bought(r.Number) {
		p.Amount.Stated = true
	}

	if p.Anonymous && st.HasLines() {
		st.capUnstated(p, r)
	}

	p.Outcome, p.Bought = Succeeded, true
	r.End = Live

	if p.Fault == SecondPayment { // a commit has made it the buyer after all
		p.Fault, p.Original = PaidTwice, 0
	}
	if st.Accepted > r.Number {
		p.LastHeld = st.Accepted
	}

	st.Revisions.voidLesser(r, st.benefits)
	st.releaseLaterCarts(r)
}

// RecordSpent records that a revision was spent for a payment, as far as that was possible. id is empty for a commit without a
// payment ID. refusal is the reason for anything that is missing.
func (st Settlement) RecordSpent(id string, number uint64, refusal ledger.Code) {
	p, r := st.buyerOf(id, number), st.Revisions.Find(number)
	if !p.Bought {
		p.Revision = number
		st.buy(p, r)
	}
	p.Settled, p.Refusal, p.Reclaims = true, refusal, false

	for cost := range r.EachCost() {
		if a := st.benefits.Attempt(cost); a != nil && IsPaid(a) && cost.State != Spent {
			cost.Refunded = cost.StillRefunded(a)
			st.Revisions.follow(*cost, a.Number, st.benefits)
		}

		_, unspent := st.benefits.Lacks(cost)
		cost.State, cost.Quote = Spent, nil
		if unspent {
			cost.State = Short
		}
	}
}

// buyerOf returns the binding that records a payment's purchase of a revision. The purchase of an edit gets one of its
// own, so that the payment stays bound to its first revision and no repeated message about it spends anything.
func (st Settlement) buyerOf(id string, number uint64) *Payment {
	p := st.Payments.ensure(id, number)
	if !p.Bought || p.Revision >= number {
		return p
	}

	edit := st.Payments.ensure("", number)
	edit.PaidBy, edit.Claimed = id, true
	return edit
}

// capUnstated keeps a commit without a payment and an amount from counting for more than is still due. An edit had 10 due,
// until the return of b covered them. If the commit counted as 10, the order would owe 16 instead of 6.
func (st Settlement) capUnstated(p *Payment, r *Revision) {
	if p.Amount.Stated || !r.hasTotal() {
		return
	}

	p.Amount.Stated = true // as 0, so that it does not lower what is due
	due, _ := st.standing().due(r)
	p.Amount.Minor = min(due, r.Price.Due)
}
