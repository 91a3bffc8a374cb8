// Package model is the reference model of wallets, against which package explorer checks the product. It follows single
// units of credit, keeps everything in memory for good, and imports nothing from the product.
package model

import (
	"math"
	"slices"
)

// Never is the end of credits that do not expire. Time is counted in days.
const Never = math.MaxInt32

// State is two wallets and their charges. Lots and debts are numbered from 1, in the order of their creation.
type State struct {
	Today   int
	Wallets [2]Wallet
	Lots    []Lot
	Debts   []Debt
	Charges []Charge
	// Repayments counts the units of debt that were ever repaid, which orders them.
	Repayments int
	// Voids counts the voids and their undos, which places other events among them.
	Voids int
	// SoldAhead is the price of all grants that were scheduled, and have not started.
	SoldAhead int
	// WithoutGrace is set while the events of a saved store are replayed, for which the refund of an order was like any other.
	WithoutGrace bool
	// WithoutTotals is the rule of saved histories, in which a hold that expired billed nothing.
	WithoutTotals bool
	// ShortensCards is the rule of saved histories, in which an extension shortened a card if all its lots lasted longer.
	ShortensCards bool

	// age is the Age of the lots that the current event adds.
	age int
}

// Policy is the settings of a wallet.
type Policy struct {
	Overdraft, DebtCap int
	// Grace is the number of days for which credits live on that return to an expired lot.
	Grace          int
	SettleIntoDebt bool
	// InCredits gives the wallet a custom unit, in which a DebtCap of 0 is no cap.
	InCredits bool
}

// Wallet is an owner of lots and debts.
type Wallet struct {
	Policy
	// Merged is set once the other wallet has taken over.
	Merged bool
	Plan   Plan
	// Scheduled has the grants that start tonight, unless they are void.
	Scheduled []Lot
}

// Plan is a daily grant.
type Plan struct {
	Running          bool
	Amount, Rollover int
	Price            int
	Free             bool
	// Moment is the time of day at which the next period ends.
	Moment int
	// Room has, for each period that has ended, the rollover cap less what was unspent.
	Room []int
}

// Terms says when credits are spent, and where they came from.
type Terms struct {
	Priority, Ends   int
	Restricted, Free bool
}

// Lot is one arrival of credits.
type Lot struct {
	Terms
	// Name is that of the grant, and Granted the wallet that received it. A child has those of its parent.
	Name                    string
	Granted, Owner, Parent  int
	Plain, OfPlan, Graced   bool
	Unspent, Spent, Expired int
	// Moment is the time of day at which a grace period began and ends, counted in lots. Most other lots end at 0.
	Moment int
	// InGrace is how many units the lot has got for a grace period. It ends when undos have taken them all.
	InGrace int
	// Period is the last period in which a plan's lot had credits, and Listed says when that ended.
	Period int
	Listed [2]int
	// Voided is set by a whole void, and Collected if that has taken the spent units too.
	Voided, Collected bool
	// VoidedAt and UndoneAt are State.Voids at that void, and at the latest undo.
	VoidedAt, UndoneAt int
	// Owing has a unit of debt, or of a pardon, for each spent unit that a void has taken back.
	Owing []Unit
	// Part and Whole are what partial voids and the whole void have taken.
	Part, Whole Claim
	Sale        Sale
	// Forfeited counts the units that the customer has given up, and Lapsed those that ended with the last day.
	Forfeited, Lapsed int
	// Unforfeited counts the forfeited units that partial voids have taken.
	Unforfeited int
	// Age counts the lots from before the event that brought the credits. A carried lot has that of its parent.
	Age int
	// Renewal names the grant into which the lot has carried over, or is empty.
	Renewal string
	// Pardon marks a lot that pays for what a void has forgiven, and Overage a scheduled grant that bills debt.
	Pardon, Overage bool
}

// Debt is one overdraft, or the spent part of a voided lot.
type Debt struct {
	Owner, Open int
	Repaid      []Unit
}

// Unit is one unit of a cost. Either a lot pays for it, or it is part of a debt.
type Unit struct {
	Lot, Debt int
	// Period is the period in which a plan's lot paid.
	Period int
	// Order is the unit's place among all that its charge has taken, or among all repayments.
	Order int
	// Voids is State.Voids when the unit arose. Only later voids can take it back.
	Voids int
}

// Phase is the state of a charge.
type Phase int

// Phases of a charge.
const (
	Held Phase = iota
	Released
	Charged
	Failed
	Delivered
	// Unpaid is delivered work that exceeded the debt cap.
	Unpaid
)

// Charge is a charge, a hold or an order.
type Charge struct {
	Wallet, Day, Estimate int
	Phase                 Phase
	// Special is set if restricted credits may pay.
	Order, Special bool
	Units          []Unit
	// Price is the amount of the last refused settlement or of an unpaid charge, or 0. Unbilled is the usage that it stated.
	Price    int
	Unbilled Usage
	// Usage is that of the command that has billed the charge.
	Usage Usage
	// Heard lists the distinct totals so far, in their order of arrival. A plain settlement or charge is a final one.
	Heard []Count
	// HasTotal is set once a total with a stage has been billed. Rest is the part that has not fitted.
	HasTotal bool
	Rest     int
	// Goodwill is the sum of the partial refunds.
	Goodwill int
	// Taken counts the units that the charge has ever taken.
	Taken int
	// Lapsed is set if the hold has expired.
	Lapsed bool
	// Returns lists the refunds and releases that can be taken back.
	Returns []Return
	// Refunds counts the refunds with an amount, which names them.
	Refunds int
}

// New returns two empty wallets.
func New(first, second Policy) *State {
	return &State{Wallets: [2]Wallet{{Policy: first}, {Policy: second}}}
}

// clone returns a copy whose lists of units are shared, and must be replaced instead of modified.
func (s *State) clone() *State {
	c := *s
	c.Lots, c.Debts, c.Charges = slices.Clone(s.Lots), slices.Clone(s.Debts), slices.Clone(s.Charges)
	for w := range c.Wallets {
		c.Wallets[w].Plan.Room = slices.Clone(s.Wallets[w].Plan.Room)
		c.Wallets[w].Scheduled = slices.Clone(s.Wallets[w].Scheduled)
	}
	return &c
}

func appended[T any](list []T, v T) []T { return append(slices.Clip(list), v) }

func removed[T any](list []T, i int) []T { return slices.Concat(list[:i], list[i+1:]) }

func (s *State) lot(n int) *Lot { return &s.Lots[n-1] }

func (s *State) debt(n int) *Debt { return &s.Debts[n-1] }

func (s *State) addLot(l Lot) int {
	l.Age = s.age
	s.Lots = append(s.Lots, l)
	return len(s.Lots)
}

func (s *State) addDebt(wallet, amount int) int {
	s.Debts = append(s.Debts, Debt{Owner: wallet, Open: amount})
	return len(s.Debts)
}

// owner returns the wallet that answers for the given one.
func (s *State) owner(wallet int) int {
	if s.Wallets[wallet].Merged {
		return 1 - wallet
	}
	return wallet
}

// spendingOrder returns a wallet's lots that have unspent credits.
func (s *State) spendingOrder(wallet int) (order []int) {
	for i := range s.Lots {
		if l := &s.Lots[i]; l.Owner == wallet && l.Unspent > 0 {
			order = append(order, i+1)
		}
	}
	return s.sorted(order)
}

// sorted puts some lots into the spending order.
func (s *State) sorted(lots []int) []int {
	rank := func(n int) []int {
		switch l := s.lot(n); {
		case l.Plain:
			return []int{math.MaxInt, Never, 0, l.Age, n}
		case l.OfPlan:
			return []int{l.Priority, l.Listed[0], l.Listed[1], l.Age, n}
		default:
			return []int{l.Priority, l.Ends, l.Moment, l.Age, n}
		}
	}

	slices.SortFunc(lots, func(a, b int) int { return slices.Compare(rank(a), rank(b)) })
	return lots
}

// Owed returns a wallet's debt.
func (s *State) Owed(wallet int) (sum int) {
	for _, d := range s.Debts {
		if d.Owner == wallet {
			sum += d.Open
		}
	}
	return sum
}

// Credits returns a wallet's unspent credits.
func (s *State) Credits(wallet int) map[Terms]int {
	credits := map[Terms]int{}
	for _, n := range s.spendingOrder(wallet) {
		credits[s.lot(n).Terms] += s.lot(n).Unspent
	}
	return credits
}

// Expired returns the credits of one origin that both wallets have written off.
func (s *State) Expired(free bool) (sum int) {
	for i := range s.Lots {
		if s.Lots[i].Free == free {
			sum += s.Lots[i].Expired
		}
	}
	return sum
}

// Funded returns the credits of one origin that are unspent or pay for something, in both wallets.
func (s *State) Funded(free bool) (sum int) {
	for i := range s.Lots {
		if l := &s.Lots[i]; l.Free == free {
			sum += l.Unspent + l.paying()
		}
	}
	return sum
}
