package console_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const linedPage = "order?id=lined"

// sellLined sells shoes of 60.00 and two socks of 20.00 each, for a coupon of 10.00, a card of 50.00 and a payment of 40.00.
func (s *till) sellLined() {
	ctx := context.Background()
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "lined"}))
	s.must(s.api.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "AUTUMN", AmountMinor: 1000, Currency: "BRL", IdempotencyKey: "for-lined"}))

	s.must(s.api.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: "lined", Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Attributes: map[string]string{"customer": "c-55", "email": "c-55@example.com"},
		Lines:      []*cofferv1.PricedLine{{LineId: "shoes", PriceMinor: new(int64(6000))}, {LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000))}},
		Benefits:   []*cofferv1.CartBenefit{discount("coupon", 1000), {BenefitKey: "card", Wallet: "card-1", AmountMinor: 5000}},
	}))
	s.payTotal("lined", "pi_9", 4000)
}

// returnSock makes that order owe 8.00.
func (s *till) returnSock() {
	s.must(s.api.RefundOrder(context.Background(), &cofferv1.RefundOrderRequest{
		OrderId: "lined", RefundId: "sock", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}},
	}))
}

func changeRow(name, now, after string) string {
	return name + `<td class="num">` + now + ` BRL<td class="num"><b>` + after + " BRL"
}

func TestReturnShowsWhoGetsWhat(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()

	p := b.open(linedPage)
	p.has(t, "20.00 BRL of card, 4.00 BRL of coupon", `href="return?id=lined"`)
	p.omits(t, "refund-order", "<dt>Owed")

	preview := b.preview(b.open("return?id=lined"), sockUnits, "2", "fee", "1.00", "reason", "torn")
	preview.has(t, changeRow("Refund of card", "0.00", "20.00"), changeRow("Refund of coupon", "0.00", "4.00"))
	preview.has(t, changeRow("Owed to the customer", "0.00", "15.00"), changeRow("The order's total", "100.00", "61.00"))
	b.open("owing").has(t, "No order owes")

	for range 2 {
		b.fill(preview).has(t, "The return was recorded.", "Owed</dt><dd>15.00", "2 × socks, less a fee of 1.00 BRL")
	}
	b.open("owing").has(t, linedPage, "15.00 BRL")

	b.perform(linedPage, "payout", "payment", "pi_9", "amount", "15.00", "refund", "re_1").omits(t, "<dt>Owed")
	b.open("owing").omits(t, linedPage)
}

func TestGoodwillNamesItsLine(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()

	b.open("return?id=lined").part(`<select id="line"`, "</select>").text().has(t, "The whole order shoes socks")
	b.preview(b.open("return?id=lined"), sockUnits, "1", "line", "The whole order", "reason", "torn").omits(t, `role="alert"`, "The whole order")

	preview := b.preview(b.open("return?id=lined"), "goodwill", "10.00", "line", "socks", "reason", "torn")
	b.fill(preview).has(t, "Goodwill of 10.00 BRL, for socks")
	b.open("return?id=lined").has(t, "Up to 1, for 60.00 BRL", "Up to 2, for 30.00 BRL")
}

func TestReturnRejectsBadInput(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	form := b.open("return?id=lined")

	for want, values := range map[string][]string{
		"Either enter units":       {"fee", "1"},
		"choose Everything":        {sockUnits, "1", "extent", "Everything, with shipping"},
		"a whole number":           {sockUnits, "-1"},
		"have not come back":       {sockUnits, "3"},
		"the customer has given":   {sockUnits, "1", "fee", "18.01"},
		"Enter goodwill by itself": {sockUnits, "1", "goodwill", "1"},
		"choose the whole order":   {sockUnits, "1", "line", "socks"},
	} {
		b.preview(form, append(values, "reason", "torn")...).has(t, want)
	}
}

func TestStoreCreditPaysWhatIsOwed(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()

	form := b.open("store-credit?order=lined")
	form.has(t, `value="c-55"`, `value="8.00"`)
	b.preview(form, "amount", "8.01", "reason", "asked").has(t, "The order owes only 8.00 BRL.")

	preview := b.preview(form, "amount", "5.00", "reason", "asked")
	preview.has(t, "has no wallet yet")
	for range 2 {
		b.fill(preview).has(t, "Store credit of 5.00 BRL", "Owed</dt><dd>3.00")
	}

	b.perform(linedPage, "store-credit").omits(t, "<dt>Owed")
	b.open("customer?id=c-55").has(t, "8.00")
}

// A checkout can report any payment, and so make an order owe any amount. Only a grant turns that into value.
func TestOnlyRolesThatGrantGiveStoreCredit(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"w","currency":"BRL"}`,
		`ReservationService/HoldOrder {"order_id":"o","revision":1,"currency":"BRL","lines":[{"line_id":"a","price_minor":1000}]}`,
		`ReservationService/CommitOrder {"order_id":"o","revision":1,"amount_minor":1000,"paid":true,"payment_id":"made-up"}`,
		`ReservationService/RefundOrder {"order_id":"o","refund_id":"r","everything":true}`)

	var granting []string
	for role := range strings.FieldsSeq("auditor checkout finance gateway limiter marketing monitor operator proposer service support") {
		name := "as-" + role
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: name, Roles: []string{role}})

		grant := `CreditService/Grant {"wallet":"w","amount_minor":1,"currency":"BRL","order_id":"o","idempotency_key":"` + role + `"}`
		if !failed(o.try(name, grant)) {
			granting = append(granting, role)
		}
	}

	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "restricted", Roles: []string{"support"}, Budgets: []string{"w"}})
	o.refused(ledger.PermissionDenied, "restricted", `CreditService/Grant {"wallet":"w","amount_minor":1,"currency":"BRL","order_id":"o","idempotency_key":"k"}`)

	if want := []string{"operator", "service", "support"}; !slices.Equal(granting, want) {
		t.Errorf("the roles %v give store credit, want %v", granting, want)
	}
	if got := o.valueOf("balance_minor", o.do("operator", `CreditService/GetWallet {"wallet":"w"}`)); got != "3" {
		t.Errorf("the wallet has %s, want 3", got)
	}
}
