package orders

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

func withTotal(c ledger.Command) ledger.Command {
	stateTotal(&c)
	return c
}

func paying(order string, amount int64) ledger.Command {
	c := whole(ledger.OpCommitOrder, order, 0)
	c.ID, c.Order.Paid, c.Order.Amount = "pay", true, &amount
	return c
}

// These are the round trips of TestRoundTripsOfCheckout.
func TestTotalsTakeNoRoundTrip(t *testing.T) {
	atDistance(t, func(admin *shop) {
		s, shared := admin.sale()
		admin.wallet("credit", 100)
		s.heartbeat()

		s.runsIn(2, withTotal(own("a", 1, shared, card("credit", 10))))
		shared.Amount++
		s.runsIn(2, withTotal(own("a", 2, shared, card("credit", 9))))
		s.runsIn(2, paying("a", 85))

		wantValue(s.t, "verdict", s.must(paying("a", 85)).Order.Bill.Verdict, ledger.VerdictShip)
	})
}

// The test engine fails a transaction that reads in a loop.
func TestUnbalancedOrdersReadTogether(t *testing.T) {
	atDistance(t, func(admin *shop) {
		s, shared := admin.sale()

		var holds, payments, reversals []ledger.Command
		for i := range 80 {
			id := fmt.Sprint("o", i)
			admin.wallet(id, 100)
			gift := admin.code(fmt.Sprintf("GIFT-4X7K-9PQM-2W%02d", i), id, coupon.GiftCard, coupon.Terms{})
			gift.CodeType = ledger.CodeTypeGiftCard

			reversal := whole(ledger.OpRefundOrder, id, 0)
			reversal.ID = "back"
			reversal.Order.Refund = &ledger.RefundRequest{Reversal: true, Everything: true, Payment: "pay"}

			holds = append(holds, withTotal(own(id, 1, shared, gift)))
			payments = append(payments, paying(id, 89))
			reversals = append(reversals, reversal)
		}

		all := func(cmds []ledger.Command, want ledger.Verdict) {
			for _, r := range s.orders.DoAll(s.t.Context(), cmds) {
				s.check(r.Err)
				wantValue(s.t, "verdict", r.Result.Order.Bill.Verdict, want)
			}
		}
		all(holds, ledger.VerdictUnpaid)
		all(payments, ledger.VerdictUnderpaid)
		all(reversals, ledger.VerdictUnpaid)
	})
}
