//go:build long

package totals

import (
	"context"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func (p *product) sendCart(e event) {
	switch e.kind {
	case shows:
		p.holdCart(e.visit)
	case holds:
		p.editCart(e.visit.wares)
	case pays, commits:
		p.keep(func() { p.payCart(e) })
	case reverses:
		p.keep(func() { p.reverse(e) })
	case returns:
		request := &cofferv1.RefundOrderRequest{OrderId: orderID, RefundId: "laces", Lines: []*cofferv1.RefundLine{{LineId: "laces", Quantity: 1}}}
		p.keep(func() { call(p, p.orders.RefundOrder, request, "order refund o --refund laces --item laces=1") })
	case idles:
		p.sleep(ttl * 2 / 3)
	case drains:
		p.drain(e.benefits)
	case repeats:
		p.resendSince(p.origin, func(e event) bool { return e.kind != shows })
	case restores:
		p.loseStore(p.at.previous.backup(e.visit.back))
	default:
		p.send(e)
	}
}

// keep makes a call that the shop can resend.
func (p *product) keep(send func()) {
	send()
	if p.at.got.refusal == "" {
		p.at.resend = send
	}
}

func (p *product) editCart(w wares) {
	order, err := p.orders.GetOrder(p.t.Context(), &cofferv1.GetOrderRequest{OrderId: orderID})
	p.must(err)

	request := &cofferv1.HoldOrderRequest{OrderId: orderID, Revision: order.GetLastRevision() + 1, Currency: currency, Ttl: durationpb.New(ttl)}
	lines, flags := w.lines()
	for _, l := range lines {
		request.Lines = append(request.Lines, &cofferv1.PricedLine{LineId: l.GetLineId(), PriceMinor: new(l.GetPriceMinor())})
	}

	p.keep(func() {
		call(p, p.orders.HoldOrder, request, "order hold o --empty --currency", currency, "--revision", request.GetRevision(), flags)
	})
	p.at.page = page{revision: p.at.got.revision, due: p.at.got.due, wares: w}
}

func (p *product) payCart(e event) {
	request := &cofferv1.CommitOrderRequest{OrderId: orderID, PaymentId: paymentID(e.payment), Paid: e.visit.omits != "paid"}
	if e.visit.omits != "revision" {
		request.Revision = uint64(e.revision)
	}
	if e.visit.omits != "amount_minor" {
		request.AmountMinor = new(int64(e.amount))
	}

	call(p, p.orders.CommitOrder, request, "order commit o --payment", request.GetPaymentId(), "--revision", request.GetRevision(),
		when(request.GetPaid(), "--paid"), when(request.AmountMinor != nil, "--payment-amount", e.amount))
}

func (p *product) drain(taken amounts) {
	for k, amount := range taken {
		if amount == 0 {
			continue
		}

		rival := "rival-" + keys[k]
		hold := &cofferv1.HoldOrderRequest{
			OrderId: rival, Revision: 1, TotalMinor: new(int64(amount)), Currency: currency, Ttl: durationpb.New(ttl),
			Benefits: []*cofferv1.CartBenefit{{BenefitKey: "all", Code: codes[k], CodeType: codeTypes[k], AmountMinor: int64(amount)}},
		}
		call(p, p.orders.HoldOrder, hold, "order hold", rival, "--currency", currency, "--total", amount,
			fmt.Sprintf("--revision 1 --benefit all,code=%s,type=%s,amount=%d", codes[k], typeNames[k], amount))
		call(p, p.orders.CommitOrder, &cofferv1.CommitOrderRequest{OrderId: rival, Revision: 1, AmountMinor: new(int64)},
			"order commit", rival, "--revision 1 --payment-amount 0")
	}
}

// backup returns the position before the last n events, or nil if the shop could not resend those.
func (at *position) backup(n int) *position {
	for range n {
		if at.previous == nil || at.last.kind == drains || at.last.kind == restores {
			return nil
		}
		at = at.previous
	}
	return at
}

// loseStore goes back to a backup. All holds end during the outage, and again after it.
func (p *product) loseStore(backup *position) {
	p.print("# A restore loses", p.at.last.visit.back, "events. Calls are marked as resent until the store goes live.")
	p.restore(backup.rows)
	p.at.now = p.at.now.Add(time.Hour)
	p.restores++
	_, err := p.store.Cluster.SetIncarnation(p.t.Context(), 1+p.restores)
	p.must(err)
	p.sleep(time.Minute)

	p.resending = true
	lines, _ := clogs.lines()
	_, err = p.orders.HoldCart(p.callContext(), &cofferv1.HoldCartRequest{OrderId: orderID, Currency: currency, Lines: lines})
	if connect.CodeOf(err) != connect.CodeUnavailable {
		p.t.Fatalf("a waiting store has answered HoldCart with the error %v\n%s", err, p.at.script())
	}

	// The shop does not know where the backup ends, and begins earlier.
	p.resendSince(backup.previous, func(event) bool { return true })
	p.resending = false

	p.print("# The store goes live.")
	_, err = p.store.Cluster.GoLive(p.t.Context())
	p.must(err)
	p.sleep(ttl + time.Minute)
}

// resendSince repeats the selected calls that follow a position, oldest first.
func (p *product) resendSince(start *position, selected func(event) bool) {
	var kept []*position
	for at := p.at.previous; at != start; at = at.previous {
		if at.resend != nil && selected(at.last) {
			kept = append(kept, at)
		}
	}

	for _, at := range slices.Backward(kept) {
		at.resend()
		if p.at.got.refusal == string(ledger.StaleRevision) {
			p.at.got = answer{}
		}
	}
}

func (p *product) callContext() context.Context {
	if !p.resending {
		return p.t.Context()
	}

	ctx, info := connect.NewClientContext(p.t.Context())
	info.RequestHeader().Set(client.ResentHeader, "true")
	return ctx
}
