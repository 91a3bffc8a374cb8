package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Payment is the binding of one payment.
type Payment struct {
	ID string
	// Revision is valid if Bound is set. A payment is unbound only while the order has no revision.
	Revision uint64
	Bound    bool
	// Part and Parts are those of a registered payment.
	Part  string
	Parts uint32
	// Outcome is the latest word on the payment. Refunded is set while a registered payment is refunded in full.
	Outcome  Outcome
	Refunded bool
	// Settled is set once the work of a success or failure is done.
	Settled bool
	// Bought is set if the payment paid for its revision. A settled success that did not has a Fault.
	Bought bool
	Fault  Fault
	// Refusal is the reason why part of the revision could not be spent.
	Refusal ledger.Code
	// Anonymous is set if the caller gave no payment ID. Claimed is set once a later success has turned out to be this
	// payment.
	Anonymous, Claimed bool
	// Tracked is set if the history decides the payment's facts. Reported is set once a fact or a registered payment has
	// told of its success, and so reports its [Problem].
	Tracked, Reported bool
	Amount            Amount

	// The next fields require store format 5.

	// LastHeld is the last revision that was accepted when the payment bought an earlier one, and otherwise 0.
	LastHeld uint64
	// Original is the purchase that a SecondPayment has paid for again.
	Original uint64
	// Payer is set if this is no payment of its own, but the purchase of an edit by the payment with that ID.
	Payer string

	// The remaining fields require store format 7.

	// Provisional is set if only a repair or a reclaim says that the customer has paid, so that the real payment claims it.
	Provisional bool
	// Reclaims is set while a repair spends the payment's revision, whatever late_commit says.
	Reclaims bool
	// Channel is the one that a commit has named. Absent is set if its statements have not had the payment in time.
	Channel string
	Absent  bool
	// Indexed is set while the store's index of payments is up to date for this one.
	Indexed bool
}

// Outcome is the state of a payment.
type Outcome uint8

// Outcomes of payments. Their numbers are stored.
const (
	Waiting Outcome = iota // not sent, or declined
	InFlight
	Succeeded
	Failed
)

// Fault is the reason why a success bought nothing.
type Fault uint8

// Faults of payments. Their numbers are stored.
const (
	NoFault Fault = iota
	UnknownRevision
	VoidRevision
	EarlierRevision
	PaidTwice     // its own revision was paid; this has no critical case
	SecondPayment // its purchase was paid, under this revision or another; requires store format 5
)

// final reports whether the channel has decided.
func (o Outcome) final() bool { return o == Succeeded || o == Failed }

// undecided reports whether the payment may yet buy its revision.
func (p *Payment) undecided() bool { return !p.Settled && p.Outcome != Failed && !p.Refunded }

// Pays reports whether the payment has paid for the order, even as the second.
func (p *Payment) Pays() bool { return p.Bought || p.paysTwice() }

// Payment returns a payment's binding, or nil. h may be nil.
func (h *History) Payment(id string) *Payment {
	if h == nil {
		return nil
	}
	return h.findPayment(func(p *Payment) bool { return p.ID == id })
}

// findPayment returns the oldest payment that satisfies match, or nil.
func (h *History) findPayment(match func(*Payment) bool) *Payment {
	for i := range h.Payments {
		if p := &h.Payments[i]; match(p) {
			return p
		}
	}
	return nil
}

// hasPayment reports whether a payment that satisfies match is bound to the given revision.
func (h *History) hasPayment(number uint64, match func(*Payment) bool) bool {
	return h.findPayment(func(p *Payment) bool { return p.Bound && p.Revision == number && match(p) }) != nil
}

func anyPayment(*Payment) bool { return true }

// bought reports whether any payment has bought a revision.
func (h *History) bought(number uint64) bool {
	return h.hasPayment(number, func(p *Payment) bool { return p.Bought })
}

// Buyers returns the IDs of the payments that have paid for the order, even as the second. h may be nil.
func (h *History) Buyers() (ids []string) {
	for i := 0; h != nil && i < len(h.Payments); i++ {
		if p := &h.Payments[i]; p.Bought && !p.Claimed || p.paysTwice() && !p.Anonymous {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// add appends a binding. If the list is full, it forgets the oldest payment that no longer matters, or else the oldest.
func (h *History) add(p Payment) *Payment {
	if len(h.Payments) >= MaxPayments {
		paid, _ := h.Paid()
		obsolete := func(old Payment) bool { return old.Settled && (!old.Bought || old.Revision < paid) }
		i := max(0, slices.IndexFunc(h.Payments, obsolete))
		h.Payments = slices.Delete(h.Payments, i, i+1)
	}

	h.Payments = append(h.Payments, p)
	return &h.Payments[len(h.Payments)-1]
}

// ensure returns the binding of a payment. If there is none, it adds one that waits for the given revision.
func (h *History) ensure(id string, number uint64) *Payment {
	anonymous := id == ""
	if anonymous {
		id = AnonymousID(number)
	}
	if p := h.Payment(id); p != nil {
		return p
	}
	return h.add(Payment{ID: id, Revision: number, Bound: true, Anonymous: anonymous})
}
