package revision

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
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

// Record records a message, and returns the payment's binding. work reports whether [Settlement.Next] may now have something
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
		h.Payments.update(p, &m)
	}

	changed := p.Bound && !p.Settled && *p != before
	mayMoveMoney := m.Outcome.final() || before.pins()
	mayChangeVerdict := p.Outcome == Succeeded && (isNew || *p != before) && h.Funding().hasOneCase()
	work = changed && mayMoveMoney || movesOtherParts || mayChangeVerdict
	if work {
		h.Cause = m.Cause
	}

	if p.Outcome == Succeeded && before.Outcome != Succeeded {
		p = h.Payments.moveToEnd(p)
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
func (ps Payments) update(p *Payment, m *Message) {
	number := p.Revision
	ps.move(p, m.Revision)
	if m.Outcome == p.Outcome && p.Revision == number {
		return
	}

	// A failure that precedes the order's first revision, and names none, ends nothing.
	endsNothing := m.Outcome == Failed && !p.Bound
	p.Outcome, p.Settled = m.Outcome, endsNothing
}

// StateAmount records the amount of an accepted CommitOrder without paid. id is empty if it names no payment.
func (h *History) StateAmount(id string, amount Amount) {
	if !amount.Stated {
		return
	}

	anonymous := AnonymousID(cmp.Or(amount.Revision, h.currentNumber()))
	if p := h.Payment(cmp.Or(id, anonymous)); p != nil {
		p.Amount.raise(amount)
	}
}

// Resolve returns the revision to which a new payment that names the given one, or 0, would be bound. It returns 0 if
// there is none yet.
func (h *History) Resolve(named uint64, parts uint32) uint64 {
	if parts > 1 {
		if other := h.Payments.find(h.Payments.isOpenPart); other != nil {
			return max(named, other.Revision)
		}
	}
	if named != 0 {
		return named
	}

	// If the customer gave up an edit before this payment, it is the one behind an earlier commit.
	current, commit := h.Current(), h.Payments.oldestUnclaimed()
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
	commit := h.Payments.find(func(commit *Payment) bool { return h.mayClaim(m.Amount.Minor, commit) })
	if bareSuccess && commit != nil {
		p.Revision, p.Outcome = commit.Revision, Succeeded
		h.claim(&p, commit)
	}

	if m.Parts > 1 && p.Bound {
		h.Payments.moveParts(p.Revision)
	}
	return h.Payments.add(p)
}

// bindWaiting binds the payments that came before the order's first revision.
func (ps Payments) bindWaiting(number uint64) {
	for p := range each(ps) {
		if !p.Bound {
			p.Revision, p.Bound = number, true
		}
	}
}

// move binds a payment, with its other parts, to a higher revision. A lower one comes from a delayed message.
func (ps Payments) move(p *Payment, named uint64) {
	if named <= p.Revision {
		return
	}

	p.Revision, p.Bound = named, true
	if p.Parts > 1 {
		ps.moveParts(named)
	}
}

// CheckStart rejects a payment that is about to be made for a revision that the order no longer holds.
func (h *History) CheckStart(id string, named uint64) *ledger.Rejection {
	r, known := h.Revisions.Find(named), h.Payment(id)

	stillToCome := named > h.Decided
	alreadyBound := known != nil && known.Revision >= named
	held := r != nil && (r == h.Current() || h.Payments.pinned(r))
	if named == 0 || stillToCome || alreadyBound || held {
		return nil
	}

	rejection := Stale(named, fmt.Sprint(h.currentNumber()), "is not the revision that the order holds")
	rejection.Instead = "show the customer the current cart, and start the payment for that revision"
	return rejection
}
