package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// additions holds what up-to benefits take beyond what they have paid, by their keys.
type additions map[string]int64

// isCappedByLines reports whether b takes only what the other benefits leave of the lines that it names.
func (c cart) isCappedByLines(b *ledger.CartBenefit) bool {
	return b.UpTo && b.Scope != nil && c.paysTotal(b.Currency)
}

// fitToLines returns how much of added[b.Key] the lines of b have room for. Two gift cards name a line of 60. If the first
// holds 40, the second gets 20.
func (c cart) fitToLines(b *ledger.CartBenefit, added additions) int64 {
	wanted := added[b.Key]
	if wanted <= 0 || !c.isCappedByLines(b) {
		return wanted
	}

	// Each phase asks many times, and a division of 200 lines is slow.
	question := fmt.Sprintf("%d %#v", c.Revision, added)
	if amount, ok := c.order.fitted[question]; ok {
		return amount
	}

	benefits := c.requestedPayers(added)
	if i := slices.IndexFunc(benefits, func(p basket.Benefit) bool { return p.Benefit == b.Key }); i >= 0 {
		wanted -= basket.Excess(c.Command.Order.Lines, benefits, c.paidTable(), i, min(wanted, benefits[i].Amount))
	}

	if c.order.fitted == nil {
		c.order.fitted = map[string]int64{}
	}
	c.order.fitted[question] = wanted
	return wanted
}
