package reportcmd

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func printRevenue(c *cli.Context, res *cofferv1.GetReportResponse) {
	if len(res.GetRevenue()) == 0 {
		c.Printf("no credits with a price or in a currency in this period\n")
	} else {
		printDeferred(c, res.GetRevenue())
	}

	for _, m := range res.GetRevenue() {
		if m.EndedMinor != nil {
			c.Printf("%s in %s: closing includes %s for credits that ended with the month\n",
				m.GetKind(), m.GetMonth(), terminal.Money(m.GetEndedMinor(), m.GetCurrency()))
		}
		if n := m.GetDiscountMinor(); n != 0 {
			c.Printf("%s in %s: redeemed with discounts of %s\n", m.GetKind(), m.GetMonth(), terminal.Money(n, m.GetCurrency()))
		}
		if n := m.GetUnrecordedMinor(); n != 0 {
			c.Printf("%s in %s: imported includes %s, the net change under a release that recorded no revenue\n",
				m.GetKind(), m.GetMonth(), terminal.Money(n, m.GetCurrency()))
		}
	}

	for _, m := range res.GetUnearned() {
		unit := m.GetCurrency()
		c.Printf("%s spent without revenue in %s: %s free, %s unpriced, %s unpaid\n", unit, m.GetMonth(),
			terminal.Major(m.GetFreeMinor(), unit), terminal.Major(m.GetUnpricedMinor(), unit), terminal.Major(m.GetUnpaidMinor(), unit))
	}
	printCutoff(c, res)
}

func printDeferred(c *cli.Context, rows []*cofferv1.RevenueRow) {
	amounts := []string{"opening", "sold", "imported", "issued", "transferred", "taken back", "revenue", "redeemed", "breakage", "closing"}
	t := c.Table(append([]string{"kind", "month", "currency"}, amounts...), amounts...)

	for _, m := range rows {
		line := []any{m.GetKind(), m.GetMonth(), m.GetCurrency()}
		for _, amount := range []int64{
			m.GetOpeningMinor(), m.GetSoldMinor(), m.GetImportedMinor(), m.GetIssuedMinor(), m.GetTransferredMinor(),
			m.GetTakenBackMinor(), m.GetRevenueMinor(), m.GetRedeemedMinor(), m.GetBreakageMinor(), m.GetClosingMinor(),
		} {
			line = append(line, terminal.Major(amount, m.GetCurrency()))
		}
		t.Row(line...)
	}

	t.Print()
	c.Printf("\n")
}
