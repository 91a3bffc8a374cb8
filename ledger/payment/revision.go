package payment

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// bind sets the revision and the round of a payment that is about to be registered or moved.
func (v *View) bind(p *Payment) *ledger.Rejection {
	h := v.History
	if h == nil {
		return nil
	}
	if r := h.CheckStart(p.ID, p.Revision); r != nil {
		return r
	}

	if known := h.Payment(p.ID); known != nil {
		p.Revision = max(p.Revision, known.Revision)
	} else {
		p.Revision = h.Resolve(p.Revision, p.Parts)
	}

	// The payment for an edit is no duplicate of those that paid the order, so it belongs to a new round.
	paid, isPaid := h.Payments.LastPurchase()
	if isPaid && p.Revision > paid {
		p.Round = paid + 1
		return nil
	}

	for i := range v.All {
		p.Round = max(p.Round, v.All[i].Round)
	}
	return nil
}

// sameRevision reports whether two payments buy the same revision. Those without a binding all do.
func (v *View) sameRevision(x, y *Payment) bool {
	first, second := v.History.Payment(x.ID), v.History.Payment(y.ID)
	return first == nil || second == nil || first.Revision == second.Revision
}

// restart answers a request for a payment that is registered already. A higher revision moves the payment, and may change
// its amount while it waits for the customer.
func (v *View) restart(cur *Payment, r Request) (Change, *ledger.Rejection) {
	if r.Revision != 0 && r.Revision < cur.Revision {
		return Change{}, revision.Stale(r.Revision, fmt.Sprint("at least ", cur.Revision), "is older than the revision of the payment")
	}

	movable := cur.State.undecided() && v.History.Payment(cur.ID) != nil && !v.Reservations
	moves := movable && r.Revision > cur.Revision

	next := cur.clone()
	if moves {
		next.Revision = r.Revision
	}
	if moves && cur.State == Created {
		next.Amount = r.Amount
		next.Waits = r.Waits
	}

	if rej := v.checkRepeat(&next, &r); rej != nil {
		return Change{}, rej
	}
	if !moves {
		return Change{Payment: *cur, Replayed: true}, nil
	}

	if rej := v.bind(&next); rej != nil {
		return Change{}, rej
	}
	if next.Round != cur.Round {
		if rej := v.checkPart(&r, next.Round); rej != nil {
			return Change{}, rej
		}
	}

	if next.State == Created && !next.Waits {
		next.markSent(v)
	}
	next.Version++
	return Change{Payment: next}, nil
}

// checkRepeat rejects a request that differs from p, which has already taken over all that the request may change.
func (v *View) checkRepeat(p *Payment, r *Request) *ledger.Rejection {
	fields := diffFields(&p.Request, r)
	if r.Revision > p.Revision {
		fields = append(fields, "revision")
	}
	if fields == nil {
		return nil
	}

	rej := Conflict(r.ID, fields...)
	if p.State == Created && v.History != nil && !v.Reservations {
		rej.Instead = "to change the amount, hold the order again and name that revision"
	}
	return rej
}

// Message returns the payment's state as a message to its order's history.
func (p *Payment) Message() revision.Message {
	m := revision.Message{
		ID: p.ID, Revision: p.Revision, Registered: true, Tracked: true, Part: p.Part, Parts: p.Parts,
		Cause: revision.Cause{Correlation: p.Correlation},
	}

	switch {
	case p.State == Created:
		m.Outcome = revision.Waiting
	case p.State.open():
		m.Outcome = revision.InFlight
	case p.State == Succeeded:
		m.Outcome = revision.Succeeded
		m.Refunded = p.isRefunded()
	default:
		m.Outcome = revision.Failed
		m.Cause.Failure = fact.CommandID(p.factID("", "failed"))
	}
	return m
}
