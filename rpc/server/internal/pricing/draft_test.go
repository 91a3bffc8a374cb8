package pricing

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// assumingTen returns goods of 100 whose code is assumed to give 10 %.
func assumingTen(t *testing.T) *Cart {
	t.Helper()
	c := newCart(t, &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Lines: lines{goods("a", 100)}, Codes: []string{"CODE-0000"}})
	expect(t, "the code applies", c.Assume(couponOf("TEN", `{"percent":10}`).checked(currency).Parsed()), true)
	return c
}

func TestPriceKeepsTheChoiceOfAssume(t *testing.T) {
	c := assumingTen(t)
	chosen := c.drafted.chooseAmongAll()

	c.AddWallet("ann", currency, 500)
	p := c.Price()
	expect(t, "the hold", held(p), "coupon:TEN 10, wallet up to 90")
	expect(t, "the choice is reused", &p.stack.layers[0] == &chosen.layers[0], true)
}

func TestPriceFollowsEachChangeOfADiscount(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Cart)
		want   string
	}{
		{"a sale is added", func(c *Cart) { c.AddAutomatic(Offer{Campaign: "SALE", Terms: &cofferv1.Discount{Percent: 20}}) }, "discount:SALE 20"},
		{"the code is refused", func(c *Cart) { c.Codes[0].Refuse(ledger.RefuseCode(ledger.CodeUnknown)) }, ""},
		{"the code needs a login", func(c *Cart) { c.Codes[0].RequireLogin(ledger.RefuseCode(ledger.CodeNeedsCustomer)) }, ""},
		{"its campaign runs out", func(c *Cart) { c.Price().Reject(rejectionOf(ledger.InsufficientBudget, "coupon:TEN")) }, ""},
		{"it has other terms", func(c *Cart) { c.Identify(c.Codes[0], couponOf("TEN", `{"percent":5}`).checked(currency)) }, "coupon:TEN 5"},
	} {
		cart := assumingTen(t)
		c.change(cart)
		expect(t, "the hold after "+c.name, held(cart.Price()), c.want)
	}
}

func TestCartsShareParsedTerms(t *testing.T) {
	checked := couponOf("TEN", `{"percent":10}`).checked(currency).Parsed()
	c := assumingTen(t)

	c.Identify(c.Codes[0], checked)
	expect(t, "the terms are shared", c.Codes[0].terms == checked.parsed.terms, true)
}
