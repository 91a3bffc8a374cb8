package blackbox

import (
	"errors"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestCardAnswersForOneReturnOfABatch(t *testing.T) {
	const price int64 = 5000

	w := newImportWorld(t)
	_, err := w.sell("ana", "c", price, 0)
	w.check(err)

	var returns []ledger.Command
	for _, id := range []string{"first", "second"} {
		key := ledger.OrderKey{Tenant: "t1", Order: id}
		lines := []ledger.PricedLine{{ID: "gift", Quantity: 1, Price: price, GiftCard: true}}
		cart := &ledger.OrderCommand{Revision: 1, Total: new(price), Currency: "BRL", Lines: lines}
		payment := &ledger.OrderCommand{Revision: 1, Paid: true, Amount: new(price)}
		w.Must(
			ledger.Command{Op: ledger.OpHoldOrder, Key: key, TTL: time.Hour, Order: cart},
			ledger.Command{Op: ledger.OpCommitOrder, Key: key, ID: "pay-" + id, Order: payment},
		)

		refund := &ledger.RefundRequest{Everything: true, Cards: ledger.ReturnedCards{Wallets: []string{"c"}}}
		returns = append(returns, ledger.Command{Op: ledger.OpRefundOrder, Key: key, ID: "r", Order: &ledger.OrderCommand{Refund: refund}})
	}

	results, err := w.Apply(t.Context(), nil, returns)
	w.check(err)

	if err := results[0].Err; err != nil {
		t.Errorf("the first return: %v", err)
	}
	if err := results[1].Err; !errors.Is(err, &ledger.Rejection{Code: ledger.InvalidArgument}) {
		t.Errorf("the second return: %v, want %s", err, ledger.InvalidArgument)
	}
	w.wantBalance("c", 0)
	w.Audit()
}
