package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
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

	// The remaining fields apply to orders with a total.

	// IncludesWallets is set if Paid and Refunded include gift cards and store credit.
	IncludesWallets bool
	// FullyRefunded is set if the file's state says so, whatever its amounts are.
	FullyRefunded bool
	// PayoutPending is set if all goods are back, and not all money is paid out: nothing if FullyRefunded is set, and
	// otherwise only Refunded. Only an order with priced lines can owe the rest.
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

// benefitTotal returns the total of all benefits. ok is false unless the file gives a total instead of listing the
// benefits.
func (l *Line) benefitTotal() (sum int64, ok bool) {
	if l == nil || len(l.Benefits) != 1 || l.Benefits[0].Benefit != "" {
		return 0, false
	}
	return l.Benefits[0].Amount, true
}

// mayOmit reports whether the file states benefits, but not all that the reservations have spent. l may be nil.
func (l *Line) mayOmit(reservations []ledger.Reservation) bool {
	if l == nil || len(l.Benefits) == 0 {
		return false
	}

	var total int64
	var unlisted bool
	for i := range reservations {
		res := &reservations[i]
		listed := slices.ContainsFunc(l.Benefits, func(b fact.Line) bool { return b.Benefit == res.Key.Benefit })

		for j := range res.Attempts {
			leg := &res.Attempts[j].Leg
			total += leg.Held + leg.Committed
			unlisted = unlisted || leg.Committed > 0 && !listed
		}
	}

	if stated, totalOnly := l.benefitTotal(); totalOnly {
		return total > stated
	}
	return unlisted
}

// collectClaims returns what the order file says about the order. l may be nil.
func (l *Line) collectClaims() []claim {
	if l == nil || l.State == 0 {
		return nil
	}
	if l.State == Cancelled {
		return []claim{l.claim(fact.OrderCancelled, nil)}
	}

	completed := l.claim(fact.OrderCompleted, nil)
	if _, totalOnly := l.benefitTotal(); totalOnly {
		return []claim{completed} // checkTotal compares the total with the ledger
	}
	return []claim{l.claim(fact.PaymentSucceeded, l.Benefits), completed}
}

func (l *Line) claim(kind fact.Kind, lines []fact.Line) claim {
	m := fact.Fact{Kind: kind, Lines: lines, Currency: l.Currency}
	return claim{Fact: m, source: "the order file", selected: lines, fromFile: true}
}
