package difference

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// checkPayments compares the amounts in an order file with the registered payments. It compares net amounts, so a
// duplicate payment and its refund cancel out.
func (f *finder) checkPayments() {
	l := f.File
	hasAmounts := l != nil && l.Money
	if !hasAmounts || !f.RegistersPayments {
		return
	}
	if f.paymentPending() || f.anyRefundPending() {
		return
	}

	registered, currency := f.netPaid()
	if registered == 0 && f.paidElsewhere() {
		return
	}

	stated := l.Paid - l.Refunded
	statedCurrency := cmp.Or(l.Currency, currency)

	discrepancy := max(stated-registered, registered-stated)
	if statedCurrency != currency { // the amounts cannot be subtracted
		discrepancy = max(stated, registered)
	}
	if discrepancy == 0 {
		return
	}

	const format = "the order file says that %s was paid and not refunded, but the registered payments total %s"
	f.add(casefile.PaymentDiffers, wholeOrder(statedCurrency), discrepancy, format,
		money.Text(stated, statedCurrency), money.Text(registered, currency))
}

// netPaid returns the sum of the successful payments less their refunds. Without any, the currency is the order file's.
func (f *finder) netPaid() (sum int64, currency string) {
	currency = f.File.Currency
	for i := range f.Payments {
		if p := &f.Payments[i]; p.State == payment.Succeeded {
			sum += p.Amount - p.RefundedAmount()
			currency = p.Currency
		}
	}
	return sum, currency
}

// paidElsewhere reports whether another system has reported the success of a payment that is not registered.
func (f *finder) paidElsewhere() bool {
	return slices.ContainsFunc(f.Facts, func(r fact.Row) bool {
		return r.Kind == fact.PaymentSucceeded && r.Source != fact.SourcePayment && f.unregistered(r.Ref)
	})
}

// paymentPending reports whether a payment of the order may still succeed.
func (f *finder) paymentPending() bool {
	return slices.ContainsFunc(f.view.Payments, func(p fact.Payment) bool { return p.Outcome == fact.MaySucceed })
}

// refundPending reports whether a refund of p is in flight or unknown.
func refundPending(p *payment.Payment) bool {
	st := p.Status()
	return st == payment.Refunding || st == payment.RefundUnknown
}

func (f *finder) anyRefundPending() bool {
	return slices.ContainsFunc(f.Payments, func(p payment.Payment) bool { return refundPending(&p) })
}

// unregistered reports whether the order has no registered payment with the given ID.
func (f *finder) unregistered(id string) bool {
	return !slices.ContainsFunc(f.Payments, func(p payment.Payment) bool { return p.ID == id })
}
