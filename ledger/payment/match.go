package payment

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// This file matches statement debits with the refunds and chargebacks that the merchant reports, so that each is
// counted only once. It matches by refund ID or channel reference, and otherwise by amount. A match by amount can be
// wrong, but it is better than no match: a later statement corrects a wrong match, whereas nothing would correct a
// refund that was counted twice.

// placeholderPrefix starts the IDs of placeholders: refunds known only from a statement.
const placeholderPrefix = "statement:"

// placeholderID returns the ID of the placeholder at index i of Refunds, for a booking without a refund ID.
func (p *Payment) placeholderID(i int) string {
	return fmt.Sprintf("%s%016x", placeholderPrefix, ledger.Hash64(uint64(i), p.ID))
}

// namedPlaceholderID returns the ID of the placeholder for a booking that names an unregistered refund.
func (p *Payment) namedPlaceholderID(refund string) string {
	return fmt.Sprintf("%s%016x", placeholderPrefix, ledger.Hash64(0, p.ID, refund))
}

// references returns the channel references reported for the payment itself, not for its refunds. If fromStatements is
// set, it returns those found in statements, and otherwise those from all other sources.
func (p *Payment) references(fromStatements bool) (refs []string) {
	for i := range p.Reports {
		if r := &p.Reports[i]; r.Refund == "" && r.Ref != "" && (r.Source == ByStatement) == fromStatements {
			refs = append(refs, r.Ref)
		}
	}
	return refs
}

func (p *Payment) isPaymentReference(ref string) bool {
	return p.hasReport(func(r Report) bool { return r.Refund == "" && r.Ref == ref })
}

// provesDistinct reports whether a reference from a statement (booked) and a reference from another source (reported)
// prove that two refunds are different. Unequal references prove nothing if the two sources also use different
// references for the payment itself, as a bank and a gateway do.
func (p *Payment) provesDistinct(booked, reported string) bool {
	if booked == reported || !p.identifiesRefund(booked) || !p.identifiesRefund(reported) {
		return false
	}

	statementRefs, reportRefs := p.references(true), p.references(false)
	if len(statementRefs) == 0 || len(reportRefs) == 0 {
		return true // nothing shows that the sources differ
	}
	return slices.ContainsFunc(statementRefs, func(ref string) bool { return slices.Contains(reportRefs, ref) })
}

// identifiesRefund reports whether ref can tell refunds apart. Some channels repeat the payment's reference on each.
func (p *Payment) identifiesRefund(ref string) bool { return ref != "" && !p.isPaymentReference(ref) }

// matchesRefund reports whether a booking identifies the refund by its ID or reference.
func (p *Payment) matchesRefund(report *Report, r *Refund) bool {
	byID := report.Refund != "" && (r.ID == report.Refund || r.ID == p.namedPlaceholderID(report.Refund))
	byReference := r.Ref == report.Ref && p.identifiesRefund(report.Ref)
	return byID || byReference
}

// bestRefund returns the first refund with the highest positive score, or nil.
func (p *Payment) bestRefund(score func(*Refund) int) (best *Refund) {
	top := 0
	for i := range p.Refunds {
		if n := score(&p.Refunds[i]); n > top {
			best, top = &p.Refunds[i], n
		}
	}
	return best
}

// refundForDebit returns the refund that most likely matches a debit, or nil.
func (p *Payment) refundForDebit(amount int64, report *Report) *Refund {
	return p.bestRefund(func(r *Refund) int {
		inStatement := p.hasReport(func(o Report) bool { return o.Refund == r.ID && o.Source == ByStatement })
		hadItsDebit := r.Booked || r.Undone && inStatement

		switch {
		case hadItsDebit, r.Amount != amount:
			return 0
		case p.matchesRefund(report, r):
			return 5
		case report.Refund != "", p.provesDistinct(report.Ref, r.Ref): // the debit names another refund
			return 0
		case r.Undone: // prefer a refund that later failed, because it was debited before its replacement
			return 4
		case r.State == Succeeded:
			return 3
		case r.State.open():
			return 2
		}
		return 1
	})
}

// countDebitsAndRefunds counts, for the given amount, the debits that no credit cancels and the refunds that are marked
// as booked. The two counts are equal once the payment is reconciled.
func (p *Payment) countDebitsAndRefunds(amount int64) (debits, refunds int) {
	for i := range p.Refunds {
		if p.Refunds[i].Booked && p.Refunds[i].Amount == amount {
			refunds++
		}
	}
	return max(0, p.countBooked(-amount)-p.extraCredits(amount)), refunds
}

// reconcile matches each debit with a refund, unless a credit of the same amount cancels the debit. A debit and a
// credit cancel out when a double charge is returned, a refund bounces or the merchant wins a dispute.
func (v *View) reconcile(p *Payment, report *Report) {
	if p.State != Succeeded {
		return
	}
	for _, booked := range p.Booked {
		amount := max(booked.Amount, -booked.Amount)
		debits, refunds := p.countDebitsAndRefunds(amount)
		for ; refunds < debits; refunds++ {
			v.matchDebit(p, amount, report)
		}
		for ; refunds > debits; refunds-- {
			v.matchCredit(p, amount, report)
		}
	}
}

// matchEarlierReversal handles a chargeback's debit that is imported after the credit that reverses it. It marks the
// chargeback as booked, so that reconcile then reverses the chargeback as if the bookings had arrived in order.
func (v *View) matchEarlierReversal(p *Payment, amount int64, report *Report) {
	if debits, refunds := p.countDebitsAndRefunds(amount); debits == refunds {
		if r := p.refundForDebit(amount, report); r != nil && r.Taken {
			v.matchDebit(p, amount, report)
		}
	}
}

// matchDebit marks the refund that matches a debit as booked. If none matches, it adds a placeholder.
func (v *View) matchDebit(p *Payment, amount int64, report *Report) {
	if r := p.refundForDebit(amount, report); r != nil {
		r.Booked = true
		v.applyBookedResult(p, r, ResultSucceeded, report)
	} else {
		v.addPlaceholder(p, amount, report)
	}
}

// addPlaceholder adds a refund for a debit that the merchant has not reported.
func (v *View) addPlaceholder(p *Payment, amount int64, report *Report) {
	if !p.hasRoom() {
		p.recordUnapplied(v.Now, amount, Report{
			Refund: placeholderPrefix + "excess", Result: ResultSucceeded, Source: ByStatement, Ref: report.Ref, Text: refundsFull,
		})
		return
	}

	id := p.namedPlaceholderID(report.Refund)
	if report.Refund == "" || p.refund(id) != nil {
		id = p.placeholderID(len(p.Refunds))
	}

	sent := Transfer{State: Processing, Started: v.Now}
	p.Refunds = append(p.Refunds, Refund{Transfer: sent, ID: id, Amount: amount, Taken: true, Booked: true})
	v.applyBookedResult(p, &p.Refunds[len(p.Refunds)-1], ResultSucceeded, report)
}

// matchCredit reverses the booked refund that a credit most likely belongs to.
func (v *View) matchCredit(p *Payment, amount int64, report *Report) {
	r := p.bestRefund(func(r *Refund) int {
		switch {
		case !r.Booked || r.Amount != amount:
			return 0
		case p.matchesRefund(report, r):
			return 4
		case r.Undone:
			return 3
		case r.Taken:
			return 2
		}
		return 1
	})
	r.Booked = false
	v.applyBookedResult(p, r, ResultFailed, report)
}

// applyBookedResult records and applies a statement's result for a refund, which is a success or a failure.
func (v *View) applyBookedResult(p *Payment, refund *Refund, result Result, report *Report) {
	e := to(Failed)
	if result == ResultSucceeded {
		e = to(Succeeded)
	}

	switch {
	case refund.State == e.to:
		e = agrees
	case refund.Undone:
		e = late // the refund is known to have failed after this debit, so do not mark it as succeeded again
	}

	r := *report
	r.Refund = refund.ID
	r.Result = result
	r.Standing = e.standing

	p.recordReport(v.Now, r)
	v.apply(p, refund, e, &r)
}

// placeholderFor returns the placeholder that matches a newly registered refund or chargeback, or nil.
func (p *Payment) placeholderFor(r *Return) *Refund {
	named := p.refund(p.namedPlaceholderID(r.ID))
	if named != nil && r.allowsAmount(named.Amount) {
		return named
	}

	// A refund without an amount asks for the remainder, so it is a new one unless nothing remains.
	anyAmount := r.Amount == 0 && (r.Taken || p.Unrefunded() == 0)

	for i := range p.Refunds {
		o := &p.Refunds[i]
		unclaimedDebit := o.Booked && o.State == Succeeded && o.ID == p.placeholderID(i)
		if unclaimedDebit && (anyAmount || r.Amount == o.Amount) {
			return o
		}
	}
	return nil
}

// rematch corrects a wrong match. If report r shows that the debit matched with this refund belongs to another refund,
// rematch moves the debit there. It may append to p.Refunds, which invalidates pointers into that slice.
func (v *View) rematch(p *Payment, refund *Refund, r *Report) {
	namedID := p.namedPlaceholderID(refund.ID)
	matchedByID := p.hasReport(func(o Report) bool { return o.Refund == namedID })
	sameReference := r.Ref != "" && r.Ref == refund.Ref
	if !refund.Booked || matchedByID || sameReference {
		return
	}

	bookedRef := ""
	if p.hasReport(func(o Report) bool { return o.Source == ByStatement && o.Ref == refund.Ref }) {
		bookedRef = refund.Ref
	}

	// The refund may have taken over the debit of a placeholder when it was registered. If it now fails without ever
	// having been reported as successful, that debit must belong to a different refund.
	everSucceeded := p.hasReport(func(o Report) bool { return o.Refund == refund.ID && o.Result == ResultSucceeded })
	neverDebited := !refund.Taken && r.Result == ResultFailed && !everSucceeded
	if !neverDebited && !p.provesDistinct(bookedRef, r.Ref) {
		return
	}

	// If another refund has this one's debit, the two only exchange their references.
	for i := range p.Refunds {
		o := &p.Refunds[i]
		hasReference := r.Ref != "" && o.Ref == r.Ref
		if hasReference && o.Booked && o.Amount == refund.Amount {
			o.Ref, refund.Ref = refund.Ref, o.Ref
			return
		}
	}

	refund.Booked = false
	refund.Ref = r.Ref

	debit := Report{Source: ByStatement, Ref: bookedRef, Text: "booked in a statement"}
	if neverDebited {
		v.addPlaceholder(p, refund.Amount, &debit)
	} else {
		v.matchDebit(p, refund.Amount, &debit)
	}
}
