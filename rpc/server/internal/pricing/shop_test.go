package pricing

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const currency = "USD"

// tester is a *testing.T or a *rapid.T.
type tester interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// expect compares two values as they print.
func expect(t tester, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func expectMessage(t tester, what string, got, want proto.Message) {
	t.Helper()
	if !proto.Equal(got, want) {
		t.Errorf("%s:\n got %v\nwant %v", what, got, want)
	}
}

type (
	line      = cofferv1.CartLine
	lines     = []*cofferv1.CartLine
	discounts = []*cofferv1.CartDiscount
)

func goods(id string, price int64) *line { return &line{LineId: id, PriceMinor: new(price)} }
func shipping(id string, price int64) *line {
	return &line{LineId: id, PriceMinor: new(price), Shipping: true}
}

func taxed(l *line, percent float64) *line { l.TaxPercent = percent; return l }
func closed(l *line) *line                 { l.NoDiscount = true; return l }
func boughtCard(l *line) *line             { l.GiftCard = true; return l }

func own(campaign string, amount int64, lineIDs ...string) *cofferv1.CartDiscount {
	return &cofferv1.CartDiscount{Campaign: campaign, AmountMinor: amount, LineIds: lineIDs}
}

// code is what the store knows of a valid code.
type code struct {
	kind            coupon.Kind
	budget, payload string
	available       int64
	// campaign is the discount of the budget.
	campaign string
}

func couponOf(campaign, payload string) code {
	return code{kind: coupon.Shared, budget: campaign, payload: payload}
}

func cardOf(wallet string, available int64) code {
	return code{kind: coupon.GiftCard, budget: wallet, available: available}
}

func (c code) checked(currency string) Checked {
	stored := &coupon.Code{ID: "cd_1", Kind: c.kind, Budget: ledger.ParseBudget("t", c.budget), Terms: coupon.Terms{Payload: c.payload}}
	return Checked{Code: stored, Currency: currency, Discount: c.campaign, Available: c.available}
}

// basket is a request whose codes are all valid. They are typed as CODE-0000, CODE-0001 and so on.
type basket struct {
	lines lines
	own   discounts
	codes []code
	// wallet is the customer's store credit, or 0.
	wallet int64
}

func newCart(t tester, m *cofferv1.HoldCartRequest) *Cart {
	t.Helper()
	c, r := New(m)
	if r != nil {
		t.Fatalf("the request is rejected: %v", r)
	}
	return c
}

func (b basket) cart(t tester) *Cart {
	t.Helper()
	m := &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Lines: b.lines, Discounts: b.own}
	for i := range b.codes {
		m.Codes = append(m.Codes, fmt.Sprintf("CODE-%04d", i))
	}

	c := newCart(t, m)
	for i, known := range b.codes {
		c.Identify(c.Codes[i], known.checked(currency))
	}
	if b.wallet > 0 {
		c.AddWallet("ann", currency, b.wallet)
	}
	return c
}

// held lists the benefits of a hold, as in "coupon:TEN 10, card:A up to 50 of [a b]".
func held(p *Priced) string {
	var all []string
	for _, b := range p.Hold.GetBenefits() {
		text := b.GetBenefitKey()
		if b.GetUpTo() {
			text += " up to"
		}

		text += fmt.Sprint(" ", b.GetAmountMinor())
		if b.GetLineIds() != nil {
			text += fmt.Sprint(" of ", b.GetLineIds())
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// refused lists the reasons of the refused benefits, each with its minimum if it has one.
func refused(p *Priced) string {
	var all []string
	for _, b := range p.refusedMessages() {
		text := strings.TrimPrefix(b.GetReason().String(), "REFUSAL_REASON_")
		if b.GetMinimumMinor() != 0 {
			text += fmt.Sprint(" ", b.GetMinimumMinor())
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// each returns one field of each item.
func each[T, F any](items []T, field func(T) F) (fields []F) {
	for _, item := range items {
		fields = append(fields, field(item))
	}
	return fields
}

func lineDiscounts(p *Priced) []int64 {
	return each(p.prices, (*cofferv1.CartLinePrice).GetDiscountMinor)
}
func lineTaxes(p *Priced) []int64 { return each(p.prices, (*cofferv1.CartLinePrice).GetTaxMinor) }
