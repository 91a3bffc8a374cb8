package console

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// previewRefund adds the refund of an order to form. Both the order and its refund may be nil.
func (v *visit) previewRefund(form *confirmation, o *cofferv1.Order) error {
	r := o.GetRefund()
	if r == nil {
		return nil
	}

	// The ledger rejects no refund that names a payment, but a person can still correct this one.
	if r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_WAITING {
		return formError("This refund does not fit the order: " + cmp.Or(r.GetNote(), "it asks for more than is left") + ".")
	}

	rows, err := v.refundedBenefits(o)
	if err != nil {
		return err
	}
	if r.GetNote() != "" {
		form.Text += " Note: " + plainNote(r.GetNote(), rows) + "."
	}

	now, err := v.orderState(o.GetOrderId())
	if ignoreFailedLookup(err) != nil {
		return err
	}

	// A card has got 8.33 back for one sock. The return of the other shows 8.33 now, and 16.66 after.
	add := func(name string, refunded, amount int64, currency string) {
		after := refunded + amount
		switch {
		case isUndone(r):
			after = max(0, refunded-amount)
		case now.hasRefund(r.GetRefundId()): // a repeat
			after = max(refunded, amount)
		}
		form.Changes = append(form.Changes, change{"Refund of " + name, money.Text(refunded, currency), money.Text(after, currency)})
	}

	for _, s := range r.GetShares() {
		add(benefitName(rows, s.GetBenefitKey()), now.refundedTo(s.GetBenefitKey()), s.GetAmountMinor(), s.GetCurrency())
	}
	if r.GetPaymentAmountMinor() > 0 {
		add("payment "+r.GetPaymentId(), now.refundedOn(r.GetPaymentId()), r.GetPaymentAmountMinor(), o.GetCurrency())
	}
	return v.noteExpiredWallets(form, r, rows)
}

// refundedTo returns what a benefit has got back so far.
func (s orderSummary) refundedTo(benefit string) int64 {
	for _, b := range s.GetOrder().GetBenefits() {
		if b.GetBenefitKey() == benefit {
			return b.GetReversedMinor()
		}
	}
	return 0
}

// refundedOn returns what has gone back on a payment so far.
func (s orderSummary) refundedOn(payment string) int64 {
	for _, p := range s.GetPayments() {
		if p.GetPaymentId() == payment && p.StandingMinor != nil {
			return p.GetAmountMinor() - p.GetStandingMinor()
		}
	}
	return 0
}

// defaultRefundGrace is how long the ledger keeps the refund of a purchase valid in an expired wallet without its own setting.
const defaultRefundGrace = 30 * 24 * time.Hour

// noteExpiredWallets adds a note to form for each expired gift card or wallet that r would make spendable again.
func (v *visit) noteExpiredWallets(form *confirmation, r *cofferv1.OrderRefund, rows []*benefitRow) error {
	if isUndone(r) || r.GetReversal() {
		return nil
	}

	for _, s := range r.GetShares() {
		isItsWallet := func(row *benefitRow) bool { return row.IsWallet && row.GetBenefitKey() == s.GetBenefitKey() }
		if !slices.ContainsFunc(rows, isItsWallet) {
			continue
		}

		res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: s.GetBudget()})
		if ignoreFailedLookup(ignoreElsewhere(err)) != nil {
			return err
		}

		w := res.GetWallet()
		if v.hasPassed(w.GetExpireTime()) && len(w.GetPlans()) == 0 {
			grace := cmp.Or(w.GetPolicy().GetRefundGrace().AsDuration(), defaultRefundGrace)
			form.Notes = append(form.Notes, capitalize(benefitName(rows, s.GetBenefitKey()))+" has expired. The "+
				money.Text(s.GetAmountMinor(), s.GetCurrency())+" that go back to it can be spent for "+formatDuration(grace)+".")
		}
	}
	return nil
}

// refundedBenefits returns the benefits of an order whose refund has shares, if the user may read the order.
func (v *visit) refundedBenefits(o *cofferv1.Order) ([]*benefitRow, error) {
	if len(o.GetRefund().GetShares()) == 0 {
		return nil, nil
	}

	res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: o.GetOrderId()})
	if err != nil {
		return nil, ignoreFailedLookup(err)
	}
	return v.readBenefitRows(o, res.GetReservations())
}
