package orders

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/order"
)

func TestStandInsSurviveACrashAfterEveryStep(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, budget := range []string{"A", "B", "C"} {
		s.budget(budget, 2, 10_000)
	}

	for n, interrupted := 1, true; interrupted; n++ {
		id := fmt.Sprint("o", n)
		s.must(hold(id, 1, itemized(named("x", "A", 0), 1, 6, 1, 4), named("y", "B", 20), named("z", "C", 30)))
		s.must(paidBy(id, "p1", 1))
		s.must(refundOf(id, "r", everything))
		edit := hold(id, 2, named("x", "B", 1), named("y", "C", 2), named("z", "A", 3))
		edit.Order.Lines = []ledger.PricedLine{{ID: "hat", Quantity: 1, Price: *edit.Order.Total}}
		s.must(edit)
		s.must(paidBy(id, "p2", 2))

		interrupted = s.crashAfter(n, undoOf(id, "r"))
		s.Audit()
		s.Clock.Advance(order.ResumeAfter + time.Second)
		s.orders.Due(t.Context(), tenant, 10)

		s.want(id, "x 0+1, x~1 0+10, y 0+2, y~1 0+20, z 0+3, z~1 0+30")
		s.wantRefund(refundOf(id, "shoes", unitsOf("shoes", 1)), ledger.RefundApplied, "x~1 6")
	}
}

// The test engine fails a transaction that reads in a loop.
func TestSharesOfAReversalReadTogether(t *testing.T) {
	t.Parallel()
	s := openSoleNode(t, newShop(t).Store)
	s.budget("sale", 1, 100)

	var cart []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits {
		cart = append(cart, itemized(named(fmt.Sprint("b", i), "sale", 0), 1, 1, 1, 1))
	}
	s.must(hold("o", 1, cart...))
	s.must(paidBy("o", "p1", 1))
	s.must(refundOf("o", "back", ledger.RefundRequest{Reversal: true, Everything: true, Payment: "p1"}))
	s.wantAvailable("sale", 100)

	s.must(paidBy("o", "p2", 1))
	s.wantAvailable("sale", 68)
}

func TestRefundsOfRedemptionsReadTogether(t *testing.T) {
	atDistance(t, func(admin *shop) {
		const n = 40
		s := openSoleNode(admin.t, admin.Store)
		s.customers(n)
		s.budget("sale", 1, 1000)
		code := s.code("WELCOME", "sale", coupon.Shared, coupon.Terms{PerCustomer: 1})

		refunds := forCustomers(n, func(id string) ledger.Command {
			redemption := s.redemption(code.Code, id)
			s.must(redemption)
			return on(ledger.OpReverse, redemption.Key.Order, redemption.Key.Benefit, "r", 20)
		})
		s.orders.DoAll(s.t.Context(), refunds)

		s.wantAvailable("sale", 1000)
		s.wantAvailable("c0", 100)
	})
}
