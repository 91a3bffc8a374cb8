package payment

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/fact"
)

// Facts returns all facts that the payment has produced. Their IDs are deterministic.
func (p *Payment) Facts() []fact.Fact {
	var out []fact.Fact
	add := func(kind fact.Kind, refund, suffix string, lines []fact.Line) {
		out = append(out, fact.Fact{
			ID: p.factID(refund, suffix), Kind: kind, Order: p.Order, Ref: cmp.Or(refund, p.ID),
			Attempt: p.Attempt, Lines: lines, Correlation: p.Correlation,
		}.Normalize())
	}

	if p.Told&ToldFailed != 0 {
		add(fact.PaymentFailed, "", "failed", nil)
	}
	if p.Told&ToldSucceeded != 0 {
		add(fact.PaymentSucceeded, "", "succeeded", nil)
	}

	for i := range p.Refunds {
		r := &p.Refunds[i]
		everSucceeded := r.State == Succeeded || r.Undone
		if len(r.Lines) == 0 || !everSucceeded {
			continue
		}

		add(fact.RefundSucceeded, r.ID, "refunded", r.Lines)
		if r.Undone {
			lines := slices.Clone(r.Lines)
			for i := range lines {
				lines[i].Amount = 0 // a cancellation always undoes the whole refund
			}
			add(fact.RefundCancelled, r.ID, "undone", lines)
		}
	}
	return out
}

// RefundFacts returns the facts of the refunds whose result changes with next, beyond those of [Payment.Facts].
func (v *View) RefundFacts(next *Payment) (facts []fact.Fact) {
	add := func(kind fact.Kind, r *Refund, suffix string) {
		facts = append(facts, fact.Fact{
			ID: next.factID(r.ID, fmt.Sprint(suffix, next.Version)), Kind: kind, Order: next.Order, Ref: r.ID, Correlation: next.Correlation,
		}.Normalize())
	}

	old := v.Find(next.ID)
	for i := range next.Refunds {
		r, before := &next.Refunds[i], &Refund{}
		if old != nil && i < len(old.Refunds) {
			before = &old.Refunds[i]
		}

		fails := r.Failed() && !before.Failed()
		succeeds := r.State == Succeeded && before.State != Succeeded

		// No verdict shows that the money for reservations has gone back, so only a case does.
		needsCase := v.Reservations && len(r.Lines) == 0

		switch {
		case succeeds && needsCase:
			add(fact.RefundSucceeded, r, "refund-")
		case fails && (v.History.Refund(r.ID) != nil || r.Undone && needsCase):
			add(fact.RefundCancelled, r, "undo-")
		}
	}
	return facts
}

// PartFacts returns the fact of next if it has just become a paid part of a split payment that waits for other parts.
func (v *View) PartFacts(next *Payment) []fact.Fact {
	old := v.Find(next.ID)
	wasPaid := old != nil && old.keepsMoney()
	waits := next.Parts > 1 && next.keepsMoney() && !next.toldSuccess()

	if wasPaid || !waits || v.Reservations {
		return nil
	}

	id := next.factID("", fmt.Sprint(fact.PartSuffix, next.Version))
	return []fact.Fact{fact.Fact{ID: id, Kind: fact.PaymentSucceeded, Order: next.Order, Ref: next.ID, Correlation: next.Correlation}.Normalize()}
}

func (p *Payment) keepsMoney() bool { return p.State == Succeeded && !p.isRefunded() }

// undone reports whether the benefits of a refund have been taken back, which is final.
func (v *View) undone(r *Refund) bool {
	ofOrder := v.History.Refund(r.ID)
	return r.Undone || ofOrder != nil && ofOrder.Cancelled()
}

// factID returns the ID of a fact about the payment or one of its refunds. It hashes their IDs, because together they
// could be too long for an event ID.
func (p *Payment) factID(refund, suffix string) fact.ID {
	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%s/%s", len(p.ID), p.ID, refund))
	return fact.ID{Tenant: p.Tenant, Source: fact.SourcePayment, Event: fmt.Sprintf("%x-%s", digest[:16], suffix)}
}

// updateFacts decides whether the order's success or failure fact is due, and records the last fact that p has
// published in p.Told. The order has succeeded once all its parts are paid, and has failed once none of its payments is
// paid or may still be paid.
func (v *View) updateFacts(p *Payment) {
	payments := v.With(p)
	paidParts := map[string]bool{}
	anyActive := false

	for i := range payments {
		other := &payments[i]
		if other.Round != p.Round {
			continue
		}
		if v.speaksFor(other, p) {
			return
		}

		if other.active() {
			anyActive = true
		}
		if other.Unrefunded() > 0 {
			paidParts[other.Part] = true
		}
	}

	switch {
	case p.Unrefunded() > 0 && len(paidParts) >= int(p.Parts):
		p.Told |= ToldSucceeded
	case !anyActive:
		p.Told |= ToldFailed
	}
}

// speaksFor reports whether other, which may be p itself, has published a success that leaves p nothing to publish.
func (v *View) speaksFor(other, p *Payment) bool {
	switch {
	case !other.toldSuccess():
		return false
	case !v.sameRevision(other, p): // each revision's success has its own problems to report
		return false
	case other.ID == p.ID:
		return true
	case other.Attempt >= p.Attempt && other.Unrefunded() > 0: // if p is a duplicate payment, Cases reports it
		return true
	default: // the refund of p must not be published as the order's failure
		return p.State == Succeeded && p.Unrefunded() == 0
	}
}

func (p *Payment) toldSuccess() bool { return p.Told&ToldSucceeded != 0 }
