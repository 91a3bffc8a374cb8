package difference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// compareFile compares the order with its line in an order file.
//
//	the file says      the order is   case                 repair
//	paid what was due  unpaid         PAID_NOT_COMMITTED   CommitOrder with paid
//	refunded in full   not refunded   REFUND_NOT_REVERSED  RefundOrder of everything
//	goods all back     not returned   PAYMENT_DIFFERS      none, if only a part is paid out
//	cancelled          paid           COMMITTED_NOT_PAID   ReversePayment
//	cancelled          to collect     COMMITTED_NOT_PAID   RefundOrder of everything
//	cancelled          open           ORPHAN_HOLD          ReleaseOrder
//	other amounts      paid           PAYMENT_DIFFERS      none
func (w *whole) compareFile() finding {
	switch {
	case w.File == nil, w.File.State == 0:
		return finding{}
	case w.account.Returns.AllGoodsBack && (w.File.State == Cancelled || w.saysRefunded()):
		return w.compareReturned()
	case w.File.State == Cancelled:
		return w.compareCancelled()
	case w.lacksReturn():
		return w.returnsDiffer()
	case w.saysRefunded() && !w.hasRefundWithoutPayment():
		return w.compareRefunded()
	default:
		return w.comparePaid()
	}
}

// saysRefunded reports whether the file says that the whole order was refunded.
func (w *whole) saysRefunded() bool {
	l := w.File
	allMoneyBack := l.Money && l.Refunded >= l.Paid && l.Refunded > w.refunded()

	// The bank has paid back all 40 for a part of the goods. The gift card's 50 may still pay for the others.
	nothingElseGiven := l.IncludesWallets || w.sumWallets(w.spent()) == 0
	return l.FullyRefunded || allMoneyBack && nothingElseGiven
}

// lacksReturn reports whether the file has all goods back and a part of the money, while the order still has goods.
func (w *whole) lacksReturn() bool {
	l := w.File
	paidOutInPart := (l.PayoutPending || l.FullyRefunded) && l.Refunded > 0 && l.Refunded < l.Paid
	return paidOutInPart && w.standing.HasTotal() && !w.account.Returns.AllGoodsBack && !w.hasNothingLeft()
}

// returnsDiffer has no repair. 36 of 90 are paid out, and a refund of everything would record the other 54 as paid too.
func (w *whole) returnsDiffer() finding {
	const format = "the order file says that the order was refunded, with %s of %s paid out, but %s; " +
		"enter any missing return (coffer order return), and pay out what the order then owes"

	l := w.File
	evidence := fmt.Sprintf(format, w.fileMoney(l.Refunded), w.fileMoney(l.Paid), w.describeGiven())
	return finding{cases: w.casesOf(casefile.PaymentDiffers, nil, w.account.Settled.Amount, evidence)}
}

// saysNothingPaidOut reports whether the file says that none of the customer's money has gone back yet.
func (w *whole) saysNothingPaidOut() bool {
	l := w.File
	return l.PayoutPending || l.Money && l.Paid > 0 && l.Refunded == 0
}

// hasRefundWithoutPayment reports whether a refund waits for a commit, which is then the call that was missed.
func (w *whole) hasRefundWithoutPayment() bool {
	return slices.ContainsFunc(w.History.Refunds, func(r revision.Refund) bool { return r.Waits() && w.standing.Awaits(&r.Request) })
}

// hasNothingLeft reports whether the customer has everything back, or has never given anything.
func (w *whole) hasNothingLeft() bool {
	return w.isUnpaid() || w.account.Total == 0 && w.spent() == nil
}

func (w *whole) compareRefunded() finding {
	// A statement alone may have left the order unpaid. It still asks for its total, until a call says that the goods are back.
	lacksCall := w.standing.HasTotal() && w.isUnpaid() && slices.ContainsFunc(w.account.Money, func(p account.Payment) bool { return p.LeftByCalls() > 0 })

	if w.hasNothingLeft() && !lacksCall {
		return w.compareEnded("refunded")
	}

	evidence := "the order file says that the order was refunded in full, but " + w.describeGiven()
	return w.findReturn(casefile.RefundNotReversed, evidence, w.saysNothingPaidOut())
}

// findReturn returns the finding of an order whose goods are all back.
func (w *whole) findReturn(kind casefile.Kind, evidence string, nothingPaidOut bool) finding {
	repair := w.proposeRefund()

	// The goods are back, and the bank has yet to pay the 40. The repair would record them as paid, and nobody would owe them.
	wouldOwe := w.account.Settled.Amount > 0
	if wouldOwe && nothingPaidOut {
		evidence += "; the file has no payout, so enter the return (coffer order return ORDER --refund ID --all), and pay out what the order then owes"
		repair = nil
	}
	return finding{w.casesOf(kind, w.spent(), w.account.Total, evidence), repair}
}

func (w *whole) compareCancelled() finding {
	if w.hasNothingLeft() {
		return w.compareEnded("cancelled")
	}

	evidence := "the order file says that the order was cancelled, but " + w.describeGiven()

	// A reversal would move only money, and leave the coupon of a refused parcel spent.
	if w.account.MayHaveShippedUnpaid() {
		return w.findReturn(casefile.CommittedNotPaid, evidence, w.File.Refunded == 0 || w.File.PayoutPending)
	}

	cases := w.casesOf(casefile.CommittedNotPaid, w.spent(), w.account.Total, evidence)

	// The customer of an order that was never paid gets the gift card back. If the file has money, a person must say.
	wallets := walletsUnknown
	if w.File.Paid == 0 {
		wallets = walletsReturn
	}

	for _, p := range slices.Backward(w.account.Money) {
		if p.LeftByCalls() > 0 {
			return finding{cases, w.proposeReversal(p, wallets)}
		}
	}

	// A reversal that has kept the gift card has left the order underpaid, which has its own case.
	if !w.account.Money.AllCaptured() {
		return finding{}
	}
	return finding{cases, w.proposeRefund()}
}

// compareReturned compares an order of which the file and its priced lines agree that the goods are back. Only the payouts
// can differ, and many files leave them out for such an order.
func (w *whole) compareReturned() finding {
	if w.File.Refunded == 0 || w.File.PayoutPending || w.moneyAgrees() {
		return w.compareEnded("refunded")
	}
	return w.amountsDiffer()
}

// compareEnded looks for holds of an order that nobody is going to pay.
func (w *whole) compareEnded(state string) finding {
	maySucceed := slices.ContainsFunc(w.Payments, func(p payment.Payment) bool { return p.Holds() })
	if w.held() == nil || maySucceed {
		return finding{}
	}

	evidence := "the order file says that the order was " + state + ", but it still holds " + describeStakes(w.held())
	return finding{w.casesOf(casefile.OrphanHold, w.held(), 0, evidence), w.proposeRelease()}
}

func (w *whole) comparePaid() finding {
	agrees := w.standing.HasTotal() && w.moneyAgrees() && w.discountAgrees()

	// An unpaid edit is nobody's debt, so it matters only if the file has more than the paid revision.
	fitting := slices.DeleteFunc(w.offers(), func(r *revision.Revision) bool { return !w.paysFor(r) })
	if len(fitting) > 0 && (!agrees || w.isUnpaid()) {
		r := fitting[0]
		evidence := fmt.Sprintf("the order file says that the order is paid, but no commit has reported the %s that were due for revision %d",
			w.money(r.Price.Due), r.Number)
		return finding{w.casesOf(casefile.PaidNotCommitted, w.unspent(r), r.Price.Due, evidence), w.proposeCommit(fitting, "", r.Price.Due)}
	}

	switch {
	case agrees:
		return finding{}
	case !w.standing.HasTotal():
		r := w.History.Current()
		evidence := fmt.Sprintf("%s, but the order is unpaid, with %s due and discounts of %s",
			w.describeFile(), w.money(r.Price.Due), w.money(w.sumDiscounts(w.statedBy(r))))
		return finding{cases: w.casesOf(casefile.PaidNotCommitted, w.unspent(r), r.Price.Due, evidence)}
	case w.moneyAgrees() && len(w.heldTwice()) > 0: // HELD_TWICE explains the discount
		return finding{}
	default:
		return w.amountsDiffer()
	}
}

func (w *whole) amountsDiffer() finding {
	amount := w.difference()
	evidence := fmt.Sprintf("%s, but %s; they differ by %s", w.describeFile(), w.describeGiven(), w.money(amount))
	return finding{cases: w.casesOf(casefile.PaymentDiffers, nil, amount, evidence)}
}

// describeFile returns the figures of the order file.
func (w *whole) describeFile() string {
	l := w.File

	var parts []string
	switch {
	case l.Money && l.IncludesWallets:
		parts = append(parts, w.fileMoney(l.Paid-l.Refunded)+" in payments and gift cards after refunds")
	case l.Money:
		parts = append(parts, w.fileMoney(l.Paid-l.Refunded)+" in payments after refunds")
	}

	for _, b := range l.Benefits {
		parts = append(parts, w.fileMoney(b.Amount)+" of "+cmp.Or(b.Benefit, "discounts"))
	}
	return "the order file has " + cmp.Or(strings.Join(parts, " and "), "a paid order")
}

func (w *whole) fileMoney(amount int64) string {
	return money.Text(amount, cmp.Or(w.File.Currency, w.account.Price.Currency))
}

// describeGiven returns the figures of the order.
func (w *whole) describeGiven() string {
	return fmt.Sprintf("the order has %s in payments and has spent %s", w.money(w.account.Settled.Amount), describeStakes(w.spent()))
}

func describeStakes(stakes []stake) string {
	var parts []string
	for _, s := range stakes {
		parts = append(parts, money.Text(s.amount, s.attempt.Leg.Currency)+" of "+s.key.Benefit)
	}
	return cmp.Or(strings.Join(parts, " and "), "no benefit")
}
