package revision

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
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

	// LastHeld is the last revision that was accepted when the payment bought an earlier one, and otherwise 0.
	LastHeld uint64
	// Original is the purchase that a SecondPayment has paid for again.
	Original uint64
	// PaidBy is set if this is no payment of its own, but the purchase of an edit by the payment with that ID.
	PaidBy string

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
	SecondPayment // its purchase was paid, under this revision or another
)

// Amount is what a payment's messages have said about its amount.
type Amount struct {
	// Stated is false if they have said nothing, and the order has not fixed the amount itself.
	Stated bool
	Minor  int64
	// Currency is empty for that of the total.
	Currency string
	// Revision is the highest revision that the amount was stated for.
	Revision uint64
}

// AmountOf returns the Amount of a message. minor is nil if it states none.
func AmountOf(minor *int64, currency string, number uint64) Amount {
	if minor == nil {
		return Amount{}
	}
	return Amount{Stated: true, Minor: *minor, Currency: currency, Revision: number}
}

// raise merges the amount of another message. An authorization only grows, so a lower amount comes from a delayed one.
func (a *Amount) raise(other Amount) {
	a.Stated = a.Stated || other.Stated
	a.Minor = max(a.Minor, other.Minor)
	a.Currency = cmp.Or(a.Currency, other.Currency)
	a.Revision = max(a.Revision, other.Revision)
}

// final reports whether the channel has decided.
func (o Outcome) final() bool { return o == Succeeded || o == Failed }

// undecided reports whether the payment may yet buy its revision.
func (p *Payment) undecided() bool { return !p.Settled && p.Outcome != Failed && !p.Refunded }

// pins reports whether the payment keeps the holds of its revision. A success does until it is spent, which for the
// part of a split payment is when all parts have succeeded.
func (p *Payment) pins() bool { return p.undecided() && p.Outcome != Waiting }

func (p *Payment) awaitsSpending() bool { return p.Bought && !p.Settled }

// Pays reports whether the payment has paid for the order, even as the second.
func (p *Payment) Pays() bool { return p.Bought || p.paysTwice() }

// paysTwice reports whether p succeeded when its purchase was paid already.
func (p *Payment) paysTwice() bool { return p.Fault == SecondPayment || p.Fault == PaidTwice }

// purchase returns the purchase that p has paid for, given that it [Payment.Pays].
func (p *Payment) purchase() uint64 {
	if p.Fault == SecondPayment {
		return p.Original
	}
	return p.Revision
}

// markSecond settles p as a further payment for a purchase.
func (p *Payment) markSecond(purchase uint64) {
	p.Outcome, p.Settled = Succeeded, true
	p.Fault, p.Original = SecondPayment, purchase
}

// IsRegistered reports whether the payment has a record of its own, which statements find.
func (p *Payment) IsRegistered() bool { return p.Parts > 0 }

// AwaitedChannel returns the channel whose statements have yet to list p, or "".
func (p *Payment) AwaitedChannel(rows account.Rows) string {
	if p.Absent || rows.Of(p.ID) != nil {
		return ""
	}
	return p.Channel
}
