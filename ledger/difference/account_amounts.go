package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// This file compares the amounts of an order file with those of the account.

// moneyAgrees reports whether the file has the order's money, net of refunds.
func (w *whole) moneyAgrees() bool {
	l := w.File
	refundInFlight := slices.ContainsFunc(w.Payments, func(p payment.Payment) bool {
		return p.Status() == payment.Refunding || p.Status() == payment.RefundUnknown
	})

	switch {
	case !l.Money, w.account.Settled.Unknown > 0:
		return true
	case w.inOtherCurrency():
		return false
	case w.explains(l.Paid - l.Refunded):
		return true
	default:
		// The order does not know yet whether that refund succeeds, so only the payments themselves can be compared.
		return refundInFlight && w.explains(l.Paid-w.refunded())
	}
}

// explains reports whether the order's money can appear in the file as the given amount.
func (w *whole) explains(net int64) bool {
	if !w.File.IncludesWallets {
		return w.account.Explains(net)
	}

	// The file need not know that a dispute has returned the gift card's 50, or that a late payment could not spend them.
	for _, wallets := range [][]stake{w.spent(), w.afterRefunds(), slices.Concat(w.spent(), w.missing())} {
		if w.account.Explains(net - w.sumWallets(wallets)) {
			return true
		}
	}
	return false
}

// refunded returns what the file's refunds would be if it knew those of the order.
func (w *whole) refunded() int64 {
	amount := w.account.PaidBack()
	if w.File.IncludesWallets {
		amount += w.sumWallets(w.beforeRefunds()) - w.sumWallets(w.afterRefunds())
	}
	return amount
}

// paysFor reports whether the file is what the order would be after a payment of what was due for r.
func (w *whole) paysFor(r *revision.Revision) bool {
	l := w.File
	added := r.Price.Due
	if l.IncludesWallets {
		added += w.sumWallets(w.unspent(r))
	}

	// A file has 40 paid and 16 refunded. That refund cannot apply before the payment, so it is left for later.
	// A missed refund alone is no sign that an edit for nothing was bought.
	laterRefund := l.Refunded > w.refunded() && added > 0
	moneyFits := !l.Money || w.explains(l.Paid-l.Refunded-added) || laterRefund && w.explains(l.Paid-w.refunded()-added)

	discountFits := w.lists(w.statedBy(r)) || w.lists(slices.Concat(w.beforeRefunds(), w.unspent(r)))
	return moneyFits && (discountFits || laterRefund) && !w.inOtherCurrency()
}

// discountAgrees reports whether the file has the order's benefits, before or after refunds.
func (w *whole) discountAgrees() bool {
	// A coupon of 10 has returned 4 for goods, has paid 4 again for their replacement, and has returned 6 since. It has
	// spent 14 before refunds and 4 after them, and its paid revision states 10.
	versions := [][]stake{w.beforeRefunds(), w.afterRefunds(), w.spent(), w.statedBy(w.standing.Accounted())}

	// The file need not know that the payment of an edit was disputed.
	last, _ := w.History.Payments.LastPurchase()
	if r := w.History.Revisions.Find(last); r != nil {
		versions = append(versions, w.statedBy(r))
	}
	return slices.ContainsFunc(versions, w.lists)
}

// lists reports whether the file has exactly the given benefits.
func (w *whole) lists(stakes []stake) bool { return w.distance(stakes) == 0 }

// distance returns by how much the file's benefits differ from the given ones. The file need not list wallets, or count
// them in its total.
func (w *whole) distance(stakes []stake) (sum int64) {
	if len(w.File.Benefits) == 0 {
		return 0
	}

	rest := map[string]int64{}
	for _, b := range w.File.Benefits {
		rest[b.Benefit] += b.Amount
	}

	if total, isTotal := rest[""]; isTotal && len(rest) == 1 {
		beyond := total - w.sumDiscounts(stakes)
		return min(abs(beyond), abs(beyond-w.sumWallets(stakes)))
	}

	for _, s := range stakes {
		if _, listed := rest[s.key.Benefit]; listed || w.isDiscount(s) {
			rest[s.key.Benefit] -= s.amount
		}
	}
	for _, amount := range rest {
		sum += abs(amount)
	}
	return sum
}

// difference returns the amount at stake if the file disagrees with a paid order.
func (w *whole) difference() int64 {
	if w.moneyAgrees() {
		return w.distance(w.statedBy(w.standing.Accounted()))
	}

	own := w.account.Settled.Amount
	if w.File.IncludesWallets {
		own += w.sumWallets(w.spent())
	}

	if w.inOtherCurrency() { // the amounts cannot be subtracted
		return own
	}
	return abs(w.File.Paid - w.File.Refunded - own)
}

func (w *whole) inOtherCurrency() bool {
	return w.File.Currency != "" && w.File.Currency != w.account.Price.Currency
}

// statedBy returns the benefits as a revision states them.
func (w *whole) statedBy(r *revision.Revision) (stakes []stake) {
	for i := range r.Costs {
		cost := &r.Costs[i]
		if a := w.benefits.Attempt(cost); a != nil {
			stakes = append(stakes, stake{w.benefits.Get(cost.Benefit).Key, a, cost.Amount - cost.Refunded})
		}
	}
	return stakes
}

// missing returns what the paid revision could not spend.
func (w *whole) missing() []stake {
	if !w.standing.HasTotal() {
		return nil
	}
	return w.unspent(w.standing.Accounted())
}

// beforeRefunds returns all that the benefits have ever spent.
func (w *whole) beforeRefunds() (stakes []stake) {
	for _, res := range w.benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			stakes = append(stakes, stake{res.Key, a, a.Leg.Committed})
		}
	}
	return stakes
}

// afterRefunds is like spent, but as if no payment had been reversed.
func (w *whole) afterRefunds() []stake {
	stakes := w.beforeRefunds()
	for i := range stakes {
		for _, rc := range stakes[i].attempt.StandingRefunds() {
			if w.standing.IsForGoods(rc.ID) {
				stakes[i].amount -= rc.Outcome.Amount
			}
		}
	}
	return stakes
}

// isDiscount reports whether a campaign pays the benefit in the currency of the total.
func (w *whole) isDiscount(s stake) bool {
	return !w.isWallet(s.attempt) && s.attempt.Leg.Currency == w.account.Price.Currency
}

func (w *whole) sumDiscounts(stakes []stake) (sum int64) {
	for _, s := range stakes {
		if w.isDiscount(s) {
			sum += s.amount
		}
	}
	return sum
}

func (w *whole) sumWallets(stakes []stake) (sum int64) {
	for _, s := range stakes {
		if w.isWallet(s.attempt) && s.attempt.Leg.Currency == w.account.Price.Currency {
			sum += s.amount
		}
	}
	return sum
}

func abs(amount int64) int64 { return max(amount, -amount) }
