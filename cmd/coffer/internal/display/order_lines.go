package display

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// lineTable prints who has paid for an order's priced lines.
func lineTable(c *cli.Context, res *cofferv1.GetOrderResponse) {
	o := res.GetOrder()
	major := func(amount int64) string { return terminal.Major(amount, o.GetCurrency()) }

	currencies := map[string]string{}
	for _, b := range o.GetBenefits() {
		currencies[b.GetBenefitKey()] = b.GetCurrency()
	}

	t := c.Table([]string{"line", "units", "price", "money", "benefits"}, "units", "price", "money")
	for _, l := range res.GetLines() {
		var shares []string
		for _, key := range slices.Sorted(maps.Keys(l.GetSharesMinor())) {
			if share := l.GetSharesMinor()[key]; share > 0 {
				shares = append(shares, key+" "+terminal.Major(share, cmp.Or(currencies[key], o.GetCurrency())))
			}
		}

		line := l.GetLine()
		t.Row(line.GetLineId(), line.GetQuantity(), major(line.GetPriceMinor()), major(l.GetMoneyMinor()), strings.Join(shares, ", "))
	}
	t.Print()
}

// returnNotes prints what returns are worth.
func returnNotes(c *cli.Context, currency string, refunds ...*cofferv1.OrderRefund) {
	text := func(amount int64) string { return terminal.Money(amount, currency) }

	for _, r := range refunds {
		returned := r.GetReturned()
		if returned == nil || r.GetState() != cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED {
			continue
		}

		var units []string
		for _, l := range returned.GetLines() {
			units = append(units, fmt.Sprintf("%d of %s", l.GetQuantity(), l.GetLineId()))
		}

		c.Printf("\n%s returns %s for %s", r.GetRefundId(), text(returned.GetPriceMinor()), cmp.Or(strings.Join(units, ", "), "no goods"))
		if line := returned.GetGoodwillLineId(); line != "" {
			c.Printf(", as goodwill for %s", line)
		}
		if taken := returned.GetGiftCardsTakenMinor(); taken > 0 {
			c.Printf("; gift cards of %s are taken back", text(taken))
		}
		if fee := returned.GetFeeMinor(); fee > 0 {
			c.Printf("; the shop keeps %s", text(fee))
		}
		c.Printf("; the customer gets %s in money\n", text(returned.GetOwedMinor()))
	}
}

func storeCredits(c *cli.Context, res *cofferv1.GetOrderResponse) {
	for _, credit := range res.GetStoreCredits() {
		amount := terminal.Money(credit.GetAmountMinor(), res.GetOrder().GetCurrency())
		c.Printf("\ngrant %s has paid %s of store credit into wallet %s\n", credit.GetGrant(), amount, credit.GetWallet())
	}
}
