package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// sharesTotal reports whether b is one of the benefits whose sum the revision caps.
func (c cart) sharesTotal(b *ledger.CartBenefit) bool {
	return b.UpTo && (c.Command.Order.UpToTotal != 0 || c.paysTotal(b.Currency))
}

// sharedTotal returns the most that those benefits take together. They have one currency.
func (c cart) sharedTotal() int64 {
	stated := c.Command.Order.UpToTotal
	capped := slices.ContainsFunc(c.benefits(), func(b ledger.CartBenefit) bool { return b.UpTo && c.paysTotal(b.Currency) })

	switch {
	case !capped:
		return stated
	case stated == 0:
		return c.Room
	default:
		return min(stated, c.Room)
	}
}

// shareOfTotal returns the amount of a benefit that shares the total. It gets what the earlier ones leave, judging by
// what those hold now.
func (c cart) shareOfTotal(b *ledger.CartBenefit) int64 {
	left := c.sharedTotal() - c.paidOfTotal()
	added := additions{}

	for i := range c.benefits() {
		other := &c.benefits()[i]
		if !c.sharesTotal(other) {
			continue
		}

		leg := c.continued(other)
		added[other.Key] = min(c.gross(other)-leg.Committed, left)
		more := c.fitToLines(other, added)
		if other.Key == b.Key {
			return leg.Committed + more
		}

		added[other.Key] = min(more, leg.Held)
		left -= added[other.Key]
	}
	return 0
}

// leaveMinimumCharge lowers the room of the up-to benefits, once they hold all that they can get. A gift card of 99.80 would
// leave 0.20 of 100.00, which no bank charges. With a minimum of 0.50, it pays 99.50.
func (c cart) leaveMinimumCharge() {
	minimum := c.Command.Order.MinimumCharge
	if minimum == 0 {
		return
	}

	due := c.Room
	for _, b := range c.benefits() {
		if leg := c.continued(&b); b.UpTo && c.paysTotal(b.Currency) {
			due -= min(c.amount(&b), leg.Held+leg.Committed) - leg.Reversed
		}
	}

	if due > 0 && due < minimum {
		c.Room = max(c.paidOfTotal(), c.Room-minimum)
	}
}

// paidOfTotal returns how much of a shared total is paid already, less refunds.
func (c cart) paidOfTotal() (sum int64) {
	for i := range c.benefits() {
		if b := &c.benefits()[i]; c.sharesTotal(b) {
			leg := c.continued(b)
			sum += leg.Committed - leg.Reversed
		}
	}
	return sum
}

// checkTotal rejects a shared total that does not fit the benefits.
func (c cart) checkTotal() *ledger.Rejection {
	total := c.Command.Order.UpToTotal
	if total == 0 {
		return nil
	}

	currencies := map[string]bool{}
	for _, b := range c.benefits() {
		if b.UpTo {
			currencies[b.Currency] = true
		}
	}
	if len(currencies) > 1 {
		return ledger.Invalid("up_to_total_minor", fmt.Sprint(total), "", "cannot be shared by benefits of different currencies")
	}

	if paid := c.paidOfTotal(); paid > total {
		return &ledger.Rejection{
			Code: ledger.IllegalState, Field: "up_to_total_minor", Value: fmt.Sprint(total), Limit: fmt.Sprint("at least ", paid),
			Message: "is less than its benefits have paid", Instead: "refund the difference (coffer order refund)",
		}
	}
	return nil
}

// unneeded reports whether earlier benefits cover the total that b shares.
func (c cart) unneeded(b *ledger.CartBenefit) bool { return b.UpTo && c.amount(b) == 0 }

// neededOnly drops the refusals of benefits that turned out to be unneeded, such as an empty second gift card.
func (c cart) neededOnly(refusals []ledger.Refusal) []ledger.Refusal {
	return slices.DeleteFunc(slices.Clone(refusals), func(f ledger.Refusal) bool {
		b := c.requested(f.Benefit)
		return b != nil && c.unneeded(b) && !invalidRequest(f)
	})
}
