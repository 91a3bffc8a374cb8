package console_test

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestPreviewedRefusalHasItsStatus(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	for path, title := range map[string]string{
		"unfreeze?id=SPRING":                      "Budget illegal state",
		"release?id=o-1&benefit=coupon&attempt=1": "COMMIT took 12.50 BRL",
	} {
		p := b.open(path)
		if p.has(t, title); p.status != http.StatusConflict {
			t.Errorf("%s has status %d, want 409", path, p.status)
		}
	}
	b.open("refund?id=o-1&benefit=coupon&attempt=1&amount=15.00&reason=x").has(t, "Amount 15.00 BRL", "(allowed: 10.00 BRL)")
}

// Every action is requested and submitted for missing targets and wrong states, with valid and invalid values.
func TestNoActionAnswers500(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	token := b.open("freeze?id=SPRING").field("form")
	for action := range console.Actions() {
		for _, query := range []string{
			"",
			"id=SPRING&reason=x&amount=1.00&buckets=2&version=99",
			"id=o-1&benefit=coupon&attempt=1&reason=x&amount=99.00&command=commit",
			"id=j-1&benefit=$job&attempt=1&reason=x",
			"id=%ff&reason=%ff&benefit=%ff&queue=%ff&sink=%ff&source=%ff&event=%ff",
		} {
			form, err := url.ParseQuery(query)
			if err != nil {
				t.Fatal(err)
			}
			form.Set("form", token)
			for method, p := range map[string]*page{"GET": b.open(action + "?" + query), "POST": b.answer(b.PostForm(b.at+"/"+action, form))} {
				if p.status == http.StatusInternalServerError || strings.Contains(p.body, "The server failed") {
					t.Errorf("%s %s?%s has status %d", method, action, query, p.status)
				}
			}
		}
	}
}

func TestUnconfirmedRegionsAreNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	b.fill(b.open("freeze?id=WORLD"), "reason", "fraud").has(t, "The campaign is frozen. These regions have not confirmed the change, and may not apply it yet: us.")
}

// silentRegion simulates an unresponsive region named us.
type silentRegion struct{ server.Sharing }

func (silentRegion) ConfirmState(context.Context, ledger.BudgetID) (confirmed, unconfirmed []string, err error) {
	return nil, []string{"us"}, nil
}

func (silentRegion) ConfirmTerms(context.Context, ledger.BudgetID, ledger.Changes) (confirmed, unconfirmed []string, err error) {
	return nil, []string{"us"}, nil
}

func (silentRegion) ConfirmCode(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, []string{"us"}, nil
}

func (silentRegion) ConfirmRevocation(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, []string{"us"}, nil
}

func (silentRegion) ShareCode(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, []string{"us"}, nil
}

// ConfirmLimit reports that no limit is shared.
func (silentRegion) ConfirmLimit(context.Context, string, string) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func TestOrderPageSaysWhyACodeWasRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Support)
	b := newBrowser(t, serve(t, w.node(t)))
	c := w.client(b.at, "operator")

	w.Must(storetest.Create("TEN", 1, ledger.Policy{}))
	w.Must(storetest.OnBudget(ledger.OpFund, "TEN", "k", 10_000))
	terms := &cofferv1.CodeTerms{Payload: `{"percent":10,"minimum_minor":5000}`}
	if _, err := c.CreateCode(t.Context(), &cofferv1.CreateCodeRequest{Budget: "TEN", Code: "SAVE10", Terms: terms}); err != nil {
		t.Fatal(err)
	}

	cart := &cofferv1.HoldCartRequest{
		OrderId: "o", Customer: "c-1", Currency: "BRL", Codes: []string{"save10"}, Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(2000))}},
	}
	for range 3 {
		if _, err := c.HoldCart(t.Context(), cart); err != nil {
			t.Fatal(err)
		}
	}
	w.catchUp()

	b.login(w.tokens["support"], "")
	const why = "the goods that it is for cost less than 50.00 BRL"
	order := b.open("order?id=o")
	order.has(t, "Code SAVE10 of campaign TEN was refused: "+why, "refused ×3", "view code")
	if rows := strings.Count(order.body, why); rows != 1 {
		t.Errorf("the page gives the reason %d times, want once", rows)
	}

	b.open("customer?id=c-1").has(t, "Cart below the minimum", why, "order?id=o")
	b.open("budget?id=TEN").has(t, "Cart below the minimum", `<dt>Refusals</dt><dd><a href="#refusals">3<`)
}
