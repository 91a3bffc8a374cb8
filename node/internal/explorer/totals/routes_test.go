//go:build long

package totals

import (
	"cmp"
	"fmt"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const succeeded = cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED

func paymentID(n int) string { return when(n != 0, fmt.Sprint("p", n)) }

func refundID(n int) string { return fmt.Sprint("r", n) }

// submit completes and sends a fact.
func (p *product) submit(e event, f *cofferv1.NewFact, flags ...any) {
	f.Source, f.EventId, f.OrderId = "shop", fmt.Sprint("e", len(p.at.events())), orderID
	f.AmountMinor = e.stated()
	name := strings.ReplaceAll(strings.TrimPrefix(f.GetKind().String(), "FACT_KIND_"), "_", "-")

	res := call(p, p.facts.SubmitFacts, &cofferv1.SubmitFactsRequest{Facts: []*cofferv1.NewFact{f}},
		"fact submit shop", f.GetEventId(), strings.ToLower(name), "o --reference", f.GetReferenceId(),
		when(e.amount != 0, "--amount", e.amount, "--currency", currency), fmt.Sprintln(flags...))
	for _, result := range res.GetResults() {
		p.at.got.refusal = result.GetError().GetReason()
	}
}

// register starts a payment, which supersedes any other that is in flight.
func (p *product) register(e event) {
	request := &cofferv1.StartPaymentRequest{
		PaymentId: paymentID(e.payment), OrderId: orderID, Revision: uint64(e.revision), AmountMinor: int64(e.amount),
		Currency: currency, Channel: "acme",
	}
	for id, other := range p.at.books.payments {
		if other.registered && !other.succeeded {
			request.Supersedes = paymentID(id)
		}
	}

	call(p, p.payments.StartPayment, request,
		"payment start", request.GetPaymentId(), "--order o --channel acme --currency", currency, "--revision", e.revision,
		"--amount", e.amount, when(request.GetSupersedes() != "", "--supersedes", request.GetSupersedes()))
}

func (p *product) pay(e event) {
	id := paymentID(e.payment)
	switch e.via {
	case byFact:
		f := &cofferv1.NewFact{Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, ReferenceId: id, Revision: uint64(e.revision)}
		p.submit(e, f, "--revision", e.revision)

	case byRegistration:
		if !p.at.books.payments[e.payment].registered {
			p.register(e)
		}
		call(p, p.payments.ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: id, Result: succeeded},
			"payment report", id, "--result succeeded")

	default:
		request := &cofferv1.CommitOrderRequest{
			OrderId: orderID, PaymentId: id, Revision: uint64(e.revision), Paid: e.kind == pays, AmountMinor: e.stated(),
			Currency: when(e.foreign, "KRW"),
		}
		if id == "" && e.amount == 0 { // nothing was charged
			request.AmountMinor = new(int64)
		}
		call(p, p.orders.CommitOrder, request, "order commit o", when(id != "", "--payment", id), "--revision", e.revision,
			when(e.kind == pays, "--paid"), when(request.AmountMinor != nil, "--payment-amount", e.amount), when(e.foreign, "--currency KRW"))
	}
}

// goodsID returns the ID of the message that says what has come back for refund n.
func goodsID(n int) string { return refundID(n) + "-goods" }

func goodwillID(n int) string { return refundID(n) + "-goodwill" }

// payoutID returns the ID under which refund n gives back money of a payment, if it may concern several.
func payoutID(n, payment int) string {
	if payment == p1 {
		return refundID(n)
	}
	return refundID(n) + "-" + paymentID(payment)
}

// refund reports what has come back, and then its money. The answer has the shares and the note of the first.
func (p *product) refund(e event) {
	p.reportGoods(e)
	goods := p.at.got

	if e.amount > 0 {
		p.payOut(refundID(e.refund), e)
	}
	for payment, amount := range e.payouts {
		if amount > 0 {
			p.payOut(payoutID(e.refund, payment), event{payment: payment, amount: amount})
		}
	}

	if e.kind == refundsAll || e.benefits.sum() > 0 {
		p.at.got.shares, p.at.got.refundNote = goods.shares, goods.refundNote
	}
}

// reportGoods sends the return of everything, or goodwill and the amounts of single benefits.
func (p *product) reportGoods(e event) {
	id, of := goodsID(e.refund), paymentID(e.payment)
	if e.kind == refundsAll {
		call(p, p.orders.RefundOrder, &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: id, Everything: true},
			"order refund o --all --refund", id)
		return
	}

	var flags string
	shares := map[string]int64{}
	for k, amount := range e.benefits {
		if amount > 0 {
			shares[keys[k]] = int64(amount)
			flags += fmt.Sprintf(" --benefit %s=%d", keys[k], amount)
		}
	}
	if e.goodwill > 0 {
		id := goodwillID(e.refund)
		call(p, p.orders.RefundOrder, &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: id, PaymentId: of, GoodwillMinor: int64(e.goodwill)},
			"order refund o --refund", id, "--payment", of, "--goodwill", e.goodwill)
	}
	if len(shares) > 0 {
		call(p, p.orders.RefundOrder, &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: id, PaymentId: of, AmountsMinor: shares},
			"order refund o --refund", id, "--payment", of, flags)
	}
}

func (p *product) payOut(id string, e event) {
	of := paymentID(e.payment)
	switch e.via {
	case byFact:
		f := &cofferv1.NewFact{Kind: cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, ReferenceId: id, PaymentId: of}
		p.submit(e, f, "--payment", of)

	case byRegistration:
		call(p, p.payments.RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: of, RefundId: id, AmountMinor: e.stated()},
			"payment refund", of, "--refund", id, "--amount", e.amount)
		call(p, p.payments.ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: of, RefundId: id, Result: succeeded},
			"payment report", of, "--refund", id, "--result succeeded")

	default:
		call(p, p.orders.RefundOrder, &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: id, PaymentId: of, PaymentAmountMinor: e.stated()},
			"order refund o --refund", id, "--payment", of, "--payment-amount", e.amount)
	}
}

func walletsOf(keep bool) (_ cofferv1.ReversalWallets, flag string) {
	if keep {
		return cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP, "--wallets keep"
	}
	return cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN, "--wallets return"
}

func (p *product) reverse(e event) {
	id, of, amountFlag := refundID(e.refund), paymentID(e.payment), when(e.amount != 0, "--amount", e.amount)
	wallets, walletsFlag := walletsOf(e.keep)

	switch e.via {
	case byFact:
		f := &cofferv1.NewFact{Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_REVERSED, ReferenceId: id, PaymentId: of, Wallets: wallets}
		p.submit(e, f, "--payment", of, walletsFlag)

	case byRegistration: // ReversePayment under the same ID returns the benefits, and the money counts once
		amount := cmp.Or(e.amount, e.rest)
		request := &cofferv1.RefundPaymentRequest{PaymentId: of, RefundId: id, AmountMinor: partOrAll(int64(amount)), Chargeback: true}
		call(p, p.payments.RefundPayment, request, "payment refund", of, "--chargeback --refund", id, when(amount != 0, "--amount", amount))
		fallthrough

	default:
		request := &cofferv1.ReversePaymentRequest{OrderId: orderID, ReversalId: id, PaymentId: of, AmountMinor: e.stated(), Wallets: wallets}
		call(p, p.orders.ReversePayment, request, "order reverse-payment o --reversal", id, "--payment", of, amountFlag, walletsFlag)
	}
}

func (p *product) undo(e event) {
	id := e.returnID()
	switch {
	case e.via == byFact:
		p.submit(e, &cofferv1.NewFact{Kind: cofferv1.FactKind_FACT_KIND_REFUND_CANCELLED, ReferenceId: id})
	case e.via == byCall && e.undone == reverses:
		call(p, p.orders.ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: orderID, ReversalId: id, Undo: true},
			"order reverse-payment o --undo --reversal", id)
	default:
		p.undoRefund(id)
	}

	for payment, amount := range e.payouts {
		if amount > 0 && payment != p1 {
			p.undoRefund(payoutID(e.refund, payment))
		}
	}
	if e.withGoods {
		p.undoGoods(e.refund)
	}
}

// undoGoods takes back what reportGoods has sent for refund n.
func (p *product) undoGoods(n int) {
	p.undoRefund(goodwillID(n))
	p.undoRefund(goodsID(n))
}

func (p *product) undoRefund(id string) {
	call(p, p.orders.RefundOrder, &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: id, Undo: true}, "order refund o --undo --refund", id)
}

// partOrAll returns the amount of a request, which is absent if 0 stands for all.
func partOrAll(amount int64) *int64 {
	if amount == 0 {
		return nil
	}
	return &amount
}
