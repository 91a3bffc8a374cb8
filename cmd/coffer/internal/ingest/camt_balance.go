package ingest

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// camtAccount identifies the account of a statement.
type camtAccount struct {
	IBAN     string `xml:"Id>IBAN"`
	Other    string `xml:"Id>Othr>Id"`
	Currency string `xml:"Ccy"`
}

// camtTotals adds up the pages of a statement. Each page may state its own balances or those of all, so only the first
// opening and the last closing balance count.
type camtTotals struct {
	opening, net, closing  int64
	hasOpening, hasClosing bool
}

func (t *camtTotals) addPage(net int64, balances map[string]int64) {
	t.net += net

	for _, code := range []string{"OPBD", "PRCD"} {
		if !t.hasOpening {
			t.opening, t.hasOpening = balances[code]
		}
	}
	if closing, ok := balances["CLBD"]; ok {
		t.closing, t.hasClosing = closing, true
	}
}

// checkBalances adds the page that has just been read. After the last page, the entries must lead to the closing balance.
func (c *camtParser) checkBalances(account camtAccount) error {
	t := cmp.Or(c.unfinished[account], &camtTotals{})
	t.addPage(c.net, c.balances)

	continues := c.pages.split && c.pages.last > 0 || c.messagePages.last > 0
	if continues {
		c.unfinished[account] = t
		return nil
	}
	delete(c.unfinished, account)

	lacksPages := c.pages.split && c.pages.missing || c.messagePages.split && c.messagePages.missing
	difference := t.closing - t.opening - t.net
	if lacksPages || !t.hasOpening || !t.hasClosing || difference == 0 {
		return nil
	}

	text := func(minor int64) string { return terminal.Money(minor, c.currency) }
	return fmt.Errorf("a statement that ends at line %d opens with %s and closes with %s, but its entries add up to %s: "+
		"some are missing or altered, with a difference of %s", c.line(), text(t.opening), text(t.closing), text(t.net), text(difference))
}
