package order

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// repeatsGross reports whether b states what was paid before a refund. A caller that was written for format 3 means
// "no change" by that, and any other means an increase.
func (c cart) repeatsGross(b *ledger.CartBenefit, leg ledger.Leg) bool {
	return leg.Reversed > 0 && b.Amount == leg.Committed && !c.Command.Order.Net
}

// isAmbiguous reports whether a gross amount could mean either. It does not if the cart has another reason to be sent,
// and says nothing new about this benefit.
func (c cart) isAmbiguous(b *ledger.CartBenefit, a *ledger.Attempt) bool {
	if !c.repeatsGross(b, a.Leg) {
		return false
	}

	sameQuote := b.Quote == nil || a.HasQuote(b.Quote)
	return !sameQuote || !slices.ContainsFunc(c.benefits(), c.addsToPaid)
}

// addsToPaid reports whether b is new or raised, compared with the paid order.
func (c cart) addsToPaid(b ledger.CartBenefit) bool {
	a := c.active(&b)
	return a == nil || !revision.IsPaid(a) || c.gross(&b) > a.Leg.Committed
}

// gross returns the requested amount of b with its refunds, because the ledger never lowers what was committed.
func (c cart) gross(b *ledger.CartBenefit) int64 {
	leg := c.continued(b)
	if c.repeatsGross(b, leg) {
		return b.Amount
	}
	return b.Amount + leg.Reversed
}

// grossNote tells the sender of an accepted HoldOrder which of its amounts were taken as gross.
func grossNote(c call) string {
	request := c.command.Order
	if c.command.Op != ledger.OpHoldOrder || request.Net || !c.History.IsOrder() {
		return ""
	}

	var notes []string
	for _, b := range request.Benefits {
		cost := c.History.Current().Cost(b.Key)
		if cost != nil && cost.State == revision.Spent && cost.Refunded > 0 && cost.Amount == b.Amount {
			const format = "benefit %s stays at %s, because its amount is what was paid before a refund; set net to raise it"
			notes = append(notes, fmt.Sprintf(format, ledger.Excerpt(b.Key), money.Text(cost.Amount-cost.Refunded, b.Currency)))
		}
	}
	return strings.Join(notes, "; ")
}
