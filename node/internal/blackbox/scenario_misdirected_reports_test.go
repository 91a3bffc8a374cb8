package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func pricedCart(revision uint64, benefits ...*cofferv1.CartBenefit) *cofferv1.HoldOrderRequest {
	cart := cartFrom("eu", revision, benefits...)
	cart.TotalMinor = new(int64(10000))
	return cart
}

func TestMisdirectedReportOpensACase(t *testing.T) {
	t.Parallel()
	pay := func(revision uint64, amount *int64) func(*askingRegion) error {
		return func(r *askingRegion) error {
			_, err := r.client.CommitOrder(r.Context(), &cofferv1.CommitOrderRequest{
				OrderId: "o-1", Revision: revision, PaymentId: "p-1", Paid: true, AmountMinor: amount,
			})
			return err
		}
	}
	paid := func(eu, _ *askingRegion) { eu.succeeds(nil, pay(1, new(int64(9900)))(eu)) }

	for name, report := range map[string]struct {
		before func(eu, us *askingRegion)
		send   func(*askingRegion) error
	}{
		"payment without a currency": {func(_, _ *askingRegion) {}, pay(1, new(int64(9900)))},
		"payment of a misdirected empty cart": {func(eu, us *askingRegion) {
			us.succeeds(us.client.HoldOrder(us.Context(), pricedCart(2)))
			eu.succeeds(eu.client.HoldOrder(eu.Context(), pricedCart(2)))
		}, pay(2, new(int64(10000)))},
		"payout": {paid, func(r *askingRegion) error {
			_, err := r.client.RefundOrder(r.Context(), &cofferv1.RefundOrderRequest{
				OrderId: "o-1", RefundId: "r-1", PaymentId: "p-1", PaymentAmountMinor: new(int64(9900)),
			})
			return err
		}},
		"chargeback": {paid, func(r *askingRegion) error {
			_, err := r.client.ReversePayment(r.Context(), &cofferv1.ReversePaymentRequest{
				OrderId: "o-1", ReversalId: "d-1", PaymentId: "p-1", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
			})
			return err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, us := askingRegions(t)
			eu.succeeds(eu.client.HoldOrder(t.Context(), pricedCart(1, springCoupon)))
			report.before(eu, us)

			for range 2 {
				us.wantRejection(report.send(us), ledger.WrongRegion, "eu")
				us.succeeds(nil, us.facts.Settle(t.Context(), "default", "o-1"))
			}
			us.wantCases()

			us.followUp(time.Minute)
			us.wantCases("region eu has the order, and has not heard of")

			eu.succeeds(nil, report.send(eu))
			us.followUp(0)
			us.wantCases()
			us.store.Audit()
		})
	}
}

func TestMisdirectedUnderpaymentNamesTheRegion(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	eu.succeeds(eu.client.HoldOrder(t.Context(), pricedCart(1, springCoupon)))

	us.cut.Store(true)
	us.succeeds(us.client.HoldOrder(t.Context(), pricedCart(2)))
	us.succeeds(us.client.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{
		OrderId: "o-1", Revision: 2, PaymentId: "p-1", Paid: true, AmountMinor: new(int64(8000)),
	}))

	us.cut.Store(false)
	us.followUp(time.Minute)
	us.wantCases(`ORDER_UNCLEAR: region eu has order "o-1"`)
	us.store.Audit()
}
