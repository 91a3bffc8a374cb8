package revision

import (
	"cmp"
	"slices"
)

// Message is one word on a payment.
type Message struct {
	// ID identifies the payment. If the sender gave none, Anonymous is set, and ID is empty or identifies the message.
	ID        string
	Anonymous bool
	// Revision is the revision that the message names, or 0.
	Revision uint64
	Outcome  Outcome
	// Amount is that of a success.
	Amount Amount
	// Registered is set if the message is the state of a registered payment. Only then are the next fields valid.
	Registered bool
	Part       string
	Parts      uint32
	Refunded   bool
	// Tracked is set if the sender is a fact or a registered payment, whose success reports the payment's [Problem].
	Tracked bool
	Cause   Cause
	// Repair is set for a success that the repair of a case reports.
	Repair bool
	// Retry is set for a repeated success that tries again to spend what is missing, as late_commit allows.
	Retry bool
}

// Record records a message, and returns the payment's binding. work reports whether [History.Next] may now have something
// to do. A repeated message changes nothing.
func (h *History) Record(m Message) (p *Payment, work bool) {
	if m.ID == "" {
		m.Revision = cmp.Or(m.Revision, h.currentNumber())
		m.ID = AnonymousID(m.Revision)
	}
	movesOtherParts := m.Parts > 1 && m.Revision > h.Resolve(0, m.Parts) // and their pins with them

	p = h.Payment(m.ID)
	isNew := p == nil
	if isNew {
		p = h.bind(&m)
	}
	if m.Tracked {
		p.Tracked = true
		p.Reported = p.Reported || m.Outcome == Succeeded
	}

	before := *p
	p.Amount.raise(m.Amount)
	p.recordSender(&m, isNew)
	if m.Registered {
		p.copyRegistration(&m)
	}
	if p.isChangedBy(&m) {
		h.update(p, &m)
	}

	changed := p.Bound && !p.Settled && *p != before
	mayMoveMoney := m.Outcome.final() || before.pins()
	mayChangeVerdict := p.Outcome == Succeeded && (isNew || *p != before) && h.hasOneCase()
	work = changed && mayMoveMoney || movesOtherParts || mayChangeVerdict
	if work {
		h.Cause = m.Cause
	}

	if p.Outcome == Succeeded && before.Outcome != Succeeded {
		p = h.moveToEnd(p)
	}
	return p, work
}

// copyRegistration copies what only a registered payment knows.
func (p *Payment) copyRegistration(m *Message) {
	// A success whose refund has failed counts after all, so it is judged again.
	refundFailed := p.Refunded && !m.Refunded
	if refundFailed && p.Outcome == Succeeded && !p.Bought {
		p.Settled, p.Fault = false, NoFault
	}

	p.Part, p.Parts = m.Part, m.Parts
	p.Refunded = m.Refunded
}

// isChangedBy reports whether m can change the payment's outcome or revision. Messages arrive in any order, so a decline after
// a final word is old news.
func (p *Payment) isChangedBy(m *Message) bool {
	switch p.Outcome {
	case Succeeded:
		return false
	case Failed: // the money may have moved after all, or the ID is tried again for a new cart
		return m.Outcome.final() || m.Revision > p.Revision
	default:
		return true
	}
}

// update gives p the outcome and the revision of m.
func (h *History) update(p *Payment, m *Message) {
	number := p.Revision
	h.move(p, m.Revision)
	if m.Outcome == p.Outcome && p.Revision == number {
		return
	}

	// A failure that precedes the order's first revision, and names none, ends nothing.
	endsNothing := m.Outcome == Failed && !p.Bound
	p.Outcome, p.Settled = m.Outcome, endsNothing
}

// moveToEnd makes p the last payment, so that successes are settled in the order in which they arrived.
func (h *History) moveToEnd(p *Payment) *Payment {
	moved := *p
	h.Payments = slices.DeleteFunc(h.Payments, func(other Payment) bool { return other.ID == moved.ID })
	return h.add(moved)
}
