package ledger

import "strings"

// Some fields have no safe default. A request that leaves one out is refused, unless it repeats a request that has its
// answer already; see [Command.Omitted].

// Omissions of the requests on orders and charges. The last two follow the path of a line or a benefit.
const (
	OmitsRevision  = "revision"
	OmitsAmount    = "amount_minor"
	OmitsPaymentID = "payment_id"
	OmitsPrice     = ".price_minor"
	OmitsCodeType  = ".code_type"
)

// Required returns the rejection of a request that leaves out a field.
func Required(field, allowed, instead string) *Rejection {
	return &Rejection{Code: InvalidArgument, Field: field, Value: "unset", Limit: allowed, Message: "is required", Instead: instead}
}

// PriceRequired returns the rejection of a line without a price, which would otherwise be free.
func PriceRequired(field string) *Rejection {
	return Required(field, "the price of the line, or 0 if it is free", "look up the price, and send the whole cart again")
}

// refuseOmittedCost rejects a new Settle or Charge without an amount. Work of 30 would otherwise be billed as 0 for good.
func refuseOmittedCost(v *View, c *Command) *Rejection {
	if c.Omitted == "" {
		return nil
	}
	if isRepeat := v.Row.Attempt(c.Attempt).receipt(c.Op, c.ID) != nil; isRepeat {
		return nil
	}
	return Required(c.Omitted, "the cost of the work, or 0 if it was free", "send the call again with the cost")
}

// RefuseOmittedInHold returns the rejection of a HoldOrder that leaves out the given field, or nil if that is empty. last
// is the highest revision that the order has used.
func RefuseOmittedInHold(field string, last uint64) *Rejection {
	switch {
	// A cart of 100 becomes one of 120. A late retry of the first would be numbered after the second, and undo it.
	case field == OmitsRevision:
		return Required(field, "above "+itoa(int64(last)), "number the versions of the cart, and send the same number in each retry")

	// The shop lets a gift card pay up to 100. A coupon of 10 % in its place would take all 100 from its campaign.
	case strings.HasSuffix(field, OmitsCodeType):
		return Required(field, "coupon or gift card", "say what the code must be (coffer order hold: type=coupon or type=gift-card)")

	case strings.HasSuffix(field, OmitsPrice):
		return PriceRequired(field)
	}
	return nil
}

// OmittedOfPayment returns the first field that the report of a payment lacks for an order with a total, or "".
func OmittedOfPayment(revision uint64, amount *int64, paymentID string) string {
	switch {
	case revision == 0:
		return OmitsRevision
	case amount == nil:
		return OmitsAmount
	case *amount > 0 && paymentID == "": // an order that its gift cards have paid has no payment
		return OmitsPaymentID
	}
	return ""
}
