//go:build long

package totals

// The benefits of the order.
const (
	coupon = iota
	gift
	benefits
)

// Bounds of the world. Revisions, payments and refunds count from 1.
const (
	maxRevision = 5
	p1, p2, p3  = 1, 2, 3
	// maxPayment and maxRefund are kept for following the advice of a verdict.
	maxPayment = 4
	maxRefund  = 6

	// funds is the initial balance of the campaign and of the gift card.
	funds, pricedFunds = 9, 99
)

// amounts has an amount for each benefit.
type amounts [benefits]int

func (a amounts) sum() int { return a[coupon] + a[gift] }

func (a amounts) plus(b amounts) amounts { return amounts{a[coupon] + b[coupon], a[gift] + b[gift]} }

func (a amounts) minus(b amounts) amounts { return amounts{a[coupon] - b[coupon], a[gift] - b[gift]} }

// beyond returns by how much each amount exceeds that of b.
func (a amounts) beyond(b amounts) amounts {
	return amounts{max(0, a[coupon]-b[coupon]), max(0, a[gift]-b[gift])}
}

// world is what no event changes.
type world struct {
	// strict gives the campaign late_commit=reject.
	strict bool
	// apart keeps the campaign from sharing a transaction, so that the order goes through its phases.
	apart bool
	// priced gives the cart several lines, in place of a total alone.
	priced bool
	// carts lets HoldCart price the lines and number the revisions.
	carts bool
	// dated lets commits of priced lines name a date.
	dated bool
}

// funds returns the initial balances.
func (w world) funds() amounts {
	switch {
	case w.carts:
		return cartFunds
	case w.priced: // the gift card has enough for every undo
		return amounts{funds, pricedFunds}
	default:
		return amounts{funds, funds}
	}
}

type kind uint8

const (
	holds      kind = iota + 1 // HoldOrder, of the next revision
	reloads                    // the last HoldOrder is repeated
	checks                     // CheckCode
	registers                  // StartPayment
	pays                       // a reported success
	commits                    // CommitOrder without paid
	refunds                    // benefits or money go back
	refundsAll                 // everything comes back, and is paid out
	reverses                   // a payment goes back
	undoes                     // a refund or reversal is taken back
	accepts                    // a person accepts the difference
	releases                   // ReleaseOrder
	expires                    // the holds' time to live passes
	freezes                    // the gift card's wallet is frozen
	voids                      // the gift card's grant is taken back
	reconciles                 // a person imports a file or repairs a case

	returns // priced lines come back, or the shop gives goodwill for them
	credits // a grant pays what the order owes
	repeats // every message is sent again
	waits   // the deadline of a payout passes

	defers    // CommitOrder with a date
	writesOff // a person resolves the case of what is overdue
	captures  // a statement has a capture of a payment

	shows    // HoldCart
	idles    // two thirds of the time to live pass
	drains   // another order spends all that a benefit has available
	restores // the store loses its last events, and the shop resends its calls
)

// route is the way in which Coffer hears of a payment, a refund or a reversal.
type route uint8

const (
	byCall route = iota
	byFact
	byRegistration
	routes
)

// event is a message to Coffer, or something that happens in the world.
type event struct {
	kind kind
	via  route
	// refund is the ID of a refund or reversal.
	revision, payment, refund int
	// amount is a revision's total, or the money that moves at the bank. 0 states none.
	amount int
	// benefits is what a revision asks for, or what a refund returns.
	benefits amounts
	// rest is what stands of the payment, in the search for losses. A registered chargeback without an amount states it.
	rest int
	// payouts is what a refund of everything gives back of each payment.
	payouts [maxPayment + 1]int
	// units is what a return brings back, and cart what a revision adds.
	units         [cartLines]int
	cart          table
	fee, goodwill int
	// drops is the paid units that a revision leaves out. Its hat replaces them, unless unnamed is set.
	drops   [cartLines]int
	unnamed bool
	// forSocks is set if the goodwill names that line.
	forSocks bool
	// weeks is a date, counted from the start, or the time that passes.
	weeks int
	// undone is the kind of message that an undo takes back.
	undone kind
	// visit has the arguments that only a world with HoldCart needs.
	visit visit

	upTo      bool // the gift card pays what it can
	misplaced bool // each code is typed into the field of the other
	foreign   bool // the payment has another currency
	withGoods bool // the undo also takes back the message about the goods
	keep      bool // the reversal leaves the gift card spent
	all       bool // the return is of everything
	advised   bool // the search adds the event to check a position
	entered   bool // a person enters the return, which is provisional
	claims    bool // the return or undo has the shop's ID for the entered return with that number
	ofOffer   bool // the payment is for the last revision, not for the paid one
}

func (e event) isMoneyAlone() bool { return e.benefits.sum() == 0 }

func hold(total, ofCoupon, ofGift int) event {
	return event{kind: holds, amount: total, benefits: amounts{ofCoupon, ofGift}}
}

func pay(payment, revision, amount int) event {
	return event{kind: pays, payment: payment, revision: revision, amount: amount}
}

func commit(payment, revision, amount int) event {
	return event{kind: commits, payment: payment, revision: revision, amount: amount}
}

func register(payment, revision, amount int) event {
	return event{kind: registers, payment: payment, revision: revision, amount: amount}
}

func refund(payment, amount, ofCoupon, ofGift int) event {
	return event{kind: refunds, payment: payment, amount: amount, benefits: amounts{ofCoupon, ofGift}}
}

// cancel is a reversal that returns the gift card, and chargeback one that does not.
func cancel(payment, amount int) event {
	return event{kind: reverses, payment: payment, amount: amount}
}

func chargeback(payment, amount int) event {
	return event{kind: reverses, payment: payment, amount: amount, keep: true}
}

func undo(refund int) event { return event{kind: undoes, refund: refund} }

func upTo(e event) event      { e.upTo = true; return e }
func misplaced(e event) event { e.misplaced = true; return e }
func foreign(e event) event   { e.foreign = true; return e }

var (
	reload    = event{kind: reloads}
	checkCode = event{kind: checks}
	refundAll = event{kind: refundsAll}
	accept    = event{kind: accepts}
	release   = event{kind: releases}
	expire    = event{kind: expires}
	freeze    = event{kind: freezes}
	void      = event{kind: voids}
)

// The verdicts.
const (
	unpaid    = "UNPAID"
	ship      = "SHIP"
	underpaid = "UNDERPAID"
	overpaid  = "OVERPAID"
	refunded  = "REFUNDED"
	review    = "REVIEW"
)

// absent stands for an amount that a response leaves out.
const absent = -1

// figures is what a response says about the order.
type figures struct {
	revision, total, due int
	holdsEnded           bool

	verdict                string
	paid, difference, owed int
	// collectBy is in weeks.
	toCollect, collectBy int
}

// excess returns the difference with its sign.
func (f figures) excess() int {
	if f.verdict == underpaid {
		return -f.difference
	}
	return f.difference
}

// answer is the response to an event. Only the calls on a whole order have figures and notes.
type answer struct {
	refusal string
	figures
	note, refundNote bool
	// shares is what a refund or reversal says that it has returned.
	shares amounts
	// price is what a return says that it is worth, and adds what it has added to the debt.
	price, adds int
}

// view is what the shop can read after an event.
type view struct {
	figures
	spent, held amounts
	standing    [maxPayment + 1]int
	// waived is set only for a total alone.
	waived int
	// differences lists the open cases about a difference, such as "UNDERPAID 3", and otherCases the kinds of the rest.
	differences, otherCases string

	table                table
	fees, credit, onCard int

	listed listing
}
