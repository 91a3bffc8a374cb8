package difference

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// checkPayments compares the amounts in an order file with the registered payments. It compares net amounts, so a
// duplicate payment and its refund cancel out.
func (f *finder) checkPayments() {
	l := f.File
	if l == nil || !l.Money || !f.RegistersPayments || f.paymentPending() {
		return
	}
	netPaid, currency := int64(0), l.Currency
	for i := range f.Payments {
		p := &f.Payments[i]
		if refundPending(p) {
			return
		}
		if p.State == payment.Succeeded {
			netPaid, currency = netPaid+p.Amount-p.RefundedAmount(), p.Currency
		}
	}
	paidElsewhere := slices.ContainsFunc(f.Facts, func(r fact.Row) bool {
		return r.Kind == fact.PaymentSucceeded && r.Source != fact.SourcePayment &&
			!slices.ContainsFunc(f.Payments, func(p payment.Payment) bool { return p.ID == r.Ref })
	})
	fileNetPaid, fileCurrency := l.Paid-l.Refunded, cmp.Or(l.Currency, currency)
	discrepancy := max(fileNetPaid-netPaid, netPaid-fileNetPaid)
	if fileCurrency != currency {
		discrepancy = max(fileNetPaid, netPaid)
	}
	if discrepancy == 0 || paidElsewhere && netPaid == 0 {
		return
	}
	wholeOrder := &benefit{Attempt: &ledger.Attempt{Leg: ledger.Leg{Currency: fileCurrency}}}
	f.add(casefile.PaymentDiffers, wholeOrder, discrepancy, "the order file says that %s was paid and not refunded, but the registered payments total %s",
		money.Text(fileNetPaid, fileCurrency), money.Text(netPaid, currency))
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
