package ledger

import "fmt"

// Omission is what a request has left out although it has no safe default. Such a request is refused, unless it repeats
// one that has its answer already.
type Omission struct {
	Kind OmissionKind
	// Item is the index of the line or benefit, for the kinds that concern one.
	Item int32
}

// OmissionKind says what is left out.
type OmissionKind uint8

// The kinds of omissions.
const (
	OmitsNothing OmissionKind = iota
	// OmitsPayment marks a caller's Commit, which has no field for a revision or for the amount of a payment.
	OmitsPayment
	// StatesZero marks a Commit or Reclaim of 0. The command has no other way to tell that from all.
	StatesZero
	OmitsRevision
	OmitsAmount
	OmitsPaymentID
	OmitsCodeType
	OmitsPriceOfLine
	OmitsCodeTypeOfBenefit
	OmitsLines
	OmitsOperationID

	// OmissionKinds is the number of kinds.
	OmissionKinds
)

// Field returns the path of the field that the request lacks, such as "lines[2].price_minor", or "" if there is none.
func (o Omission) Field() string {
	switch o.Kind {
	case OmitsRevision:
		return "revision"
	case OmitsAmount:
		return "amount_minor"
	case OmitsPaymentID:
		return "payment_id"
	case OmitsCodeType:
		return "code_type"
	case OmitsLines:
		return "lines"
	case OmitsOperationID:
		return "operation_id"
	case OmitsPriceOfLine:
		return fmt.Sprintf("lines[%d].price_minor", o.Item)
	case OmitsCodeTypeOfBenefit:
		return fmt.Sprintf("benefits[%d].code_type", o.Item)
	}
	return ""
}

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
	r := Invalid("amount_minor", "0", "a positive amount, or none for "+whole, "moves nothing")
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
	if c.Omitted.Kind == OmitsNothing || c.Repeats(v.Row) {
		return nil
	}

	switch c.Omitted.Kind {
	// Work of 30 would be billed as 0 for good.
	case OmitsAmount:
		return Required(c.Omitted.Field(), "the cost of the work, or 0 if it was free", "send the call again with the cost")

	// Of three parts of 10, the second and the third would be taken for repeats.
	case OmitsOperationID:
		return Required(c.Omitted.Field(), "an ID for each partial settlement", "name each part (coffer charge settle --operation), or send totals (--stage)")

	// As in RefuseOmittedInHold.
	case OmitsCodeType:
		return codeTypeRequired(c.Omitted.Field(), "coffer order reserve --type")

	// A gift card holds 50, and nothing of the order ships. The commit of 0 would spend all 50.
	case StatesZero:
		if a := v.Row.Attempt(c.Attempt); a == nil || a.Leg.Amount > 0 {
			return ZeroIsNotAll("the whole hold")
		}
	}
	return nil
}

// RefuseOmittedInHold returns the rejection of a HoldOrder with the omission o, or nil if it omits nothing. last is
// the highest revision that the order has used.
func RefuseOmittedInHold(o Omission, last uint64) *Rejection {
	switch field := o.Field(); o.Kind {
	// A cart of 100 becomes one of 120. A late retry of the first would be numbered after the second, and undo it.
	case OmitsRevision:
		return Required(field, "above "+itoa(int64(last)), "number the versions of the cart, and send the same number in each retry")

	// The shop lets a gift card pay up to 100. A coupon of 10 % in its place would take all 100 from its campaign.
	case OmitsCodeTypeOfBenefit:
		return codeTypeRequired(field, "coffer order hold: type=coupon or type=gift-card")

	case OmitsPriceOfLine:
		return PriceRequired(field)

	// Nothing would say what the order costs, so a payment of 0.01 would ship it.
	case OmitsLines:
		return Required(field, "the lines with their prices, or total_minor", "send the cart's lines (coffer order hold --item), or use Reserve for a discount alone")
	}
	return nil
}

// OmittedOfPayment returns what the report of a payment lacks first for an order with a total.
func OmittedOfPayment(revision uint64, amount *int64, paymentID string) OmissionKind {
	switch {
	case revision == 0:
		return OmitsRevision
	case amount == nil:
		return OmitsAmount
	case *amount > 0 && paymentID == "": // an order that its gift cards have paid has no payment
		return OmitsPaymentID
	}
	return OmitsNothing
}
