package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// viewAndHold holds a cart, after a view that must name the same region and refuse as many benefits.
func (w *world) viewAndHold(m *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	w.Helper()
	view, viewErr := w.client.PriceCart(w.Context(), m)
	held, err := w.client.HoldCart(w.Context(), m)

	if fmt.Sprint(viewErr) != fmt.Sprint(err) || view.GetRegion() != held.GetRegion() || len(view.GetRefused()) != len(held.GetRefused()) {
		w.Errorf("order %s has the view %v, %v, and the hold %v, %v", m.GetOrderId(), view, viewErr, held, err)
	}
	return held, err
}

func TestOnlyANewCartFollowsItsCode(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	if err := us.sell("sale"); err != nil {
		t.Fatal(err)
	}

	const localCard = "CARD-3C5V-8W2Z"
	eu.succeeds(eu.client.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: "local", IdempotencyKey: "sale", Code: localCard, AmountMinor: 1000, Currency: "BRL",
	}))

	hold := func(order string, attributes map[string]string, codes ...string) (*cofferv1.HoldCartResponse, error) {
		return eu.viewAndHold(&cofferv1.HoldCartRequest{
			OrderId: order, Currency: "BRL", Codes: codes, Attributes: attributes,
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(10000))}},
		})
	}
	wantOneRefused := func(cart *cofferv1.HoldCartResponse, err error) {
		t.Helper()
		eu.succeeds(cart, err)
		if len(cart.GetRefused()) != 1 {
			t.Errorf("the cart has refused %v, want one code", cart.GetRefused())
		}
	}

	_, err := hold("new", nil, foreignCard)
	eu.wantRejection(err, ledger.WrongRegion, "us")

	_, err = hold("away", map[string]string{ledger.HomeAttribute: "us"}, foreignCard, localCard)
	eu.wantRejection(err, ledger.WrongRegion, "us")

	wantOneRefused(hold("mixed", nil, foreignCard, localCard))

	eu.succeeds(hold("begun", nil))
	wantOneRefused(hold("begun", nil, foreignCard))
}

func TestCartFollowsItsStoreCreditHome(t *testing.T) {
	t.Parallel()
	eu, _ := askingRegions(t)
	hold := func(home string) (*cofferv1.HoldCartResponse, error) {
		cart := &cofferv1.HoldCartRequest{
			OrderId: "from-" + home, Currency: "BRL", Customer: "ann", UseWallet: true,
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(10000))}},
		}
		if home != "" {
			cart.Attributes = map[string]string{ledger.HomeAttribute: home}
		}
		return eu.viewAndHold(cart)
	}

	_, err := hold("us")
	eu.wantRejection(err, ledger.WrongRegion, "us")

	eu.succeeds(hold("eu"))
	eu.succeeds(hold(""))
	if asked := eu.questions.Load(); asked != 0 {
		t.Errorf("customers without store credit cause %d questions", asked)
	}
}
