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

// Omissions of the requests on single benefits.
const (
	OmitsTypeOfCode = "code_type"
	// OmitsPayment marks a caller's Commit, which has no field for a revision or for the amount of a payment.
	OmitsPayment = "payment"
	// StatesZero marks a Commit or Reclaim of 0. The command has no other way to tell that from all.
	StatesZero = "amount_minor=0"
)

// Required returns the rejection of a request that leaves out a field.
func Required(field, allowed, instead string) *Rejection {
	return &Rejection{Code: InvalidArgument, Field: field, Value: "unset", Limit: allowed, Message: "is required", Instead: instead}
}

// PriceRequired returns the rejection of a line without a price, which would otherwise be free.
func PriceRequired(field string) *Rejection {
	return Required(field, "the price of the line, or 0 if it is free", "look up the price, and send the whole cart again")
}

// ZeroIsNotAll returns the rejection of an amount of 0 where an absent one means all of the given thing.
func ZeroIsNotAll(whole string) *Rejection {
	r := Invalid(OmitsAmount, "0", "a positive amount, or none for "+whole, "moves nothing")
	r.Instead = "skip the call, or leave the amount out if you mean " + whole
	return r
}

func codeTypeRequired(field, flag string) *Rejection {
	return Required(field, "coupon or gift card", "say what the code must be ("+flag+")")
}

// Repeats reports whether c has its answer in the row of its benefit or charge.
func (c *Command) Repeats(row *Reservation) bool {
	return row.Attempt(c.Attempt).receipt(c.Op, c.ID) != nil
}

// refuseOmitted rejects a new command on a benefit or a charge, if its default would be wrong.
func refuseOmitted(v *View, c *Command) *Rejection {
	if c.Omitted == "" || c.Repeats(v.Row) {
		return nil
	}

	switch c.Omitted {
	// Work of 30 would be billed as 0 for good.
	case OmitsAmount:
		return Required(c.Omitted, "the cost of the work, or 0 if it was free", "send the call again with the cost")

	// As in RefuseOmittedInHold.
	case OmitsTypeOfCode:
		return codeTypeRequired(c.Omitted, "coffer order reserve --type")

	// A gift card holds 50, and nothing of the order ships. The commit of 0 would spend all 50.
	case StatesZero:
		if a := v.Row.Attempt(c.Attempt); a == nil || a.Leg.Amount > 0 {
			return ZeroIsNotAll("the whole hold")
		}
	}
	return nil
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
		return codeTypeRequired(field, "coffer order hold: type=coupon or type=gift-card")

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
