package payment

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// View is the input of a decision: all payments of one order, read in one transaction.
type View struct {
	Now time.Time
	// All holds the order's payments.
	All []Payment
	// Channel is the channel of the payment being decided.
	Channel Channel
	// History holds the order's revisions and what its payments buy. It may be nil.
	History *revision.History
	// Reservations is set if the ID has reservations in place of an order. Its payments are from before store format 11, and
	// each of their results opens a case.
	Reservations bool
}

// Change is the result of a decision.
type Change struct {
	// Payment is the updated payment.
	Payment Payment
	// Replayed is set if nothing changed.
	Replayed bool
	// Standing classifies the effect of a report.
	Standing Standing
	// Questions lists the status queries to send to the channel.
	Questions []Question
	// Why is the resolution text for cases that the change closes.
	Why string
	// Unsettled is set by the store if the change has left work for the order, which ledger.ResumeOrder does.
	Unsettled bool
}

// Find returns the order's payment with the given ID, or nil.
func (v *View) Find(id string) *Payment {
	for i := range v.All {
		if v.All[i].ID == id {
			return &v.All[i]
		}
	}
	return nil
}

// With returns the order's payments with p added or replaced.
func (v *View) With(p *Payment) []Payment {
	all := slices.DeleteFunc(slices.Clone(v.All), func(o Payment) bool { return o.ID == p.ID })
	return append(all, *p)
}

// RefundedInFull reports whether an order was paid only by registered payments, and all of them were fully refunded.
func RefundedInFull(all []Payment, h *revision.History) bool {
	stands := func(p Payment) bool { return p.State == Succeeded && !p.isRefunded() }
	refunded := func(p Payment) bool { return p.isRefunded() }
	unregistered := func(id string) bool {
		return !slices.ContainsFunc(all, func(p Payment) bool { return p.ID == id })
	}

	allRefunded := slices.ContainsFunc(all, refunded) && !slices.ContainsFunc(all, stands)
	return allRefunded && !slices.ContainsFunc(h.Funding().Buyers(), unregistered)
}
