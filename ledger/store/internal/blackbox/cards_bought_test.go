package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

var buyingOrder = ledger.OrderKey{Tenant: "t1", Order: "o"}

// payForCards pays an order for gift cards of 100 each.
func (w importWorld) payForCards(units int64) {
	price := 100 * units
	lines := []ledger.PricedLine{{ID: "gift", Quantity: units, Price: price, GiftCard: true}}
	w.Must(
		ledger.Command{Op: ledger.OpHoldOrder, Key: buyingOrder, TTL: time.Hour, Order: &ledger.OrderCommand{Revision: 1, Total: &price, Currency: "BRL", Lines: lines}},
		ledger.Command{Op: ledger.OpCommitOrder, Key: buyingOrder, ID: "pay", Order: &ledger.OrderCommand{Revision: 1, Paid: true, Amount: &price}},
	)
}

func (w importWorld) sellWithOrder(wallet string, amount int64) (store.Card, error) {
	fund := onBudget(ledger.OpFund, "", "sale "+wallet, amount)
	return w.SellCard(w.t.Context(), store.CardRequest{Wallet: budgetID(wallet), Key: fund.ID, Order: buyingOrder.Order}, fund, "")
}

func (w importWorld) wallet(name string) ledger.Budget {
	b, err := w.Budget(w.t.Context(), budgetID(name))
	w.check(err)
	return b.Budget
}

func refundOfBuyingOrder(id string, request ledger.RefundRequest) ledger.Command {
	return ledger.Command{Op: ledger.OpRefundOrder, Key: buyingOrder, ID: id, Order: &ledger.OrderCommand{Refund: &request}}
}

var chargebackOfCards = refundOfBuyingOrder("dispute", ledger.RefundRequest{Reversal: true, Everything: true, KeepWallets: true, Payment: "pay"})

// The engine of the tests fails a transaction that reads its cards one after the other.
func TestReversalFreezesTheMostCards(t *testing.T) {
	w := newImportWorld(t)
	w.payForCards(revision.MaxBoughtCards + 1)
	for i := range revision.MaxBoughtCards {
		_, err := w.sellWithOrder(fmt.Sprint("c", i), 100)
		w.check(err)
	}
	_, err := w.sellWithOrder("more", 100)
	wantCode(t, ledger.OperationLimit, err)

	wantAll := func(want ledger.BudgetState) {
		for i := range revision.MaxBoughtCards {
			if got := w.wallet(fmt.Sprint("c", i)).State; got != want {
				t.Fatalf("card %d is %s, want %s", i, got, want)
			}
		}
	}

	w.Must(chargebackOfCards)
	wantAll(ledger.BudgetFrozen)
	w.Must(ledger.Command{Op: ledger.OpUndoRefund, Key: buyingOrder, ID: "dispute", Order: &ledger.OrderCommand{}})
	wantAll(ledger.BudgetOpen)
	w.Audit()
}

// Nodes of release 0.10.0 could not read the new fields.
func TestCardsAndReturnsStoreNothingNewBeforeFormat11(t *testing.T) {
	t.Parallel()
	w := importWorld{storetest.NewAtFormat(t, schema.OldestFormat), t}
	w.payForCards(2)

	_, err := w.sellWithOrder("large", 201)
	wantCode(t, ledger.InvalidArgument, err)
	card, err := w.sellWithOrder("c", 100)
	w.check(err)
	_, _, err = w.RevokeCode(t.Context(), "t1", card.Code.ID, "stolen")
	w.check(err)

	w.Must(refundOfBuyingOrder("entered", ledger.RefundRequest{Goodwill: 5, Provisional: true}))
	results, err := w.Apply(t.Context(), nil, []ledger.Command{refundOfBuyingOrder("reported", ledger.RefundRequest{Goodwill: 5})})
	w.check(err)
	if r := results[0]; r.Err != nil || r.Result.Replayed {
		t.Errorf("the report is a repeat: %t, %v", r.Result.Replayed, r.Err)
	}

	w.Must(chargebackOfCards)
	if got := w.wallet("c"); got.Revoked || got.SoldWith != "" || got.State != ledger.BudgetOpen {
		t.Errorf("the card's row is %+v, want it without marks", got)
	}
	w.Audit()
}
