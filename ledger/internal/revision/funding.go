package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Funding is the half of an order's [Standing] that follows from its history alone: what each payment is worth, and which
// revision those payments pay for. Its methods change nothing, and it is valid until the history changes.
type Funding struct {
	history *History
	// Uncommitted lists the payments that only statements have.
	Uncommitted account.Money
	// InForce is the revision that the customer is to get. That is the latest purchase, until its payment goes back. It is
	// nil if nothing is paid any more.
	InForce *Revision
	// Paid is the revision that the verdict is about: the one in force, or else the latest purchase. It is nil if none was
	// ever bought.
	Paid *Revision
}

// Funding computes the order's funding. h may be nil.
func (h *History) Funding() Funding {
	if h == nil {
		return Funding{history: &History{}}
	}

	f := Funding{history: h, Uncommitted: h.uncommitted(), InForce: h.lastBought()}
	if len(h.Refunds) > 0 {
		f.InForce = cmp.Or(f.fallbacks()...)
	}

	f.Paid = cmp.Or(f.InForce, h.lastBought())
	return f
}

// Accounted returns the revision that the order's account is about.
func (f Funding) Accounted() *Revision { return cmp.Or(f.Paid, f.history.Current()) }

// HasAccount reports whether the paid revision, or else the current one, states a total.
func (f Funding) HasAccount() bool { return f.Accounted().hasTotal() }

// HasTotal reports whether the paid revision states a total.
func (f Funding) HasTotal() bool { return f.Paid.hasTotal() }

// Offers returns the revisions that a payment could still buy. On a paid order, they are its unpaid edits.
func (f Funding) Offers() []*Revision {
	return filter(f.history.Revisions, func(r *Revision) bool { return r.End != Void && f.history.Payments.Unpaid(r.Number) })
}

// Shown returns the current revision or, if a reversal has ended it, the one that applies again.
func (f Funding) Shown() *Revision {
	r := f.history.Current()
	if r != nil && f.history.Refunds.HasReversal() && f.ended(r.Number) {
		return f.Paid
	}
	return r
}

// fallbacks returns the revisions that can be in force, in order of precedence: each purchase from the latest down,
// followed by the other versions of it that duplicates were made for.
func (f Funding) fallbacks() (revisions []*Revision) {
	for _, purchase := range slices.Backward(f.history.Payments.purchases()) {
		numbers := []uint64{purchase}
		for _, p := range f.history.Payments.ofPurchase(purchase) {
			if p.Fault == SecondPayment && f.MoneyOf(p).HasFunds() {
				numbers = append(numbers, p.Revision)
			}
		}

		for _, number := range numbers {
			if r := f.history.Revisions.Find(number); r != nil && !f.ended(number) && !slices.Contains(revisions, r) {
				revisions = append(revisions, r)
			}
		}
	}
	return revisions
}

// ended reports whether a revision has gone back with a payment, and no other has been made for it since.
func (f Funding) ended(number uint64) bool {
	ends := func(r *Refund) bool {
		if r.Reversal != nil {
			return r.ends(number) && f.keepsPaymentAway(r)
		}

		chargeback := r.inEffect() && r.Request.KeepWallets && !r.Spare && len(r.Kept) == 0
		return chargeback && slices.ContainsFunc(f.history.Payments.ofPurchase(number), r.givesBack)
	}
	return f.history.Refunds.has(ends) && !f.isFunded(number)
}

// isFunded reports whether a payment that was made for the given revision stands.
func (f Funding) isFunded(number uint64) bool {
	purchase := f.history.Payments.purchaseOf(number)
	return slices.ContainsFunc(f.history.Payments.ofPurchase(purchase), func(p *Payment) bool {
		madeForIt := p.Revision == number || p.Bought && number == purchase
		return madeForIt && f.MoneyOf(p).HasFunds()
	})
}

// hasCapturedPayment is like isFunded for any version of a purchase, and for a payment of any amount.
func (f Funding) hasCapturedPayment(purchase uint64) bool {
	return slices.ContainsFunc(f.history.Payments.ofPurchase(purchase), f.isCaptured)
}

// keepsPaymentAway reports whether the payment that r has completed the reversal of is still gone.
func (f Funding) keepsPaymentAway(r *Refund) bool {
	p := f.history.Payment(r.Request.Payment)
	return r.Reversal != nil && r.Reversal.Completes && (p == nil || f.isReversed(p))
}

// Buyers returns the IDs of the payments that have paid for the order, even as the second.
func (f Funding) Buyers() (ids []string) {
	for p := range each(f.history.Payments) {
		if p.Bought && !p.Claimed || p.paysTwice() && !p.Anonymous {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// BuysAlthoughRefunded reports whether a payment buys its revision even if all its money is back before its success is
// known.
//
// The customer has paid 40 beside a gift card's 50, has the goods, and disputes the 40. The 50 are spent whichever message
// comes first, and the order's account shows what is missing. A cart that was cancelled has no goods to pay for.
func (f Funding) BuysAlthoughRefunded(payment string) bool {
	p := f.history.Payment(payment)
	if p == nil {
		return false
	}

	r := f.history.Revisions.Find(p.Revision)
	return r.hasTotal() && r.End == Live
}

// Awaits reports whether the commit of the payment that a request names is still to come.
func (f Funding) Awaits(request *ledger.RefundRequest) bool {
	payment := request.Payment
	needsBalance := request.Reversal || request.PaymentAmount != nil && f.HasTotal()
	if payment != "" && needsBalance {
		return !f.history.Payments.isSettledSuccess(payment)
	}

	if payment == "" || !f.history.Started() {
		return false
	}

	switch p := f.history.Payment(payment); {
	case p == nil: // unless it is the payment behind a commit without a payment ID
		return f.history.Payments.oldestUnclaimed() == nil
	case p.Outcome == Succeeded:
		return !p.Settled
	case p.Outcome == Waiting: // a commit of a paid revision only binds its payment
		return f.history.Payments.Unpaid(p.Revision)
	default:
		return f.history.Payments.Unpaid(p.Revision) || !f.history.Payments.Commits(p)
	}
}

// IsForGoods reports whether what a benefit has returned under a refund ID lowers the total. A share that an undo could
// not take back does not, so the order lacks it.
func (f Funding) IsForGoods(id string) bool {
	if r := f.history.Refund(id); r != nil {
		// A repair has reversed the payment, and the real call says that goods came back for it.
		claimant := f.history.Refunds.ClaimantOf(r)
		claimedForGoods := claimant != nil && claimant.inEffect() && claimant.ofGoods()

		return (r.ofGoods() || claimedForGoods) && !r.Undone
	}

	registered := f.history.Registered.get(id)
	return registered == nil || registered.Kind != OfPayment
}

// lowersTotal is like IsForGoods, but leaves out the returns of priced lines, which count with their whole price.
func (f Funding) lowersTotal(id string) bool {
	r := f.history.Refund(id)
	ofLines := r != nil && r.Return != nil
	return !ofLines && f.IsForGoods(id)
}
