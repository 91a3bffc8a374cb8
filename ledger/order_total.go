package ledger

import (
	"cmp"
	"fmt"
	"time"
)

// Verdict says whether to ship an order. It is zero in results from before store format 6.
type Verdict uint8

// Verdicts. Their numbers are stored.
const (
	VerdictUnpaid Verdict = iota + 1
	VerdictShip
	VerdictUnderpaid
	VerdictOverpaid
	VerdictRefunded
	VerdictReview
)

// Bill compares an order's total with what its customer has given.
type Bill struct {
	// Total is nil if the revision states none. Due is also nil if the amount of a payment or a refund is unknown.
	Total, Due *int64
	Currency   string
	// HoldsEnded is set if the customer must not be charged without a new revision.
	HoldsEnded bool

	// Verdict is about the paid revision Revision. Difference is by how much that is underpaid or overpaid.
	Verdict    Verdict
	Revision   uint64
	Difference int64
	// Owed is what the customer has yet to get back for returns. It requires priced lines.
	Owed int64
	// ToCollect is what the customer has yet to pay by the date CollectBy, which is zero if that is nothing.
	ToCollect int64
	CollectBy time.Time
	// WrittenOff is what a person has given up collecting of an order with a date.
	WrittenOff int64
}

// CodeType is what a checkout takes a code for. The zero value accepts any code.
type CodeType uint8

// Types of codes.
const (
	CodeTypeCoupon CodeType = iota + 1
	CodeTypeGiftCard
)

// maxPrice bounds totals and payments, so that all those of an order can be added up.
const maxPrice = 1 << 53

// checkPrice checks an optional total, or the optional amount of a payment.
func checkPrice(field string, amount *int64) *Rejection {
	if amount == nil || *amount >= 0 && *amount <= maxPrice {
		return nil
	}
	return Invalid(field, itoa(*amount), fmt.Sprintf("0 to %d minor units", int64(maxPrice)), "is out of range")
}

// checkAmounts checks the total of a HoldOrder, and the payment of a CommitOrder.
func (c *OrderCommand) checkAmounts() *Rejection {
	if r := checkPrice("total_minor", c.Total); r != nil {
		return r
	}
	if r := checkPrice("amount_minor", c.Amount); r != nil {
		return r
	}
	if r := checkPrice("minimum_charge_minor", &c.MinimumCharge); r != nil {
		return r
	}

	switch {
	case c.Total == nil && (c.FromCart || c.MinimumCharge > 0):
		return Invalid("total_minor", "unset", "a total, or lines", "is required with minimum_charge_minor or from_cart")
	case c.Total == nil && c.Currency == "":
		return nil
	case c.Total == nil && c.Amount == nil:
		return Invalid("currency", Excerpt(c.Currency), "none", "requires amount_minor")
	default:
		return CheckUnit("currency", c.Currency)
	}
}

// optionalValue returns the canonical value of an optional amount.
func optionalValue(amount *int64) string {
	if amount == nil {
		return ""
	}
	return itoa(*amount)
}

// checkChannel checks the channel of a CommitOrder. A statement can list a payment only by its ID.
func (c *Command) checkChannel() *Rejection {
	if c.Order.Channel != "" && c.ID == "" {
		return Invalid("channel", Excerpt(c.Order.Channel), "none", "requires payment_id")
	}
	return checkOptionalID("channel", c.Order.Channel)
}

// checkCollectBy checks a CommitOrder that names a date. An older node drops the date, and then rejects the amount 0. Without
// an amount, or with paid, that node would count the order as paid.
func (c *Command) checkCollectBy() *Rejection {
	const withDate = "is not allowed with collect_by_time; commit each collection by itself"

	switch cart := c.Order; {
	case cart.CollectBy.IsZero():
		return nil
	case c.Op != OpCommitOrder || c.RepairsOrder() || cart.CollectBy.Unix() <= 0:
		return Invalid("collect_by_time", cart.CollectBy.Format(time.RFC3339), "a time after 1970, in an ordinary CommitOrder", "is not valid here")
	case cart.Paid:
		return Invalid("paid", "true", "false", withDate)
	case c.ID != "":
		return Invalid("payment_id", Excerpt(c.ID), "none", withDate)
	case cart.Amount == nil || *cart.Amount != 0:
		return Invalid("amount_minor", cmp.Or(optionalValue(cart.Amount), "unset"), "0", "must be 0 with collect_by_time")
	case cart.Revision == 0:
		return Invalid("revision", "unset", "the revision that the customer has ordered", "is required with collect_by_time")
	}
	return nil
}
