// Package model is the reference model of one order: the rules of docs/recipes/checkout-problems.md, written a second time for a
// very small world. It imports nothing of the product, and only the explorer's tests import it.
//
// A [State] is a comparable value, and [State.Step] is a pure function of it. All amounts are net of refunds: a refund
// lowers what was spent, and what each revision wants, by the same amount.
//
// Every payment has the amount [Price], so the model needs no account. Package totals explores the money.
package model

// Budget is a budget or wallet.
type Budget uint8

// The budgets. Rejecting and Unfunded share the limit "once per customer".
const (
	Reclaiming Budget = iota // late_commit=reclaim
	Rejecting                // late_commit=reject
	Wallet                   // late_commit=reclaim; all its funds are one grant
	Unfunded                 // late_commit=reclaim; pays only zero-cost benefits
	Budgets
)

// Funds is the initial balance of every budget but Unfunded.
const Funds = 2

// Price is the amount of each payment, and what a cart costs beyond its benefits.
const Price = 10

// Source is what pays a benefit: a budget, and possibly a code.
type Source uint8

// The sources.
const (
	None     Source = iota
	Lenient         // Reclaiming, without a code
	Single          // Reclaiming, by a single-use code
	Strict          // Rejecting, without a code
	Card            // Wallet, by a gift card
	Shipping        // Unfunded, by a shared code; its amount of 1 is a use and costs nothing
	Sources
)

// Budget returns the budget that pays.
func (s Source) Budget() Budget {
	return [Sources]Budget{Strict: Rejecting, Card: Wallet, Shipping: Unfunded}[s]
}

// isCoupon reports whether the source is a code that an order can have only once.
func (s Source) isCoupon() bool { return s == Single || s == Shipping }

func (s Source) limited() bool { return s == Strict || s == Shipping }

// Bounds of the world.
const (
	Keys         = 4  // benefit keys of the order; carts leave the last to CheckCode
	Customers    = 2  // the rival is customer 0
	MaxRevision  = 24 // the highest revision number
	keptRevision = 8  // how many revisions the order remembers besides the bound ones
)

// Item is one benefit of a cart. The zero value is an omitted benefit.
type Item struct {
	Source Source
	Amount int8
	UpTo   bool
}

// Cart is the content of a HoldOrder.
type Cart struct {
	Items [Keys]Item
	// Customer is an attribute that the limit reads, and Address one that nothing reads.
	Customer, Address int8
	// Total, if not 0, caps the sum of the up-to benefits.
	Total int8
	Net   bool
}

// The payments. 0 is that of an event without one.
const (
	P1 = iota + 1
	P2
	Payments
)

// Kind is the type of an event.
type Kind uint8

// The kinds of events.
const (
	Hold        Kind = iota + 1 // HoldOrder of Cart as Revision
	Commit                      // a plain CommitOrder
	CommitPaid                  // CommitOrder with paid
	Release                     // ReleaseOrder
	Start                       // StartPayment, possibly with Waits
	Report                      // ReportPayment with Result
	Fact                        // a fact with Result
	Refund                      // RefundOrder of 1 of benefit Key
	Chargeback                  // a registered payment is charged back in full, which moves no benefit
	Expire                      // the holds' time to live passes
	Outlive                     // max_lifetime and facts.deadline pass
	ExpireGrant                 // the wallet's grant expires
	Revoke                      // the code of Source is revoked
	Take                        // the rival order spends Amount of Source
	Return                      // the rival order is refunded for Source
	Check                       // CheckCode of Source, for Cart.Customer
	Repair                      // an operator applies the suggested repairs
)

// Result is a channel's word about a payment.
type Result uint8

// The results.
const (
	Succeeded Result = iota + 1
	Failed
	Declined
	Accepted
	Unknown
)

// Event is a message to Coffer, or something that happens in the world. A Revision of 0 names none.
type Event struct {
	Kind              Kind
	Payment, Revision int8
	Result            Result
	Cart              Cart
	Source            Source
	Amount, Key       int8
	Waits             bool
}

// Reasons is a set of error codes. If several apply to one request, the product may return any of them.
type Reasons uint16

// The reasons, in the order of ReasonNames.
const (
	stale Reasons = 1 << iota
	conflict
	illegal
	mismatch
	ambiguous
	noFunds
	limitReached
	codeRefused
	inProgress
	tooLate
	notFound
	undecided
	alreadyPaid
)

// ReasonNames holds the error code of each bit of Reasons.
var ReasonNames = []string{
	"STALE_REVISION", "IDEMPOTENCY_CONFLICT", "ILLEGAL_STATE", "BUDGET_MISMATCH", "AMBIGUOUS_AMOUNT",
	"INSUFFICIENT_BUDGET", "LIMIT_REACHED", "CODE_REFUSED", "PAYMENT_IN_PROGRESS", "LATE_COMMIT",
	"RESERVATION_NOT_FOUND", "PAYMENT_UNKNOWN", "PAYMENT_ILLEGAL_STATE",
}

// Response is what the sender of an event learns.
type Response struct {
	Refused Reasons
	// Replayed is set if a HoldOrder, a plain CommitOrder or a StartPayment had no effect.
	Replayed bool
	// Warned is set if the order has a note: a payment did not spend its whole revision, or an amount was taken as gross.
	Warned bool
	// Amount and Held describe the benefits that a new revision lists.
	Amount, Held [Keys]int8
}

// Status is the state of a registered payment.
type Status uint8

// The states of a payment.
const (
	Unregistered Status = iota
	Waiting
	InFlight
	Paid
	Refunded
	NotPaid
)

// State is the whole world. The zero value is its beginning.
type State struct {
	// Split makes the two payments the parts of one. Perishable gives the wallet's grant an expiry. Neither changes.
	Split, Perishable bool

	// Last is the highest revision number that is used up, and Current is the revision that the order holds.
	Last, Current int8
	paid          int8 // the highest revision that was paid
	lastReleased  bool
	revisions     [MaxRevision + 1]revision
	benefits      [Keys]benefit
	refunded      [Keys]int8 // since the benefit was last new
	payments      [Payments]payment

	rival        [Sources]int8
	revoked      [Sources]bool
	grantExpired bool
}

// benefit is what the order has under one key.
type benefit struct {
	source      Source
	customer    int8
	held, spent int8
}

type standing uint8

const (
	skipped standing = iota // also a revision that is forgotten or has not arrived
	rejected
	open
	failed
	released
	void
	bought
)

type revision struct {
	standing standing
	cart     Cart
	refused  Reasons
	wants    [Keys]Item
	// total is the price that the revision was sent with, and prices how often Price is part of it.
	total, prices int8
	// earlierRefunds is what each benefit had refunded when a later revision held it anew.
	earlierRefunds [Keys]int8
	// keepsGross is set if an amount of the cart was taken as gross.
	keepsGross bool
	// versionOf is the paid revision that is the same purchase. raisedBy is the payment that bought this one as an edit.
	versionOf, raisedBy int8
}

func (r *revision) payable() bool {
	return r.standing == open || r.standing == failed || r.standing == released
}

// success is what became of a payment's success.
type success uint8

const (
	unheard success = iota
	early           // its revision has not arrived
	overdue         // the same, after facts.deadline
	buys            // it paid for its revision
	stray           // it bought nothing
	twice           // its purchase was paid already
)

type payment struct {
	status Status
	// registered (the revision), waits and supersedes are those of the last StartPayment that took effect.
	registered        int8
	waits, supersedes bool
	// round is the first revision that was unpaid when the payment was registered. Two successes of a round are one too many.
	round int8
	// revision is 0 for a bound payment while the order has no revision.
	bound    bool
	revision int8
	pins     bool
	// failing is set until the payment's failure has been applied to its revision.
	failed, failing bool
	success         success
	// purchase is the revision that the payment has paid twice.
	purchase int8
	// turn orders the successes that wait for a revision.
	turn int8
	// contradicted is set by a report that contradicts status. denials counts the failure facts after the purchase.
	contradicted bool
	denials      int8
}
