package revision

import "github.com/coffer-ledger/coffer/ledger"

// Work is the next thing to do for an order. At most one field is set.
type Work struct {
	// Lower lists the holds to lower or end.
	Lower []Target
	// Spend is a success whose revision is to be spent. Call [History.RecordSpent] afterwards.
	Spend *Payment
}

// Next decides what the messages recorded so far mean, and returns the next work. Holds are lowered before a revision is
// spent, because the revision may need the funds or the limits that a void one frees.
func (h *History) Next(benefits Benefits) Work {
	h.ClaimCommits()
	h.NameRepairs()
	h.withdrawForRegistered()

	buyer := h.nextBuyer(benefits)

	if buyer == nil && h.Format6 {
		h.countRegistered(benefits)
		h.retryUndos(benefits)
		h.retakeShares(benefits)
	}
	if buyer == nil && h.HasLines() {
		h.Lines(benefits).refundWithheldShares()
	}

	if h.Started() {
		if lower := h.unneeded(benefits); len(lower) > 0 {
			return Work{Lower: lower}
		}
	}

	if buyer == nil {
		h.Cause = Cause{}
	}
	return Work{Spend: buyer}
}

// nextBuyer judges the payments in their order until one has a revision to spend, and returns that one, or nil. The
// later ones are judged by what it has spent.
func (h *History) nextBuyer(benefits Benefits) *Payment {
	if p := h.findPayment((*Payment).awaitsSpending); p != nil {
		return p
	}

	for i := range h.Payments {
		p := &h.Payments[i]
		if p.Settled || !h.arrived(p) {
			continue
		}

		// A refunded part of a split payment does not wait for the other parts.
		mayBuy := !p.Refunded || h.BuysAlthoughRefunded(p.ID) && h.partsPaid(p)

		switch {
		case p.Outcome == Failed, !mayBuy:
			h.fail(p)
		case p.Outcome == Succeeded:
			h.succeed(p, benefits)
		}
		if p.awaitsSpending() {
			return p
		}
	}
	return nil
}

func (p *Payment) awaitsSpending() bool { return p.Bought && !p.Settled }

// BuysAlthoughRefunded reports whether a payment buys its revision even if all its money is back before its success is
// known. h may be nil.
//
// The customer has paid 40 beside a gift card's 50, has the goods, and disputes the 40. The 50 are spent whichever message
// comes first, and the order's account shows what is missing. A cart that was cancelled has no goods to pay for.
func (h *History) BuysAlthoughRefunded(payment string) bool {
	p := h.Payment(payment)
	if p == nil || !h.Format7 {
		return false
	}

	r := h.Find(p.Revision)
	return r.hasTotal() && r.End == Live
}

// fail ends the revision of a failed payment, unless another payment may still buy it.
func (h *History) fail(p *Payment) {
	p.Settled = true

	r := h.Find(p.Revision)
	onOffer := r != nil && r.End == Live && h.Unpaid(r.Number)
	if onOffer && !h.hasPayment(r.Number, (*Payment).undecided) {
		r.End = PaymentFailed
	}
}

// succeed decides what a success buys. It leaves a part of a split payment undecided until all parts have succeeded.
func (h *History) succeed(p *Payment, benefits Benefits) {
	r := h.Find(p.Revision)
	commit := h.unclaimedOf(p.Revision)
	purchase, paidAlready := h.paidAlready(p.Revision, benefits)
	fault := h.faultOf(p, benefits)

	// The person who repairs has picked one of two equal carts, and the customer has paid for the other.
	provisional := h.findPayment((*Payment).awaitsClaim)
	buysNothing := paidAlready || fault == EarlierRevision || fault == VoidRevision

	switch {
	case commit != nil && !r.open(benefits):
		h.claim(p, commit)
	case h.otherPartBought(p):
		p.Bought, p.Settled = true, true
	case provisional != nil && buysNothing:
		p.Revision = provisional.Revision
		h.claim(p, provisional)
	case paidAlready && !p.Anonymous:
		p.markSecond(purchase)
	case fault != NoFault:
		p.Fault, p.Settled = fault, true
	case h.partsPaid(p):
		h.buy(p, r, benefits)
	}
}

// faultOf returns the reason why a success cannot buy its revision, if there is one.
func (h *History) faultOf(p *Payment, benefits Benefits) Fault {
	r := h.Find(p.Revision)
	paid, _ := h.Paid()
	nothingToBuy := !r.open(benefits)

	switch {
	case p.Anonymous && h.bought(p.Revision) && nothingToBuy: // it may be the same payment, so it gets no Problem
		return PaidTwice
	case p.Revision < paid:
		return EarlierRevision
	case r == nil:
		return UnknownRevision
	case r.End == Void:
		return VoidRevision
	case h.paidByOther(p) && nothingToBuy:
		return PaidTwice
	default:
		return NoFault
	}
}

// buy records that p pays for r.
func (h *History) buy(p *Payment, r *Revision, benefits Benefits) {
	// A commit that only spends more for a paid revision, as a manual repair does, is no word that money has arrived.
	if p.Outcome != Succeeded && r.hasTotal() && h.bought(r.Number) {
		p.Amount.Stated = true
	}

	if p.Anonymous && h.HasLines() {
		h.capUnstated(p, r, benefits)
	}

	p.Outcome, p.Bought = Succeeded, true
	r.End = Live

	if p.Fault == SecondPayment { // a commit has made it the buyer after all
		p.Fault, p.Original = PaidTwice, 0
	}
	if h.Format5 && h.Accepted > r.Number {
		p.LastHeld = h.Accepted
	}

	h.voidLesser(r, benefits)
}

// voidLesser voids each later revision that lowers or removes anything of the paid one, which only a refund can do. A
// later one that only adds remains as an unpaid edit.
func (h *History) voidLesser(paid *Revision, benefits Benefits) {
	for i := range h.Revisions {
		if later := &h.Revisions[i]; later.Number > paid.Number && !later.includes(paid, benefits) {
			later.End = Void
		}
	}
}

// RecordSpent records that a revision was spent for a payment, as far as that was possible. id is empty for a commit without a
// payment ID. refusal is the reason for anything that is missing.
func (h *History) RecordSpent(id string, number uint64, refusal ledger.Code, benefits Benefits) {
	p, r := h.buyerOf(id, number), h.Find(number)
	if !p.Bought {
		p.Revision = number
		h.buy(p, r, benefits)
	}
	p.Settled, p.Refusal, p.Reclaims = true, refusal, false

	for i := range r.Costs {
		cost := &r.Costs[i]
		if a := benefits.Attempt(cost); a != nil && IsPaid(a) && cost.State != Spent {
			cost.Refunded = cost.StillRefunded(a)
			h.follow(*cost, a.Number, benefits)
		}

		_, unspent := benefits.Lacks(cost)
		cost.State, cost.Quote, cost.Gross = Spent, nil, false
		cost.Returned = nil
		if unspent {
			cost.State = Short
		}
	}
}

// buyerOf returns the binding that records a payment's purchase of a revision. The purchase of an edit gets one of its
// own, so that the payment stays bound to its first revision and no repeated message about it spends anything.
func (h *History) buyerOf(id string, number uint64) *Payment {
	p := h.ensure(id, number)
	if !p.Bought || p.Revision >= number || !h.Format5 {
		return p
	}

	edit := h.ensure("", number)
	edit.Payer, edit.Claimed = id, true
	return edit
}

// follow points the unspent costs of all revisions to the attempt that has paid for the same benefit, so that they
// still count its commits after it is refunded.
func (h *History) follow(paid Cost, attempt uint32, benefits Benefits) {
	for i := range h.Revisions {
		cost := h.Revisions[i].Cost(paid.Benefit)
		if cost != nil && benefits.sameSource(cost, &paid) && !IsPaid(benefits.Get(cost.Benefit).Attempt(cost.Attempt)) {
			cost.Attempt = attempt
		}
	}
}
