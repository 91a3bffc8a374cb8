package revision

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
)

// Resolve returns the revision to which a new payment that names the given one, or 0, would be bound. It returns 0 if
// there is none yet.
func (h *History) Resolve(named uint64, parts uint32) uint64 {
	if parts > 1 {
		if other := h.findPayment(h.isOpenPart); other != nil {
			return max(named, other.Revision)
		}
	}
	if named != 0 {
		return named
	}

	// If the customer gave up an edit before this payment, it is the one behind an earlier commit.
	current, commit := h.Current(), h.oldestUnclaimed()
	if commit != nil && current != nil && current.End == Released {
		return commit.Revision
	}
	return h.currentNumber()
}

// bind adds the binding for the first message of a payment.
func (h *History) bind(m *Message) *Payment {
	p := Payment{ID: m.ID, Anonymous: m.Anonymous, Parts: m.Parts, Amount: m.Amount, Revision: h.Resolve(m.Revision, m.Parts)}
	p.Bound = p.Revision != 0 || h.Started()

	bareSuccess := m.Outcome == Succeeded && m.Revision == 0 && !m.Registered
	if commit := h.oldestUnclaimed(); bareSuccess && commit != nil {
		p.Revision, p.Outcome = commit.Revision, Succeeded
		h.claim(&p, commit)
	}

	if m.Parts > 1 && p.Bound {
		h.moveParts(p.Revision)
	}
	return h.add(p)
}

// bindWaiting binds the payments that came before the order's first revision.
func (h *History) bindWaiting(number uint64) {
	for i := range h.Payments {
		if p := &h.Payments[i]; !p.Bound {
			p.Revision, p.Bound = number, true
		}
	}
}

// move binds a payment, with its other parts, to a higher revision. A lower one comes from a delayed message.
func (h *History) move(p *Payment, named uint64) {
	if named <= p.Revision {
		return
	}

	p.Revision, p.Bound = named, true
	if p.Parts > 1 {
		h.moveParts(named)
	}
}

// CheckStart rejects a payment that is about to be made for a revision that the order no longer holds.
func (h *History) CheckStart(id string, named uint64) *ledger.Rejection {
	r, known := h.Find(named), h.Payment(id)

	stillToCome := named > h.Decided
	alreadyBound := known != nil && known.Revision >= named
	held := r != nil && (r == h.Current() || h.pinned(r))
	if named == 0 || stillToCome || alreadyBound || held {
		return nil
	}

	rejection := Stale(named, fmt.Sprint(h.currentNumber()), "is not the revision that the order holds")
	rejection.Instead = "show the customer the current cart, and start the payment for that revision"
	return rejection
}
