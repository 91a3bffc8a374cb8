package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/fact"
)

// Line is an order's record in an order file.
type Line struct {
	// State is zero if the file does not give one.
	State State
	// Money is set if the file has payment columns. Paid and Refunded are then the customer's total payments and
	// refunds.
	Money          bool
	Paid, Refunded int64
	Currency       string
	// Benefits lists the order's benefits with their amounts. A single unnamed element is the total of all benefits.
	Benefits []fact.Line

	// IncludesWallets is set if Paid and Refunded include gift cards and store credit.
	IncludesWallets bool
	// FullyRefunded is set if the file's state says so, whatever its amounts are.
	FullyRefunded bool
	// PayoutPending is set if all goods are back, and not all money is paid out: nothing if FullyRefunded is set, and
	// otherwise only Refunded.
	PayoutPending bool
	// Version is the [Order.Version] with which a stored line was compared.
	Version uint64
}

// State is the final state of an order in an order file.
type State uint8

// States of orders.
const (
	Paid State = iota + 1
	Cancelled
)

var stateNames = [...]string{"", "PAID", "CANCELLED"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Valid reports whether s is zero or a known state.
func (s State) Valid() bool { return int(s) < len(stateNames) }

// benefitTotal returns the total of all benefits. ok is false unless the file calls the order paid, and gives a total instead
// of listing the benefits. l may be nil.
func (l *Line) benefitTotal() (sum int64, ok bool) {
	if !l.names("") || len(l.Benefits) != 1 {
		return 0, false
	}
	return l.Benefits[0].Amount, true
}

// names reports whether the file calls the order paid, and lists the given benefit. l may be nil.
func (l *Line) names(benefit string) bool {
	return l != nil && l.State == Paid && slices.ContainsFunc(l.Benefits, func(b fact.Line) bool { return b.Benefit == benefit })
}
