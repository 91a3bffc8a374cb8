package difference

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// compareWithoutHistory compares an archived order, of which the benefits and the registered payments are left, or an order
// that the ledger has never held. No call can repair these cases.
func (w *whole) compareWithoutHistory() []casefile.Case {
	l := cmp.Or(w.File, &Line{})
	spent := w.spent()
	everSpent := slices.DeleteFunc(w.beforeRefunds(), func(s stake) bool { return s.amount == 0 })

	w.account.Price.Currency = l.Currency
	if len(everSpent) > 0 {
		w.account.Price.Currency = everSpent[0].attempt.Leg.Currency
	}

	const advice = "; the order is archived, so correct the budget manually (coffer campaign fund) and close this case"
	allMoneyBack := l.Money && l.Paid > 0 && l.Refunded >= l.Paid

	switch {
	case l.State == Cancelled && len(spent) > 0:
		return w.casesOf(casefile.CommittedNotPaid, spent, 0, "the order file says that the order was cancelled, but it has spent "+describeStakes(spent)+advice)

	case l.FullyRefunded || allMoneyBack || w.RefundedInFull():
		// A gift card may stay spent when the bank pays back.
		discounts := slices.DeleteFunc(spent, func(s stake) bool { return w.isWallet(s.attempt) })
		if len(discounts) == 0 {
			return nil
		}
		return w.casesOf(casefile.RefundNotReversed, discounts, 0, "the order was refunded in full, but it has spent "+describeStakes(discounts)+advice)

	case l.State != Paid:
		return nil

	case len(everSpent) == 0 && !w.lists(nil):
		return w.casesOf(casefile.PaidNotCommitted, nil, w.distance(nil), w.describeFile()+", but the ledger has spent nothing for the order")
	}

	// A file may have the discount before its refunds, unless it says that there were none.
	mayHaveRefunds := !l.Money || l.Refunded > 0
	if discountAgrees := w.lists(spent) || mayHaveRefunds && w.lists(everSpent); !discountAgrees {
		return w.casesOf(casefile.PaymentDiffers, nil, w.distance(spent), w.describeFile()+", but the order has spent "+describeStakes(spent)+advice)
	}
	return w.compareRegistered()
}

// compareRegistered compares the money of the order file with the registered payments, if any has succeeded. Those need not
// know of the payouts, so the amounts may agree before or after refunds.
func (w *whole) compareRegistered() []casefile.Case {
	var paid, refunded int64
	for i := range w.Payments {
		if p := &w.Payments[i]; p.State == payment.Succeeded {
			paid += p.Amount
			refunded += p.RefundedAmount()
		}
	}

	l := w.File
	difference := abs(l.Paid - l.Refunded - (paid - refunded))
	agrees := l.Paid == paid && l.Refunded >= refunded || difference == 0
	mayIncludeWallets := len(w.Wallets) > 0
	if !l.Money || paid == 0 || agrees || mayIncludeWallets {
		return nil
	}

	evidence := fmt.Sprintf("%s, but the registered payments total %s", w.describeFile(), w.money(paid-refunded))
	return w.casesOf(casefile.PaymentDiffers, nil, difference, evidence)
}
