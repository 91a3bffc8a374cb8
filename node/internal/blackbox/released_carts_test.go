package blackbox

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 3: codes, plans and carts.

const (
	storyCard   = "GIFT-7K2M-9QXD-4HTP"
	storyShared = "SAVE20"
)

// storyOfCodes leaves a shared code, a gift card, a stock of three codes of which one is claimed, and a wrong guess.
func (w release) storyOfCodes() {
	ctx := w.Context()
	w.budget("SHOP", 1, 10000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "SHOP", Code: storyShared, Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1}})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 5000, nil), Code: storyCard})
	campaign(w).generate("stock", "", 3, &cofferv1.CodeTerms{ValidFor: durationpb.New(1000 * time.Hour)})
	w.must(campaign(w).claim("c-1", "claim-1"))
	w.must(w.client.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: "TYPO", Attributes: map[string]string{"customer": "c-9"}}))
}

func (w release) finishCodes() {
	if again := answered(campaign(w).claim("c-1", "claim-1"))(campaign(w)); !again.GetReplayed() {
		w.Errorf("a repeated claim is not recognized: %v", again)
	}
	w.must(campaign(w).claim("c-2", "claim-2"))
	campaign(w).expectStock(1, 2, 0, 0, 2)
	if got := w.checkCode(storyShared, "cart-paid"); got.GetValid() {
		w.Errorf("a customer may use the shared code again: %v", got)
	}
}

// storyOfPlans leaves a monthly plan of 100 credits, of which 30 are spent. Up to 50 roll over.
func (w release) storyOfPlans() {
	ctx := w.Context()
	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "subscriber", Currency: "CREDIT"}))
	plan, use := monthly("plan-1", 100, 50, "2026-02-05T00:00:00Z", "UTC"), charge("subscribed", 30)
	plan.Wallet, use.Wallet = "subscriber", "subscriber"
	w.must(w.client.SetPlan(ctx, plan))
	w.ok(w.client.Charge(ctx, use))
}

func (w release) finishPlans() {
	w.goTo("2026-03-05T01:00:00Z")
	if wallet, err := w.client.GetWallet(w.Context(), &cofferv1.GetWalletRequest{Wallet: "subscriber"}); err != nil || wallet.GetWallet().GetBalanceMinor() != 150 {
		w.Errorf("the wallet is %v, %v; want 100 renewed and 50 rolled over", wallet, err)
	}
}

// holdStory sends a revision with the shared code and, unless card is 0, the gift card. The order's ID is its customer.
func (w release) holdStory(order string, revision uint64, coupon, card int64) error {
	req := cartWithCodes(revision, codeBenefit("coupon", storyShared, coupon))
	if card > 0 {
		req.Benefits = append(req.Benefits, cardBenefit("card", storyCard, card))
	}
	req.TotalMinor = totalWith(req.GetBenefits()...)
	req.OrderId, req.Attributes["customer"], req.Ttl = order, order, durationpb.New(48*time.Hour)
	return lastError(w.client.HoldOrder(w.Context(), req))
}

// storyOfCarts leaves a cart in each state, named after it.
func (w release) storyOfCarts() {
	w.must(nil, w.holdStory("cart-held", 1, 50, 0))
	w.must(nil, w.holdStory("cart-held", 2, 100, 10))

	w.must(nil, w.holdStory("cart-paid", 1, 200, 0))
	w.must(w.commitDue("cart-paid", "first"))
	w.must(nil, w.holdStory("cart-paid", 2, 200, 20))

	w.must(nil, w.holdStory("cart-paying", 1, 400, 40))
	w.pay("cart-paying", "cart-paying")
	w.must(nil, w.holdStory("cart-waiting", 1, 800, 80))
	w.pay("cart-waiting", "cart-waiting", func(r *cofferv1.StartPaymentRequest) { r.NotSent = true })
	w.refused(w.holdStory("cart-refused", 1, 20000, 0), ledger.InsufficientBudget)

	// The node stops after it has recorded a change, and before it has run the steps.
	w.store.Must(ledger.Command{
		Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: "t1", Order: "cart-changing"}, TTL: 48 * time.Hour,
		Order: &ledger.OrderCommand{Revision: 1, Total: new(int64(2000)), Lines: oneLine(2000), Currency: "BRL", Benefits: []ledger.CartBenefit{
			{Key: "coupon", Budget: storetest.Budget("SHOP"), Amount: 1600, Currency: "BRL"},
			{Key: "shipping", Budget: storetest.Budget(w.budget("SHIP", 1, 1000, nil)), Amount: 7, Currency: "BRL"},
		}},
	})
	w.expect("SHOP", 10000, 8500, 1300, 200, 0)
	w.expect("card", 5000, 4850, 150, 0, 0)
}

func (w release) finishCarts() {
	w.expect("SHOP", 10000, 6900, 2900, 200, 0) // a pass has completed the change
	w.refused(w.holdStory("cart-refused", 1, 20000, 0), ledger.InsufficientBudget)
	w.refused(w.holdStory("cart-held", 1, 50, 0), ledger.StaleRevision)
	pricedOrder{w, "cart-paid"}.wantReplay(answered(w.client.CommitOrder(w.Context(), &cofferv1.CommitOrderRequest{OrderId: "cart-paid", PaymentId: "first"}))(w.world))
	w.expect("card", 5000, 4850, 150, 0, 0)

	for _, order := range []string{"cart-held", "cart-paid", "cart-changing"} {
		w.must(w.commitDue(order, "for-"+order))
	}
	w.report("cart-paying", "", succeeded)
	w.report("cart-waiting", "", failed)
	w.expect("SHOP", 10000, 7700, 0, 2300, 0)
	w.expect("SHIP", 1000, 993, 0, 7, 0)
	w.expect("card", 5000, 4930, 0, 70, 0)
}
