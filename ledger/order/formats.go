package order

import "github.com/coffer-ledger/coffer/ledger"

// withHistory implements the rules from store format 4 on. Its methods stand beside the code that calls them. Those of
// [format3] are in the files of that name.
type withHistory struct{}

// orderRules is what depends on whether the store keeps the histories of orders.
type orderRules interface {
	// execute runs a new command. No change is pending, and no work is left.
	execute(c call) (ledger.Result, error)
	// settle does the work that payments and refunds have left, or returns what needs another transaction.
	settle(c call) (*ledger.PendingSteps, error)
	// scheduleWork leaves that work to the scanner.
	scheduleWork(o *Order)
	// resendAs returns the revision that the command of the given revision names when it is sent again.
	resendAs(number uint64) uint64
	// recordRelease records that the order is released.
	recordRelease(o *Order)
	// awaitsFolding reports whether the history has yet to learn of a command on a single benefit.
	awaitsFolding(o *Order, res *ledger.Reservation) bool
}

func (o *Order) rules() orderRules {
	if o.History == nil {
		return format3{}
	}
	return withHistory{}
}

// cartRules is what depends on the format in which a HoldOrder began. It ends by the same rules, even if the format is
// raised meanwhile.
type cartRules interface {
	// checkAmount checks the amount and quote of b against the attempt that it continues.
	checkAmount(c cart, b *ledger.CartBenefit, a *ledger.Attempt) *ledger.Rejection
	// amount returns how much b is to have held and committed, including what was refunded.
	amount(c cart, b *ledger.CartBenefit) int64
	// movedByAttributes reports whether b needs a new hold if the order's attributes have changed.
	movedByAttributes(c cart, b *ledger.CartBenefit) bool
	// quotesAtOnce reports whether the hold a gets the quote q with the revision, and not only with its commit.
	quotesAtOnce(c cart, res *ledger.Reservation, a *ledger.Attempt, q *ledger.Quote) bool
	// blame selects the refusals of the Raise phase to report, given that one of them is final.
	blame(c cart, refusals []ledger.Refusal) []ledger.Refusal
	// recordRevision records the revision that the order now holds, and returns its number.
	recordRevision(c cart) uint64
}

func (p *Change) rules() cartRules {
	if !p.Recorded {
		return format3{}
	}
	return withHistory{}
}
