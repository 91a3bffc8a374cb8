package order

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Transaction is the transaction that has read an order. It runs steps, and reads what the order does not hold.
type Transaction interface {
	// OwnsBuckets reports whether the transaction may write to the buckets of all the given steps.
	OwnsBuckets(steps []ledger.Command) (bool, error)
	// Run applies the steps, regardless of their buckets, and returns the rejections.
	Run(steps []ledger.Command) ([]ledger.Refusal, error)

	// AttributesRead returns, for each attempt, the names of the attributes that decide whether it can be held.
	AttributesRead(attempts []*ledger.Attempt) ([][]string, error)
	// Allocation returns the allocation of an attempt that has a quote.
	Allocation(key ledger.OrderKey, attempt uint32) (*ledger.Allocation, error)

	// AreUnusable reports, for each attempt, whether its customer could not spend what returns to it.
	AreUnusable(attempts []*ledger.Attempt) ([]bool, error)
	// AreWallets reports, for each of the budgets, whether it is a wallet.
	AreWallets(budgets []ledger.BudgetID) ([]bool, error)
	// SoldCards returns the sale of each gift card that c names, as far as the return c can take it back.
	SoldCards(c *ledger.Command) ([]revision.SoldCard, error)
	// MoveCards voids the given parts of gift cards for the return c, or restores them for its undo: all, or none.
	MoveCards(c *ledger.Command, cards []revision.TakenCard) error
	// AddBenefits gives the order of c an empty reservation for each new benefit of c.
	AddBenefits(c *ledger.Command)
	// Admit returns a rejection if c, which moves the given shares, lacks an approval.
	Admit(c *ledger.Command, shares []ledger.BenefitAmount) error
	// CheckEnteredReturn returns a rejection if another refund of the order of c waits for approval.
	CheckEnteredReturn(c *ledger.Command) error
	// EndRequest ends the request for the approval of c, if there is one.
	EndRequest(c *ledger.Command, reason string) error
}

// Order is the state of an order within one transaction.
type Order struct {
	Row
	Now time.Time
	// Benefits holds all rows of the ID, sorted by key, including an empty one for each new benefit of the
	// command and of the pending change. Transaction.Run updates them.
	Benefits []*ledger.Reservation
	// Scratch must not be nil. The orders of one transaction can share it.
	Scratch *Scratch
	// History must not be nil.
	History *revision.History
	// Milestones collects the events of Run, which the caller must store with the order.
	Milestones []event.Milestone
	// Resent is set once a resent command has run on the order in this transaction.
	Resent bool
	// Raised is set if the store has format 11.
	Raised bool

	// fitted caches the results of [cart.fitToLines] during one command.
	fitted map[string]int64
	// found is the order as the HoldOrder of the current Run has found it. It is zero if another Run began the change.
	found snapshot
	// onTrial is set once Trial has made up a cart, which has no prices.
	onTrial bool
	// overfull is set once Benefits lacks reservations; see MaxReservations.
	overfull bool
}

// Scratch holds memory that Run reuses, because a command takes most of a kilobyte. The zero value is ready to use.
type Scratch struct {
	completed *Change          // no order refers to it any more
	steps     []ledger.Command // the result of the last call of increaseSteps
}

// newChange returns a pointer to a copy of c.
func (s *Scratch) newChange(c Change) *Change {
	p := s.completed
	s.completed = nil
	if p == nil {
		p = new(Change)
	}

	*p = c
	return p
}

func (o *Order) key() ledger.OrderKey { return ledger.OrderKey{Tenant: o.Tenant, Order: o.ID} }

// benefits returns the rows that commands on the whole ID act on. Those of an order never touch a foreign row.
func (o *Order) benefits() revision.Benefits {
	rows := revision.Benefits(o.Benefits)
	if slices.ContainsFunc(rows, revision.IsForeign) && (o.History.IsOrder() || o.isHoldingLines()) {
		return rows.WithoutForeign()
	}
	return rows
}

func (o *Order) isHoldingLines() bool { return o.Pending != nil && pendingCart(o).hasLines() }

// IsReservations is like [revision.History.IsReservations], but knows the pending change, and so needs no fences.
func (o *Order) IsReservations() bool {
	if o.History.IsOrder() || o.isHoldingLines() {
		return false
	}
	return o.History.Started() || o.Accepted > 0 || slices.ContainsFunc(o.Benefits, revision.WasHeld)
}

// standing returns the order's standing. It is valid until the history changes, or a step runs.
func (o *Order) standing() revision.Standing { return o.History.Standing(o.Benefits) }

func (o *Order) settlement() revision.Settlement { return revision.Settle(o.History, o.Benefits) }

func (o *Order) progress(r *revision.Refund) revision.Progress {
	return revision.ProgressOf(r, o.History, o.Benefits)
}

// benefit returns the reservation of a benefit of the command or of the pending change.
func (o *Order) benefit(key string) *ledger.Reservation {
	return revision.Benefits(o.Benefits).Get(key)
}

// attempt returns the attempt that spends a cost, or nil if its benefit is archived.
func (o *Order) attempt(cost *revision.Cost) *ledger.Attempt {
	return revision.Benefits(o.Benefits).Attempt(cost)
}

// exists reports whether the order has had a revision, or a command on a single benefit.
func (o *Order) exists() bool {
	return o.Revision > 0 || o.Pending != nil || slices.ContainsFunc(o.Benefits, hasAttempts)
}

// paid reports whether a revision was bought, or a reservation committed.
func (o *Order) paid() bool {
	if _, bought := o.History.Payments.LastPurchase(); bought || o.History.IsOrder() {
		return bought
	}
	return slices.ContainsFunc(o.Benefits, func(res *ledger.Reservation) bool { return lastPaid(res) != nil })
}

// step returns a step of the pending phase for an existing attempt.
func (o *Order) step(op ledger.Op, res *ledger.Reservation, a *ledger.Attempt) ledger.Command {
	p := o.Pending
	return ledger.Command{
		Op: op, Key: res.Key, Attempt: a.Number, Budget: a.Leg.Bucket.Budget,
		Correlation: p.Command.Correlation, By: p.Command.By,
		Step: &ledger.Step{Fence: o.Fence, Revision: p.Revision},
	}
}
