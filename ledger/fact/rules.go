package fact

import "github.com/coffer-ledger/coffer/ledger"

// amountRule says whether the lines of a kind carry amounts.
type amountRule uint8

const (
	amountNone amountRule = iota
	amountOptional
	amountRequired
)

// rule defines a kind of fact: its required fields, and its action in each state of the attempt.
type rule struct {
	// rank orders the facts of one order that are planned together.
	rank int
	// ref is set if a reference ID is required.
	ref    bool
	amount amountRule
	// findEffect checks the attempt's receipts for a command that has already applied the fact. If it finds one, no
	// action runs.
	findEffect func(*subject) (step, bool)
	// on holds the action for each state. StateNone also covers a missing attempt.
	on [ledger.StateVoid + 1]action
}

// action decides the step for one line of a fact.
type action func(*subject) step

var neverActs = [...]action{noop, noop, noop, noop, noop, noop, noop, noop, noop, noop}

func findNothing(*subject) (step, bool) { return step{}, false }

// rules holds the rule for each kind. Charges never reach PARTLY_REVERSED, but have an action for completeness.
var rules = map[Kind]rule{
	PaymentSucceeded: {
		rank: 1, amount: amountOptional, findEffect: findPayment,
		on: [...]action{
			ledger.StateNone:           waitWith("nothing is reserved yet"),
			ledger.StateReserved:       send(ledger.OpCommit),
			ledger.StateCommitted:      payRemainder,
			ledger.StatePartlyReversed: payRemainder,
			ledger.StateReversed:       payRemainder,
			ledger.StateReleased:       reclaim,
			ledger.StateExpired:        send(ledger.OpCommit), // the budget's late_commit decides
			ledger.StateRejected:       failWith("was paid for, but its reserve was rejected"),
			ledger.StateCancelled:      failWith("was paid for, but had been cancelled before it was reserved"),
			ledger.StateVoid:           failWith("was paid for, but its reserve was voided"),
		},
	},
	PaymentFailed: {
		rank: 2, findEffect: findPaymentFailure,
		on: [...]action{
			ledger.StateNone:           send(ledger.OpRelease), // cancels the attempt before it is reserved
			ledger.StateReserved:       releaseUnpaid,
			ledger.StateCommitted:      noop,
			ledger.StatePartlyReversed: noop,
			ledger.StateReversed:       noop,
			ledger.StateReleased:       noop,
			ledger.StateExpired:        noop,
			ledger.StateRejected:       noop,
			ledger.StateCancelled:      noop,
			ledger.StateVoid:           noop,
		},
	},
	PaymentDeclined: {rank: 2, findEffect: findNothing, on: neverActs}, // the holds stay for the next try
	OrderCancelled: {
		rank: 5, findEffect: findCancellation,
		on: [...]action{
			ledger.StateNone:           send(ledger.OpRelease), // cancels the attempt before it is reserved
			ledger.StateReserved:       releaseCancelled,
			ledger.StateCommitted:      cancelPaid,
			ledger.StatePartlyReversed: cancelPaid,
			ledger.StateReversed:       noop,
			ledger.StateReleased:       noop,
			ledger.StateExpired:        noop,
			ledger.StateRejected:       noop,
			ledger.StateCancelled:      noop,
			ledger.StateVoid:           noop,
		},
	},
	OrderCompleted: {
		rank: 6, findEffect: findRelease,
		on: [...]action{
			ledger.StateNone:           waitWith("nothing is reserved yet"),
			ledger.StateReserved:       releaseRemainder,
			ledger.StateCommitted:      noop,
			ledger.StatePartlyReversed: noop,
			ledger.StateReversed:       noop,
			ledger.StateReleased:       noop,
			ledger.StateExpired:        noop,
			ledger.StateRejected:       noop,
			ledger.StateCancelled:      noop,
			ledger.StateVoid:           noop,
		},
	},
	RefundSucceeded: {
		rank: 3, ref: true, amount: amountRequired, findEffect: findRefund,
		on: [...]action{
			ledger.StateNone:           waitWith("nothing is reserved yet"),
			ledger.StateReserved:       waitWith("it is still held: a refund must wait for the last payment or the release of the remainder"),
			ledger.StateCommitted:      send(ledger.OpReverse),
			ledger.StatePartlyReversed: send(ledger.OpReverse),
			ledger.StateReversed:       refundOfRefunded,
			ledger.StateReleased:       waitWith("it was released and is not paid for"),
			ledger.StateExpired:        waitWith("it has expired and is not paid for"),
			ledger.StateRejected:       failWith("was refunded, but its reserve was rejected"),
			ledger.StateCancelled:      failWith("was refunded, but had been cancelled before it was reserved"),
			ledger.StateVoid:           failWith("was refunded, but its reserve was voided"),
		},
	},
	RefundCancelled: {
		rank: 4, ref: true, findEffect: findReinstatement,
		on: [...]action{
			ledger.StateNone:           waitWith("the refund has not arrived yet"),
			ledger.StateReserved:       waitWith("the refund has not arrived yet"),
			ledger.StateCommitted:      reinstate,
			ledger.StatePartlyReversed: reinstate,
			ledger.StateReversed:       reinstate,
			ledger.StateReleased:       waitWith("the refund has not arrived yet"),
			ledger.StateExpired:        waitWith("the refund has not arrived yet"),
			ledger.StateRejected:       failWith("has a cancelled refund, but its reserve was rejected"),
			ledger.StateCancelled:      failWith("has a cancelled refund, but had been cancelled before it was reserved"),
			ledger.StateVoid:           failWith("has a cancelled refund, but its reserve was voided"),
		},
	},
	// The order as a whole decides these, and they do nothing to a single benefit.
	PaymentReversed: {rank: 3, ref: true, findEffect: findNothing, on: neverActs},
	OrderOwes:       {rank: 7, findEffect: findNothing, on: neverActs},
	OrderToCollect:  {rank: 7, findEffect: findNothing, on: neverActs},
	OrderUnbalanced: {rank: 7, findEffect: findNothing, on: neverActs},
	ChargeSucceeded: {
		rank: 1, findEffect: findDelivery,
		on: [...]action{
			ledger.StateNone:           waitWith("nothing is charged yet"),
			ledger.StateReserved:       waitWith("its hold is not settled yet"),
			ledger.StateCommitted:      send(ledger.OpReclaimCharge), // moves no money here, but records the delivery
			ledger.StatePartlyReversed: send(ledger.OpReclaimCharge),
			ledger.StateReversed:       send(ledger.OpReclaimCharge),
			ledger.StateReleased:       send(ledger.OpReclaimCharge),
			ledger.StateExpired:        send(ledger.OpReclaimCharge),
			ledger.StateRejected:       failWith("was delivered, but its charge was rejected"),
			ledger.StateCancelled:      failWith("was delivered, but its charge had been cancelled"),
			ledger.StateVoid:           failWith("was delivered, but its charge was voided"),
		},
	},
	ChargeFailed: {
		rank: 2, findEffect: findChargeFailure,
		on: [...]action{
			ledger.StateNone:           waitWith("nothing is charged yet"),
			ledger.StateReserved:       chargeRelease,
			ledger.StateCommitted:      chargeRefund,
			ledger.StatePartlyReversed: chargeRefund,
			ledger.StateReversed:       noop,
			ledger.StateReleased:       noop,
			ledger.StateExpired:        noop,
			ledger.StateRejected:       noop,
			ledger.StateCancelled:      noop,
			ledger.StateVoid:           noop,
		},
	},
}

// fullyRefundedRule replaces a fact's rule if the payment was fully refunded before the benefit was committed.
var fullyRefundedRule = rule{
	findEffect: func(s *subject) (step, bool) { return spendNothing(s), true },
}
