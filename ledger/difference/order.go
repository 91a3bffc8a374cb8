package difference

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Order is a snapshot of all records of an order.
type Order struct {
	Tenant, ID   string
	Reservations []ledger.Reservation
	Payments     []payment.Payment
	Facts        []fact.Row
	// History holds the order's revisions and what its payments buy. It may be nil.
	History *revision.History
	// Wallets lists the budgets among [Order.MeansOfPayment] that are wallets.
	Wallets []ledger.BudgetID
	// File is the order's line in an order file, or nil.
	File *Line
	// Open lists the cases that earlier comparisons have opened.
	Open []casefile.Case
}

// IsReservations reports whether the ID names reservations, which have nothing to be compared with. An archived ID counts
// as an order if commands on the whole ID have used it, because its lines are gone with its history.
func (o *Order) IsReservations() bool {
	wasInCart := func(res ledger.Reservation) bool { return res.Archive != 0 && res.InCart }
	isArchivedOrder := !o.History.Started() && slices.ContainsFunc(o.Reservations, wasInCart)
	return !isArchivedOrder && o.History.IsReservations(revision.BenefitsOf(o.Reservations))
}

// MeansOfPayment returns the budgets whose kind [Of] needs to know. A wallet is a means of payment, not a discount, so it
// is not expected to follow the failure or the refund of another payment, or to be in an order file. Most orders agree
// without knowing that.
func (o *Order) MeansOfPayment() (budgets []ledger.BudgetID) {
	hasFailure := len(o.Payments)+len(o.Facts) > 0 && !o.mayBePaid()
	refundedInArchive := !o.History.Started() && o.RefundedInFull()
	inDoubt := o.File != nil || hasFailure || refundedInArchive
	if !inDoubt || o.IsReservations() {
		return nil
	}

	for i := range o.Reservations {
		for j := range o.Reservations[i].Attempts {
			budget := o.Reservations[i].Attempts[j].Leg.Bucket.Budget
			if !budget.IsZero() && !slices.Contains(budgets, budget) {
				budgets = append(budgets, budget)
			}
		}
	}
	return budgets
}

// RefundedInFull reports whether the order was paid by registered payments and all of them were fully refunded.
func (o *Order) RefundedInFull() bool { return payment.RefundedInFull(o.Payments, o.History) }

// Changed returns the time of the order's last change, or zero if it is empty.
func (o *Order) Changed() (last time.Time) {
	observe := func(times ...time.Time) {
		for _, t := range times {
			if t.After(last) {
				last = t
			}
		}
	}
	for i := range o.Reservations {
		for j := range o.Reservations[i].Attempts {
			a := &o.Reservations[i].Attempts[j]
			observe(a.Created)
			for k := range a.Receipts {
				observe(a.Receipts[k].Outcome.At)
			}
		}
	}
	for i := range o.Payments {
		p := &o.Payments[i]
		observe(p.Started, p.Settled)
		for j := range p.Refunds {
			observe(p.Refunds[j].Started, p.Refunds[j].Settled)
		}
	}
	for i := range o.Facts {
		// The report of a verdict is no change. A statement may have caused it.
		f := &o.Facts[i]
		isReport := f.Kind == fact.OrderUnbalanced || f.Kind.AwaitsDate()
		if !isReport {
			observe(f.Received)
		}
	}
	return last
}
