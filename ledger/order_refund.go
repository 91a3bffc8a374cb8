package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// RefundRequest says what a RefundOrder returns.
type RefundRequest struct {
	// Lines lists the units that come back.
	Lines []RefundLine
	// Amounts is by benefit key, and excludes Lines.
	Amounts map[string]int64
	// Everything refunds all that is still spent. With KeepWallets, that excludes what wallets have paid.
	Everything, KeepWallets bool
	// Payment, if set, makes the request a provider's report, which waits if it does not fit. A retry may omit it.
	Payment string
	// PaymentAmount is what Payment gives back, or nil if the request does not say.
	PaymentAmount *int64
	// Reversal makes the request a ReversePayment. It requires Everything and Payment. Without PaymentAmount, all of the
	// payment has gone back.
	Reversal bool
	// NeverReceived makes a reversal the undo of a collection that was recorded by mistake. It excludes PaymentAmount.
	NeverReceived bool
	// Fee is what the shop keeps of the lines' price, and Goodwill what it gives back without goods. Both require an order
	// with priced lines.
	Fee, Goodwill int64
	// GoodwillLine, if set, is the only line that bears the goodwill.
	GoodwillLine string
	// Cards concerns the lines that are gift cards.
	Cards ReturnedCards
	// Provisional marks a return or goodwill that the shop may report again under its own ID. A retry may differ in it.
	Provisional bool
}

// RefundState is the state of an order's refund.
type RefundState uint8

// States of refunds.
const (
	RefundApplied RefundState = iota + 1
	RefundWaiting
	RefundUndone
)

// OrderRefund is the result of a RefundOrder.
type OrderRefund struct {
	ID     string
	State  RefundState
	Shares []BenefitAmount
	// Unmatched lists the requested lines that no quote has.
	Unmatched []string
	// Note says why the refund or its undo has moved less than was asked.
	Note string
	// SparePayment is the payment that the refund returns, if the order did not need it.
	SparePayment string

	// Refunds from before store format 6 lack the remaining fields.

	// Payment and PaymentAmount are those of the request. Reversal is set if only the payment has gone back.
	Payment       string
	PaymentAmount *int64
	Reversal      bool
	// NeverReceived is that of the request.
	NeverReceived bool
	// OtherPayments lists the payments that stood beside the one that a refund of everything has named.
	OtherPayments []string
	// Return is nil unless the order has priced lines, and the refund is a return or goodwill.
	Return *OrderReturn
}

// BenefitAmount is an amount of one benefit of an order, in minor units.
type BenefitAmount struct {
	Benefit  string
	Budget   BudgetID
	Currency string
	Amount   int64
}

// refundRequest returns the command's refund, which is empty if it has none.
func (c *Command) refundRequest() *RefundRequest {
	if c.Order == nil || c.Order.Refund == nil {
		return &RefundRequest{}
	}
	return c.Order.Refund
}

// WithRefund returns a copy of a RefundOrder with another request.
func (c *Command) WithRefund(request RefundRequest) *Command {
	command, order := *c, *c.Order
	command.Order, order.Refund = &order, &request
	return &command
}

// values returns the request's canonical fields. They are readable, because approvers see them.
func (r *RefundRequest) values() []string {
	var lines, amounts []string
	for _, l := range r.Lines {
		lines = append(lines, fmt.Sprintf("%+q: %d", l.ID, l.Quantity))
	}
	for benefit, amount := range r.Amounts {
		amounts = append(amounts, fmt.Sprintf("%+q: %d", benefit, amount))
	}
	slices.Sort(lines)
	slices.Sort(amounts)
	return []string{
		strings.Join(lines, ", "), strings.Join(amounts, ", "), flagValue(r.Everything), flagValue(r.KeepWallets),
	}
}

// addedValues returns the canonical fields that later releases have added, or nil.
func (r *RefundRequest) addedValues() []string {
	if r.PaymentAmount == nil && !r.Reversal && r.Fee+r.Goodwill == 0 && !r.Cards.IsStated() {
		return nil
	}
	values := []string{r.Payment, optionalValue(r.PaymentAmount), flagValue(r.Reversal), itoa(r.Fee), itoa(r.Goodwill), r.GoodwillLine}
	return slices.Concat(values, r.Cards.values(), []string{flagValue(r.NeverReceived)})
}

// Differing returns the names of the fields in which a retry differs from r.
func (r *RefundRequest) Differing(retry *RefundRequest) []string {
	var d Diff
	first, second := r.values(), retry.values()
	for i, name := range canonicalFields[OpRefundOrder] {
		d.Add(name, first[i] == second[i])
	}
	d.Add("payment_id", r.Payment == retry.Payment || r.Payment == "" || retry.Payment == "")
	d.Add("payment_amount_minor", r.mayAddAmount(retry) || optionalValue(r.PaymentAmount) == optionalValue(retry.PaymentAmount))
	d.Add("fee_minor", r.Fee == retry.Fee)
	d.Add("goodwill_minor", r.Goodwill == retry.Goodwill)
	d.Add("goodwill_line_id", r.GoodwillLine == retry.GoodwillLine)
	d.Add("gift_card_wallets", slices.Equal(r.Cards.Wallets, retry.Cards.Wallets))
	d.Add("gift_card_not_issued", r.Cards.NotIssued == retry.Cards.NotIssued)
	d.Add("gift_card_override", r.Cards.Override == retry.Cards.Override)
	d.Add("never_received", r.NeverReceived == retry.NeverReceived)
	d.Add("reversal", r.Reversal == retry.Reversal || r.KeepWallets && retry.KeepWallets) // both are a chargeback
	return d
}

// mayAddAmount reports whether only one of two requests for a refund states the payment's amount. A shop may learn that
// amount from the shares, and so state it only in a repeat.
func (r *RefundRequest) mayAddAmount(retry *RefundRequest) bool {
	return !r.Everything && (r.PaymentAmount == nil || retry.PaymentAmount == nil)
}

// checkPayment checks the fields that concern the payment.
func (r *RefundRequest) checkPayment() *Rejection {
	field := "payment_amount_minor"
	if r.Reversal {
		field = "amount_minor"
	}
	if rejection := checkPrice(field, r.PaymentAmount); rejection != nil {
		return rejection
	}

	switch stated := r.PaymentAmount != nil; {
	case r.Reversal && !r.Everything:
		return Invalid("everything", "false", "true", "is required for a reversal")
	case r.NeverReceived && stated:
		return Invalid(field, itoa(*r.PaymentAmount), "none", "cannot be combined with never_received, which undoes the whole collection")
	case r.Reversal && stated && *r.PaymentAmount == 0:
		return Invalid(field, "0", "a positive amount, or none for the whole payment", "must be positive")
	case !r.Reversal && stated && r.Everything:
		return Invalid(field, itoa(*r.PaymentAmount), "none", "cannot be combined with everything")
	case r.Reversal, r.givesMoneyBack():
		return checkID("payment_id", r.Payment)
	default:
		return checkOptionalID("payment_id", r.Payment)
	}
}

// checkProvisional rejects a provisional refund that is more than a return or goodwill. Money has its provider's ID.
func (r *RefundRequest) checkProvisional() *Rejection {
	isReturn := r.ReturnsLines() || r.Goodwill > 0
	namesMoney := r.Payment != "" || r.PaymentAmount != nil
	if !r.Provisional || isReturn && !namesMoney {
		return nil
	}
	return Invalid("provisional", "true", "false", "requires a return or goodwill without payment_id and payment_amount_minor")
}

// IsEnteredReturn reports whether c is a return or goodwill that a person has entered after a look at the order. Before
// format 11 no return stays provisional, but the console's also states what the order owed.
func (c *Command) IsEnteredReturn() bool {
	if c.Op != OpRefundOrder || c.Order == nil || c.Order.Refund == nil {
		return false
	}

	r := c.Order.Refund
	isReturn := r.ReturnsLines() || r.Goodwill > 0
	return r.Provisional || isReturn && c.Order.ExpectedOwed != nil
}

func (r *RefundRequest) givesMoneyBack() bool { return r.PaymentAmount != nil && *r.PaymentAmount != 0 }

// validateOrderRefund checks a RefundOrder or its undo.
func (c *Command) validateOrderRefund() *Rejection {
	if r := checkID("refund_id", c.ID); r != nil || c.Op == OpUndoRefund {
		return r
	}
	request := c.refundRequest()
	if r := cmp.Or(request.checkReturn(), request.checkProvisional(), request.checkCards(c.Key.Tenant)); r != nil {
		return r
	}

	switch partial := len(request.Lines)+len(request.Amounts) > 0 || request.Goodwill > 0; {
	case partial && request.Everything:
		return Invalid("everything", "true", "false", "cannot be combined with lines or amounts_minor")
	case !partial && !request.Everything && !request.givesMoneyBack():
		return Invalid("lines", "unset", "lines, amounts_minor or everything", "must say what to refund")
	case request.KeepWallets && !request.Everything:
		return Invalid("keep_wallets", "true", "false", "requires everything")
	case len(request.Amounts) > MaxCartBenefits:
		count := fmt.Sprint(len(request.Amounts))
		return Invalid("amounts_minor", count, fmt.Sprint(MaxCartBenefits), "exceeds the maximum count")
	}
	for benefit, amount := range request.Amounts {
		if r := checkID("amounts_minor", benefit); r != nil {
			return r
		}
		if amount < 0 {
			return Invalid("amounts_minor", itoa(amount), "0 or more", "is negative for benefit "+Excerpt(benefit))
		}
	}
	if r := request.checkPayment(); r != nil || len(request.Lines) == 0 {
		return r
	}
	return (&Command{Lines: request.Lines}).validateReverse()
}

// CheckRefund returns the reason why the refund of an amount of a paid attempt would be rejected, or nil.
func (r *Reservation) CheckRefund(attempt uint32, amount int64) *Rejection {
	next := *r.Attempt(attempt)
	if rejection := next.checkRefundable(amount); rejection != nil {
		rejection.Currency = next.Leg.Currency
		return rejection
	}

	next.Leg.Reversed += amount
	return checkReceiptLimit(&View{Row: r}, &Command{Op: OpReverse, Attempt: attempt, Amount: amount}, &next)
}
