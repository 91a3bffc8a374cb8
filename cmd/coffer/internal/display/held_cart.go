package display

import (
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Cart prints the result of a HoldCart as a receipt.
func Cart(c *cli.Context, cart *cofferv1.HoldCartResponse) error {
	warnOfRegion(c, cart.GetRegion())

	return c.Show(cart, func() {
		c.Printf("order %s, revision %d\n\n", cart.GetOrderId(), cart.GetRevision())
		printReceipt(c, cart)
	})
}

// PricedCart prints the result of a PriceCart as a receipt.
func PricedCart(c *cli.Context, cart *cofferv1.HoldCartResponse) error {
	warnOfRegion(c, cart.GetRegion())

	return c.Show(cart, func() { printReceipt(c, cart) })
}

// Listing prints the result of a PriceCart with each_line, with a row for each line of its request.
func Listing(c *cli.Context, req *cofferv1.HoldCartRequest, listing *cofferv1.HoldCartResponse) error {
	return c.Show(listing, func() {
		currency := listing.GetCurrency()
		t := c.Table([]string{"item", "price", "discount", "due", "currency", "campaigns"}, "price", "discount", "due")

		for i, l := range listing.GetLines() {
			price, discount := req.GetLines()[i].GetPriceMinor()+l.GetTaxMinor(), l.GetDiscountMinor()
			t.Row(l.GetLineId(), terminal.Major(price, currency), terminal.Major(discount, currency), terminal.Major(price-discount, currency),
				currency, strings.Join(l.GetLabels(), ", "))
		}
		t.Print()
	})
}

func printReceipt(c *cli.Context, cart *cofferv1.HoldCartResponse) {
	currency := cart.GetCurrency()
	t := c.Table([]string{"item", "amount", "currency"}, "amount")
	t.Row("total", terminal.Major(cart.GetTotalMinor(), currency), currency)
	for _, b := range cart.GetApplied() {
		t.Row(b.GetLabel(), terminal.Major(-b.GetAmountMinor(), currency), currency)
	}
	t.Row("due", terminal.Major(cart.GetDueMinor(), currency), currency)
	t.Print()

	for _, b := range cart.GetApplied() {
		if held := b.GetHeldElsewhereMinor(); held > 0 {
			c.Printf("other orders hold %s of %q\n", terminal.Money(held, currency), b.GetLabel())
		}
	}
	for _, b := range cart.GetRefused() {
		c.Printf("left out %q: %s\n", b.GetLabel(), b.GetMessage())
	}
	for _, miss := range cart.GetNearMisses() {
		c.Printf("near %q: %s\n", miss.GetLabel(), miss.GetMessage())
	}
	for _, remark := range cart.GetRemarks() {
		c.Printf("%s\n", remark.GetMessage())
	}
}
