package order

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// refundView describes a refund to the caller.
func refundView(o *Order, s revision.Standing, r *revision.Refund) *ledger.OrderRefund {
	view := &ledger.OrderRefund{ID: r.ID, State: refundState(o, r), Shares: amountsOf(r.Shares), Return: returnView(r)}
	if r.Spare || r.Scope == revision.NoBenefit && r.Reversal.Completes {
		view.SparePayment = r.Request.Payment
	}

	view.Payment, view.PaymentAmount = r.Request.Payment, r.Request.PaymentAmount
	view.Reversal = r.Request.Reversal || r.Reversal != nil
	view.NeverReceived = r.Request.NeverReceived
	view.OtherPayments = o.History.Payments.AlsoRepaidBy(r)

	// The caller learns what has moved for its refund, even if a repair has moved it.
	notes := notesOf(o, s, r)
	if repair := o.History.Refunds.RepairFor(r.ID); repair != nil {
		view.Shares = append(amountsOf(repair.Shares), view.Shares...)
		notes = append(notes, notesOf(o, s, repair)...)
	}
	if note := freeLinesNote(o, s, r); note != "" {
		notes = append(notes, note)
	}
	if r.Claim != "" {
		notes = append(notes, ledger.Excerpt(r.ID)+" and "+ledger.Excerpt(r.Claim)+" count as one refund")
	}
	if others := o.History.Overlaps(r); len(others) > 0 {
		notes = append(notes, "it may repeat "+ledger.Excerpt(others[0])+", which counts too")
	}
	view.Note = strings.Join(notes, "; ")

	for _, l := range r.Unmatched.Of(r.Request.Lines) {
		view.Unmatched = append(view.Unmatched, l.ID)
	}
	return view
}

// addNote adds to the note of a refund, unless note is empty.
func addNote(view *ledger.OrderRefund, note string) {
	if view.Note != "" && note != "" {
		view.Note += "; "
	}
	view.Note += note
}

func notesOf(o *Order, s revision.Standing, r *revision.Refund) []string {
	notes := append(expiryNotes(o, r), benefitNotes(r)...)
	if note := refundNote(o, s, r); note != "" {
		notes = slices.Insert(notes, 0, note)
	}
	return notes
}

func refundState(o *Order, r *revision.Refund) ledger.RefundState {
	undoneOneByOne := len(r.Shares) > 0 && reinstatedShares(o, r) == len(r.Shares)

	switch {
	case r.Cancelled(), undoneOneByOne && r.Reversal == nil:
		return ledger.RefundUndone
	case r.Waits():
		return ledger.RefundWaiting
	default:
		return ledger.RefundApplied
	}
}

// refundNote returns the foremost reason why a refund or its undo has moved less than was asked, or "".
func refundNote(o *Order, s revision.Standing, r *revision.Refund) string {
	if problem := s.Problems().OfRefund(r); problem != nil {
		return problem.Reason
	}

	switch reinstated := reinstatedShares(o, r); {
	case isPostponed(o, r) && o.History.Refunds.RepairFor(r.ID) == nil:
		return "another refund has refunded everything; its benefits stay as they are unless it is undone"
	case refundState(o, r) != ledger.RefundApplied, r.Undone:
		return ""
	case reinstated > 0:
		return fmt.Sprintf("%d of its %d shares have since been reinstated", reinstated, len(r.Shares))
	case r.Spare && len(r.Shares) > 0:
		return "another payment has paid for the order, so only what that one did not buy returns"
	case r.Spare:
		return "the order does not need payment " + ledger.Excerpt(r.Request.Payment) + ", so no benefit returns"
	default:
		return ""
	}
}

// expiryNotes names the shares that have returned to expired credits, which the customer cannot spend.
func expiryNotes(o *Order, r *revision.Refund) (notes []string) {
	for i := range r.Shares {
		s := &r.Shares[i]
		rc := revision.Receipt(o.benefit(s.Benefit).Attempt(s.Attempt), ledger.OpReverse, r.ID)
		if rc == nil || rc.Outcome.Expired == 0 || r.Has(ledger.OpReinstate, s, o.benefits()) {
			continue
		}

		const format = "benefit %s: %s had expired, and is not in the wallet's balance"
		notes = append(notes, fmt.Sprintf(format, ledger.Excerpt(s.Benefit), money.Text(rc.Outcome.Expired, s.Currency)))
	}
	return notes
}

// benefitNotes names the benefits whose value has not reached the customer.
func benefitNotes(r *revision.Refund) (notes []string) {
	if r.Undone {
		return nil
	}

	for _, benefit := range r.Unquoted {
		notes = append(notes, "benefit "+ledger.Excerpt(benefit)+" has no quote, so it has returned nothing for these lines")
	}
	for _, benefit := range r.Unusable {
		notes = append(notes, "benefit "+ledger.Excerpt(benefit)+" has returned to a gift card or wallet that cannot be used now")
	}
	return notes
}

func reinstatedShares(o *Order, r *revision.Refund) (n int) {
	for i := range r.Shares {
		if r.Has(ledger.OpReinstate, &r.Shares[i], o.benefits()) {
			n++
		}
	}
	return n
}

// isPostponed reports whether part of a refund, or of its undo, waits behind a refund of everything.
func isPostponed(o *Order, r *revision.Refund) bool {
	if r.Postponed && !r.Undone {
		return true
	}

	return slices.ContainsFunc(r.Shares, func(s revision.Share) bool {
		moved := s.Done || r.Has(ledger.OpReinstate, &s, o.benefits())
		return !moved && o.progress(r).IsCovered(o.benefit(s.Benefit))
	})
}
