package console_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// buy pays for a coat of 50.00, of which that much is due. more holds further fields of the cart.
func (o *office) buy(order, currency string, due int, more string) {
	o.do("operator",
		fmt.Sprintf(`ReservationService/HoldCart {"order_id":%q,"currency":%q,"lines":[{"line_id":"coat","price_minor":5000}],%s}`, order, currency, more),
		fmt.Sprintf(`ReservationService/CommitOrder {"order_id":%q,"revision":1,"payment_id":%[1]q,"amount_minor":%d,"paid":true}`, order, due))
	o.catchUp()
}

func TestCampaignShowsItsSalesByCode(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)
	b := o.browserOf(t, "marketing")
	b.open("budget?id=SPRING").lacks(t, "Sales by code")

	o.buy("coded", "BRL", 4500, `"customer":"ann","codes":["SAVE10"]`)
	b.open("budget?id=SPRING").has(t, "Sales by code",
		`>SAVE10</a><td class="num">1<td class="num">50.00<td class="num">5.00`,
		`Without a code<td class="num">2<td class="num">150.01<td class="num">20.00`)
}

func TestGoodwillInASecondCurrency(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"c-1","currency":"USD"}`,
		`CreditService/Grant {"wallet":"c-1","currency":"USD","amount_minor":2000,"idempotency_key":"usd"}`)
	o.buy("earlier", "USD", 5000, `"customer":"c-1"`)
	o.Clock.Advance(time.Minute)
	o.buy("last", "EUR", 5000, `"customer":"c-1"`)

	b := o.browserOf(t, "operator")
	form := b.open("goodwill?id=c-1")
	form.has(t, `value="EUR"`)
	b.fill(form, "amount", "15", "reason", "late").has(t, "The goodwill credit was given.")

	b.open("customer?id=c-1").has(t, `20.00 <span class="cur">USD`, `15.00 <span class="cur">EUR`, "Goodwill credit")
	o.buy("next", "EUR", 3500, `"customer":"c-1","use_wallet":true`)
	b.open("customer?id=c-1").has(t, `20.00 <span class="cur">USD`, `>0.00 <span class="cur">EUR`)
}

func TestOnlyAServiceHasACampaignPayForAGrant(t *testing.T) {
	t.Parallel()
	o := &office{world: newWorld(t, access.Operator, access.Support, access.Proposer, access.Service)}
	o.mux = o.node(t)
	o.at = serve(t, o.mux)
	o.do("operator",
		`BudgetService/CreateBudget {"budget":"BACK","currency":"BRL"}`,
		`BudgetService/FundBudget {"budget":"BACK","currency":"BRL","amount_minor":900,"idempotency_key":"BACK"}`,
		`CreditService/CreateWallet {"wallet":"ann","currency":"BRL"}`)

	const reward = `{"wallet":"ann","currency":"BRL","amount_minor":500,"idempotency_key":"o-1","campaign":"BACK"}`
	for _, role := range []string{"support", "proposer"} {
		o.refused(ledger.PermissionDenied, role, `CreditService/Grant `+reward)
		o.refused(ledger.PermissionDenied, role, `ReservationService/Preview {"grant":`+reward+`}`)
	}
	o.do("service", `CreditService/Grant `+reward)
}
