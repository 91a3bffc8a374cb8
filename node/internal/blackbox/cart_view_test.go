package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	giftCardCode = "CARD-7K2M-9QXD-4HTP"
	lockedOut    = cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES
)

func (w helpDesk) view(req *cofferv1.HoldCartRequest, due int64, refused ...cofferv1.RefusalReason) *cofferv1.HoldCartResponse {
	w.Helper()
	cart, err := w.client.PriceCart(w.Context(), req)
	if err != nil {
		w.Fatal(err)
	}

	if cart.GetDueMinor() != due {
		w.Errorf("the view of order %q has %d due, want %d", req.GetOrderId(), cart.GetDueMinor(), due)
	}
	w.wantRefusals(cart, refused...)
	return cart
}

// twoDesks returns two nodes on one store.
func twoDesks(t *testing.T) (first, second helpDesk) {
	st := storetest.New(t)
	return newHelpDesk(t, st), newHelpDesk(t, st.OpenPeer(st.Engine, store.Options{Writer: "n2"}))
}

func TestViewLeavesNoOrder(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10})

	for _, order := range []string{"o", ""} {
		cart := w.view(shoesAndSocks(order, "ann", "TEN"), 9500)
		if cart.GetOrderId() != order || cart.GetRevision() != 0 || cart.GetHold() != nil || cart.GetExpireTime() != nil {
			t.Errorf("the view of order %q is %v, want no revision, hold or end", order, cart)
		}
	}

	w.expect("TEN", ampleFunds, ampleFunds, 0, 0, 0)
	_, err := w.client.GetOrder(t.Context(), &cofferv1.GetOrderRequest{OrderId: "o"})
	w.refused(err, ledger.ReservationNotFound)

	_, err = w.client.HoldCart(t.Context(), shoesAndSocks("", "ann", "TEN"))
	if field := w.refused(err, ledger.InvalidArgument).GetField(); field != "order_id" {
		t.Errorf("a hold without an order is rejected for the field %q", field)
	}
}

func TestViewShowsAChangeWithinASecond(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change  func(w helpDesk)
		due     int64
		refused []cofferv1.RefusalReason
	}{
		"a paused code": {func(w helpDesk) {
			w.check(w.client.UpdateCode(w.Context(), &cofferv1.UpdateCodeRequest{Code: "TEN", Paused: new(true)}))
		}, 10500, []cofferv1.RefusalReason{invalidCode}},
		"a frozen campaign": {func(w helpDesk) {
			w.check(w.client.FreezeBudget(w.Context(), &cofferv1.FreezeBudgetRequest{Budget: "TEN", IdempotencyKey: "k"}))
		}, 10500, []cofferv1.RefusalReason{notAvailable}},
		"another discount": {func(w helpDesk) {
			w.check(w.client.UpdateBudget(w.Context(), &cofferv1.UpdateBudgetRequest{Budget: "TEN", IdempotencyKey: "k", Discount: &cofferv1.Discount{Percent: 5}}))
		}, 10000, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, other := twoDesks(t)
			w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10})
			w.view(shoesAndSocks("first", "ann", "TEN"), 9500)

			c.change(other)
			w.store.Clock.Advance(time.Second)
			w.view(shoesAndSocks("second", "ben", "TEN"), c.due, c.refused...)
		})
	}
}

func TestViewCountsALimitOfTwoCampaigns(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("FIRST", ampleFunds, &cofferv1.Discount{Percent: 10, Automatic: true, Combines: true}, oncePer("customer"))
	w.launch("SECOND", ampleFunds, &cofferv1.Discount{AmountMinor: 500, Automatic: true, Combines: true}, oncePer("customer"))

	w.view(shoesAndSocks("o", "ann"), 9500, notAvailable)
	w.hold(shoesAndSocks("o", "ann"), 9500, notAvailable)
}

func TestHoldIsExactAfterAView(t *testing.T) {
	t.Parallel()
	w, other := twoDesks(t)
	w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10})
	w.launch("SALE", 500, &cofferv1.Discount{AmountMinor: 500, Automatic: true, Combines: true})

	other.hold(shoesAndSocks("holder", "ben"), 10000)
	w.view(shoesAndSocks("o", "ann", "TEN"), 9500, notAvailable)

	// Within the same second, the sale has funds again, and the code is paused.
	w.check(other.client.ReleaseOrder(t.Context(), &cofferv1.ReleaseOrderRequest{OrderId: "holder"}))
	w.check(other.client.UpdateCode(t.Context(), &cofferv1.UpdateCodeRequest{Code: "TEN", Paused: new(true)}))
	w.hold(shoesAndSocks("o", "ann", "TEN"), 10000, invalidCode)
}

func TestSupportSeesTheCodesThatAViewRefused(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10}, oncePer("customer"))
	w.launch("SALE", 100, &cofferv1.Discount{Percent: 20, Automatic: true})

	w.view(shoesAndSocks("guest", "", "TEN"), 10500, needsLogin, notAvailable)
	w.view(shoesAndSocks("", "", "TEN"), 10500, needsLogin, notAvailable)

	w.wantRows(w.client, "guest", "1 code TEN of campaign TEN was refused: the shopper was not logged in")
	w.wantCounts("TEN", "1 CODE_REFUSED/CUSTOMER_REQUIRED")
	w.wantCounts("SALE", "")
}

func TestViewsCountGuesses(t *testing.T) {
	t.Parallel()
	w, other := twoDesks(t)
	w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 5000, nil), Code: giftCardCode})

	for _, node := range []helpDesk{w, other} {
		node.view(shoesAndSocks("", "eve", "TEN"), 9500)
		node.view(shoesAndSocks("", "eve", giftCardCode), 5500)
	}

	// Views and holds share the ten guesses.
	for i := range 5 {
		other.hold(shoesAndSocks("o", "eve", fmt.Sprint("HELD-", i)), 10500, invalidCode)
		w.view(shoesAndSocks("", "eve", fmt.Sprint("VIEWED-", i)), 10500, invalidCode)
	}

	// No node answers for a secret code. The other node learns within a second that it must not answer for a shared one.
	other.view(shoesAndSocks("", "eve", giftCardCode), 10500, lockedOut)
	w.view(shoesAndSocks("", "eve", "TEN"), 10500, lockedOut)
	w.store.Clock.Advance(time.Second)
	other.view(shoesAndSocks("", "eve", "TEN"), 10500, lockedOut)
	other.view(shoesAndSocks("", "ann", "TEN"), 9500)

	w.store.Clock.Advance(10 * time.Minute)
	other.view(shoesAndSocks("", "eve", "TEN"), 9500)
	w.audit()
}

func TestAnonymousViewsShareTheirGuesses(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("TEN", ampleFunds, &cofferv1.Discount{Percent: 10})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 5000, nil), Code: giftCardCode})

	for i := range 100 {
		w.view(shoesAndSocks("", "", fmt.Sprint("WRONG-", i)), 10500, invalidCode)
	}
	w.view(shoesAndSocks("", "", giftCardCode), 10500, lockedOut)
	w.view(shoesAndSocks("", "", "TEN"), 9500)
}

func TestHeldCardDoesNotLookSpent(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 15_000, nil), Code: giftCardCode})

	wantCard := func(balance, held int64) {
		t.Helper()
		card := w.checkCode(giftCardCode, "ann")
		if !card.GetValid() || card.GetBalanceMinor() != balance || card.GetHeldMinor() != held {
			t.Errorf("the card is %v, want a balance of %d and %d held", card, balance, held)
		}
	}
	wantCard(15_000, 0)

	w.hold(shoesAndSocks("first", "ann", giftCardCode), 0)
	wantCard(4500, 10_500)
	if got := w.view(shoesAndSocks("second", "ann", giftCardCode), 6000).GetApplied()[0].GetHeldElsewhereMinor(); got != 10_500 {
		t.Errorf("the second cart says that others hold %d, want 10500", got)
	}
	if got := w.view(shoesAndSocks("first", "ann", giftCardCode), 0).GetApplied()[0].GetHeldElsewhereMinor(); got != 0 {
		t.Errorf("the first cart says that others hold %d, want 0", got)
	}

	w.hold(shoesAndSocks("second", "ann", giftCardCode), 6000)
	wantCard(0, 15_000)
	third := w.view(shoesAndSocks("third", "ann", giftCardCode), 10500, notAvailable)
	if message := third.GetRefused()[0].GetMessage(); !strings.Contains(message, "Another cart holds") {
		t.Errorf("the shopper reads %q", message)
	}

	for order, due := range map[string]int64{"first": 0, "second": 6000} {
		payment := &cofferv1.CommitOrderRequest{OrderId: order, Revision: 1, PaymentId: order, AmountMinor: &due, Paid: true}
		w.check(w.client.CommitOrder(t.Context(), payment))
	}
	spent := w.checkCode(giftCardCode, "ann")
	if r := spent.GetRejection(); spent.GetValid() || r.GetReason() != string(ledger.InsufficientBudget) || r.GetField() != "code" || r.GetValue() != "" {
		t.Errorf("the spent card is %v, want INSUFFICIENT_BUDGET for the code, and no amount, because a check has none", spent)
	}
}

func TestCardInDebtShowsOnlyWhatCanComeBack(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 1000, nil), Code: giftCardCode})
	for _, key := range []string{"first", "second"} {
		w.check(w.client.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "card", AmountMinor: 4750, Currency: "BRL", IdempotencyKey: key}))
	}
	w.hold(shoesAndSocks("o", "ann", giftCardCode), 0)

	w.check(w.client.VoidGrant(t.Context(), &cofferv1.VoidGrantRequest{Wallet: "card", Grant: "first", IdempotencyKey: "void"}))
	card := w.checkCode(giftCardCode, "bob")
	if !card.GetValid() || card.GetBalanceMinor() != 0 || card.GetHeldMinor() != 5750 {
		t.Errorf("the card is %v, want a balance of 0 and 5750 held", card)
	}
}
