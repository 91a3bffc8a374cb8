package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Commands on a whole order. Their Key has no benefit. Package ledger/order breaks them into steps, which are
// commands on one benefit each.
const (
	OpHoldOrder Op = iota + 40
	OpCommitOrder
	OpReleaseOrder
	OpAdjust // internal: a step that changes a hold in place
	OpRefundOrder
	OpUndoRefund
)

// OnOrder reports whether the command acts on all benefits of an order.
func (o Op) OnOrder() bool { return o >= OpHoldOrder && o <= OpReleaseOrder || o.RefundsOrder() }

// RefundsOrder reports whether the command is a RefundOrder or its undo.
func (o Op) RefundsOrder() bool { return o == OpRefundOrder || o == OpUndoRefund }

// Bounds of carts.
const (
	// MaxCartBenefits is the maximum number of benefits in a cart.
	MaxCartBenefits = 16
	// MaxCartQuoteBytes is the maximum size of all quotes of a cart: their IDs, plus 16 bytes per line and funder.
	MaxCartQuoteBytes = 48 << 10
)

// OrderCommand holds the arguments of a command on a whole order.
type OrderCommand struct {
	// Revision is the version of the cart, which puts an order's commands in sequence. Zero means the next revision for
	// HoldOrder, and the current revision for other commands; see [Command.Omitted] for who may leave it out.
	Revision uint64
	// Benefits is the requested cart of a HoldOrder. CommitOrder uses only Key and Quote.
	Benefits []CartBenefit
	// Net confirms that the amounts of a HoldOrder exclude what was refunded.
	Net bool
	// UpToTotal, if positive, is the most that the UpTo benefits of a HoldOrder take together, in the order listed.
	UpToTotal int64
	// Paid makes a CommitOrder the report of a successful payment, which is not rejected for a lack of funds or holds.
	Paid bool
	// Total is the order's price in a HoldOrder, and Amount the payment's amount in a CommitOrder. Both may be nil.
	// Currency is theirs, and optional for Amount.
	Total, Amount *int64
	Currency      string
	// Lines lists the priced lines of a HoldOrder, which add up to Total. It may be empty.
	Lines []PricedLine
	// Refund is the request of a RefundOrder, whose ID is the command's. It is nil for other commands.
	Refund *RefundRequest
	// Channel is the channel of the payment of a CommitOrder, or empty.
	Channel string
	// Repair is nil unless the command repairs a case.
	Repair *Repair
	// MinimumCharge is the least that the UpTo benefits of a HoldOrder leave due, unless they pay everything. FromCart marks
	// a HoldOrder that HoldCart has made. Both require Total.
	MinimumCharge int64
	FromCart      bool
	// CollectBy, if not zero, makes a CommitOrder name the date by which the rest is collected.
	CollectBy time.Time
	// ExpectedOwed, unless nil, is what the order must owe when a RefundOrder first arrives. It is not stored.
	ExpectedOwed *int64
	// ExpectedDue is likewise what must be due when the payment of a CommitOrder first arrives.
	ExpectedDue *int64

	// The remaining fields are internal, and are not part of the request.

	// RenewsLazily lets a HoldOrder keep the end of a hold that it would move by less than a minute. It is not stored, so a
	// change that spans several transactions may renew its holds after all.
	RenewsLazily bool
	// PaysDue makes a CommitOrder without an amount the payment of what its revision had due, even after a HoldCart. It is
	// for the step of a saga, which can state no amount, and whose rejection cancels the charge.
	PaysDue bool
	// Resume makes the command do nothing but complete the order's pending change.
	Resume bool
	// Done is set when the command is sent again after its pending steps have run; it then equals PendingSteps.Fence.
	// Refusals lists the steps that were rejected.
	Done     uint64
	Refusals []Refusal
	// Via is a routing hint: the command should run on the bucket of Command.Budget to which this benefit key routes.
	Via string
	// Buckets is a routing hint for a command that names no budget: the buckets of the order's benefits. The command
	// should run on the first.
	Buckets []BucketID
}

// CartBenefit is one benefit of a cart. Its fields have the same meaning as in a Reserve [Command].
type CartBenefit struct {
	Key                    string
	Budget                 BudgetID
	Amount                 int64
	Currency               string
	UpTo, ZeroCost, Wallet bool
	Quote                  *Quote
	Code, CodeID           string
	BudgetGuessed          bool
	CodeType               CodeType
	// Scope names the priced lines that the benefit pays for. It is nil for all.
	Scope *LineScope
	// Terms is internal. If it is set, the benefit was priced by these [CodeTerms], and its code was not checked. The store
	// then checks both before the order runs, and may answer with [UnconfirmedTerms].
	Terms string
}

// Reserve returns the Reserve command for this benefit. c is the HoldOrder command that contains the benefit.
func (b *CartBenefit) Reserve(c *Command) Command {
	return Command{
		Op: OpReserve, Key: OrderKey{Tenant: c.Key.Tenant, Order: c.Key.Order, Benefit: b.Key}, Budget: b.Budget,
		Amount: b.Amount, Currency: b.Currency, UpTo: b.UpTo, ZeroCost: b.ZeroCost, Wallet: b.Wallet, Quote: b.Quote, Code: b.Code, CodeID: b.CodeID,
		TTL: c.TTL, Attributes: c.Attributes, Correlation: c.Correlation, By: c.By,
	}
}

// Refusal is the rejection of one benefit of a cart.
type Refusal struct {
	Benefit   string
	Rejection *Rejection
}

// Order is the result of a command on a whole order.
type Order struct {
	// Revision is the last revision that was accepted.
	Revision uint64
	// Benefits lists the order's benefits by key, except those that were removed from its cart.
	Benefits []OrderBenefit
	// Note says why a payment did not spend all of its revision, or which amounts of a HoldOrder were taken to include
	// refunds. It is empty otherwise.
	Note string
	// Bill is zero in results from before store format 6.
	Bill Bill
	// Refund is set by RefundOrder and its undo.
	Refund *OrderRefund
	// Repair is set by a repair. It has the key, the attempt and the outcome of one benefit, if the repair concerns any.
	Repair *Result
	// Pending is set if the command is not complete. Only executors see it.
	Pending *PendingSteps
}

// OrderBenefit is the state of one benefit of an order.
type OrderBenefit struct {
	Key     string
	Attempt uint32
	State   State
	Leg     Leg
	Expires time.Time
}

// PendingSteps lists the steps that must run before a command on a whole order is sent again.
type PendingSteps struct {
	// Steps may run in any order. Once they have run, the sender retries the command with OrderCommand.Done set to Fence.
	Steps []Command
	Fence uint64
	// Budget and Via, if set, select the bucket that runs the retry.
	Budget BudgetID
	Via    string
	// Own is set if this command started the pending change. Otherwise an earlier command started it.
	Own bool
}

// ResumeOrder returns the command that completes the pending change of an order, if it has one.
func ResumeOrder(tenant, order string) Command {
	return Command{Op: OpHoldOrder, Key: OrderKey{Tenant: tenant, Order: order}, Order: &OrderCommand{Resume: true}}
}

// RouteKey returns the key that selects the command's bucket within its budget.
func (c *Command) RouteKey() OrderKey {
	k := c.Key
	if c.Order != nil {
		k.Benefit = c.Order.Via
	}
	return k
}

// normalizeCart routes a HoldOrder to the bucket of its first benefit, preferably not a wallet's, unless OrderCommand.Via is
// already set.
func (c *Command) normalizeCart() {
	switch {
	case c.Order == nil:
		c.Order = &OrderCommand{}
	case c.Op == OpHoldOrder && c.Order.Via == "" && len(c.Order.Benefits) > 0:
		cart := *c.Order
		i := max(0, slices.IndexFunc(cart.Benefits, func(b CartBenefit) bool { return !b.Wallet }))
		c.Budget, cart.Via = cart.Benefits[i].Budget, cart.Benefits[i].Key
		c.Order = &cart
	}
}

// validateCart checks a command on a whole order.
func (c *Command) validateCart() *Rejection {
	if r := checkID("tenant", c.Key.Tenant); r != nil {
		return r
	}
	if r := checkID("order_id", c.Key.Order); r != nil {
		return r
	}
	if c.Op.RefundsOrder() {
		return c.validateOrderRefund()
	}
	if r := checkOptionalID("payment_id", c.ID); r != nil {
		return r
	}
	if r := CheckAttributes(c.Attributes); r != nil {
		return r
	}
	if r := cmp.Or(c.Order.checkLines(), c.Order.checkAmounts(), c.checkChannel(), c.checkCollectBy()); r != nil {
		return r
	}
	field, benefits := "benefits", c.Order.Benefits
	if c.Op == OpCommitOrder {
		field = "quotes"
	}
	switch {
	case c.Order.Revision > math.MaxInt64:
		return Invalid("revision", fmt.Sprint(c.Order.Revision), "0 to 9223372036854775807", "is out of range")
	case len(benefits) > MaxCartBenefits:
		return Invalid(field, fmt.Sprint(len(benefits)), fmt.Sprint(MaxCartBenefits), "exceeds the maximum count")
	case c.Op == OpHoldOrder && len(benefits) > 0 && c.TTL < time.Millisecond:
		return checkTTL(c.TTL)
	case c.Order.UpToTotal < 0:
		return Invalid("up_to_total_minor", itoa(c.Order.UpToTotal), "a positive amount, or 0 for none", "is negative")
	case c.Order.Paid && len(benefits) > 0:
		return Invalid(field, fmt.Sprint(len(benefits)), "none; send them with the revision", "cannot be combined with paid")
	}

	size, units := 0, c.Order.unitsByLine()
	for i := range benefits {
		if r := c.checkCartBenefit(i, units); r != nil {
			r.Field = fmt.Sprintf("%s[%d].%s", field, i, r.Field)
			return r
		}
		size += benefits[i].Quote.size()
	}
	if size > MaxCartQuoteBytes {
		return Invalid(field, fmt.Sprintf("%d bytes", size), fmt.Sprintf("%d bytes of quotes in total", MaxCartQuoteBytes), "exceeds the maximum size")
	}
	return nil
}

// checkCartBenefit validates benefit i as the Reserve or Commit that it will become.
func (c *Command) checkCartBenefit(i int, units map[string]int64) *Rejection {
	b := &c.Order.Benefits[i]
	if slices.ContainsFunc(c.Order.Benefits[:i], func(o CartBenefit) bool { return o.Key == b.Key }) {
		return Invalid("benefit_key", Excerpt(b.Key), "each benefit once", "is repeated")
	}
	if b.CodeType != 0 && b.Code == "" && b.CodeID == "" {
		return Invalid("code_type", "given", "none", "requires a code")
	}

	step := b.Reserve(c)
	if c.Op == OpCommitOrder {
		step = Command{Op: OpCommit, Key: step.Key, Quote: b.Quote}
	}

	// The quote of an order may have only funders.
	if c.Order.Total != nil && b.Quote != nil && len(b.Quote.Lines) == 0 {
		step.Quote = new(*b.Quote)
		step.Quote.Lines = []QuoteLine{{ID: b.Key, Quantity: 1, Amount: b.Amount}}
	}
	return cmp.Or(step.Validate(), c.Order.checkNamedLines(b, units))
}

// size returns the approximate encoded size of a quote, which may be nil.
func (q *Quote) size() int {
	if q == nil {
		return 0
	}
	n := len(q.ID)
	for i := range q.Lines {
		n += QuoteLineBytes(q.Lines[i].ID)
	}
	for i := range q.Funders {
		n += len(q.Funders[i].ID) + 16
	}
	return n
}

// CartDigest returns a fingerprint of a command on a whole order. It ignores the revision, and the sequence in which
// the benefits are listed unless they share a total.
func (c *Command) CartDigest() string {
	benefits := make([]string, len(c.Order.Benefits))
	for i := range c.Order.Benefits {
		b := &c.Order.Benefits[i]
		step := b.Reserve(c)
		if b.CodeID != "" {
			step.Budget = BudgetID{} // the coupon code determines the budget
		}
		benefits[i] = string(appendField(appendField(step.Canonical(), flagValue(b.Wallet)), b.Key))
	}
	if c.Order.UpToTotal == 0 && c.Order.Total == nil {
		slices.Sort(benefits)
	}
	b := appendField(append(make([]byte, 0, 128), byte(c.Op)), c.ID)
	for _, benefit := range benefits {
		b = appendField(b, benefit)
	}
	if c.Order.Net || c.Order.UpToTotal > 0 {
		b = appendInt(appendField(b, flagValue(c.Order.Net)), c.Order.UpToTotal)
	}
	if amount := cmp.Or(c.Order.Total, c.Order.Amount); amount != nil {
		b = appendField(appendInt(b, *amount), c.Order.Currency)
	}
	if c.Order.FromCart || c.Order.MinimumCharge > 0 {
		b = appendInt(appendField(b, flagValue(c.Order.FromCart)), c.Order.MinimumCharge)
	}
	if !c.Order.CollectBy.IsZero() {
		b = appendInt(b, c.Order.CollectBy.UnixMilli())
	}
	return digest(c.Order.appendLines(b))[:16]
}

// RefuseCart combines the rejections of several benefits into one. The result has the code and details of the first
// rejection, and a message that names each benefit. If that code is one that the ledger records, advice replaces the
// default advice.
func RefuseCart(refusals []Refusal, advice string) *Rejection {
	r := *refusals[0].Rejection
	messages := make([]string, len(refusals))
	for i, f := range refusals {
		messages[i] = "benefit " + Excerpt(f.Benefit) + ": " + f.Rejection.Reason()
	}
	r.Field, r.Value, r.Limit, r.Attempt, r.Refusals = "", "", "", 0, refusals
	r.Message = strings.Join(messages, "; ")
	// The default advice for a recorded rejection mentions attempts, which the callers of HoldOrder never see.
	if r.Code.Info().Recorded {
		r.Instead = advice
	}
	return &r
}

// CodeTerms returns a text that changes whenever the discount of a code does. Its arguments are the code's payload, and
// [Policy.Discount] of its campaign.
func CodeTerms(payload, campaign string) string {
	if payload == "" {
		return "campaign " + campaign
	}

	// A payload says how much, and the campaign still says for what: {"percent":40} may be for books alone.
	return "code " + payload + " of campaign " + campaign
}

// UnconfirmedTerms returns the rejection of a HoldOrder whose [CartBenefit.Terms] the store cannot confirm. The command has
// left no trace, and its sender must check the code. No caller of the API gets this rejection.
func UnconfirmedTerms() *Rejection {
	return &Rejection{Code: BudgetChanged, Field: termsField, Message: "of the code were not confirmed"}
}

// IsUnconfirmed reports whether err is the result of [UnconfirmedTerms].
func IsUnconfirmed(err error) bool {
	r, rejected := errors.AsType[*Rejection](err)
	return rejected && r.Code == BudgetChanged && r.Field == termsField
}

const termsField = "terms"

// OrderIsPending returns the rejection for a command that must wait for an order's pending change.
func OrderIsPending(order string) *Rejection {
	return &Rejection{Code: OrderPending, Field: "order_id", Value: Excerpt(order), Message: "is being changed by another call", RetryAfter: 50 * time.Millisecond}
}
