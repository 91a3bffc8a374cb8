package order

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// An order stores only its present state. Each transaction that changes an order after its first payment therefore adds an
// entry to a log, which is never rewritten. The log says who has done what, and what the order's account was at any time.

// LogEntry is one change of a paid order with a total.
type LogEntry struct {
	Tenant, Order string
	Time          time.Time
	// Number counts the order's entries from 1.
	Number uint32
	// Before is the account until Time. It is nil if one of the order's benefits was in the archive.
	Before *Sale
	// Change is set instead of Before, if the amounts have changed. An archived benefit is the same before and after, so
	// the order can tell the difference without it.
	Change *Sale
	// Acts omits refunds and grants of store credit, whose own records say who has made them.
	Acts []Act
}

// Act is something that a person or a program has done to an order.
type Act struct {
	Kind ActKind
	// By is the person, if that is known.
	By string
	// Amount is in Currency. Payment is set if that amount was paid.
	Amount            int64
	Currency, Payment string
	// From and To are the old date of the money to collect, which may be zero, and the new one.
	From, To time.Time
}

// ActKind is the kind of an [Act].
type ActKind uint8

// Kinds of acts. Their numbers are stored.
const (
	Collected        ActKind = iota + 1 // a further payment for what the order has bought
	PaidEdit                            // a payment that has bought an edit
	RaisedPayment                       // Amount is the payment's new amount
	Edited                              // an edit applies, and Amount is its total
	Dated                               // the money to collect has a new date
	WrittenOff                          // Amount is no longer to collect
	Accepted                            // Amount is the shortfall, or negative for an excess
	SettledElsewhere                    // Amount was owed, and is paid outside Coffer
	KeptBenefits                        // a reversal counts, although its benefits could not return
	CreditVoided                        // Amount of store credit was taken back, or is negative if a void was undone
)

// MaxActs is the most acts of one entry: one for each payment, and a few for the order as a whole.
const MaxActs = revision.MaxPayments + 8

// Observation is a paid order as a transaction has found it. It shares no memory with the order.
type Observation struct {
	sale *Sale
	// isPartial is set if sale omits a benefit that is in the archive.
	isPartial bool
	// isMoving is set halfway through a payment or a refund, whose first transaction has logged the account.
	isMoving bool
	purchase uint64
	date     time.Time
	payments map[string]int64
	credits  []revision.Credit
}

// Observe returns the order's state for [Order.Log], or nil unless it has paid for a total.
func (o *Order) Observe() *Observation {
	h := o.History
	purchase, isPaid := h.Payments.LastPurchase()
	if !isPaid || !h.Funding().HasTotal() {
		return nil
	}

	s := o.standing()
	seen := &Observation{purchase: purchase, date: s.Paid.CollectBy, payments: map[string]int64{}}
	seen.isMoving = o.Pending != nil && o.Pending.Command.Op != ledger.OpHoldOrder
	seen.sale, seen.isPartial = o.saleOf(s, s.Bill(o.Now).Verdict), s.Account.Benefits.Archived

	for _, p := range s.Money {
		if p.Settled {
			seen.payments[p.ID] = p.Amount
		}
	}
	seen.credits = slices.Clone(h.Owing.Credits)
	return seen
}

// Log returns the entry for what has changed since the observation before, or nil. It counts the entry in the history.
// committers has the person behind each commit since, by payment ID, and behind each void, by its grant. acts lists what the
// order cannot tell by itself.
func (o *Order) Log(before *Observation, committers map[string]string, acts ...Act) *LogEntry {
	if before == nil {
		return nil
	}
	after := o.Observe()
	if after == nil {
		return nil
	}

	entry := LogEntry{Tenant: o.Tenant, Order: o.ID, Time: o.Now, Acts: append(o.actsBetween(before, after, committers), acts...)}
	isChange := false

	if before.isPartial {
		if change, changed := after.sale.Since(before.sale); changed {
			entry.Change, isChange = change, true
		}
	} else {
		entry.Before = before.sale
		isChange = !before.isMoving && (after.isMoving || *before.sale != *after.sale)
	}

	if !isChange && len(entry.Acts) == 0 {
		return nil
	}

	o.History.Logged++
	entry.Number = o.History.Logged
	return new(entry)
}

func (o *Order) actsBetween(before, after *Observation, committers map[string]string) (acts []Act) {
	funding := o.History.Funding()
	price := funding.Paid.Price

	if after.purchase > before.purchase {
		acts = append(acts, Act{Kind: Edited, Amount: price.Total, Currency: price.Currency})
	}

	for _, p := range o.History.Payments.Successes() {
		old, known := before.payments[p.ID]
		act := Act{By: committers[p.ID], Payment: p.ID, Amount: after.payments[p.ID], Currency: funding.CurrencyOf(p)}

		switch {
		case act.Amount <= old, p.Anonymous:
			continue
		case known:
			act.Kind = RaisedPayment
		case o.History.FollowsPurchase(p):
			act.Kind = Collected
		case p.Revision > before.purchase:
			act.Kind = PaidEdit
		default: // the first payment has completed, or has got its ID
			continue
		}
		acts = append(acts, act)
	}

	if after.date.After(before.date) {
		acts = append(acts, Act{Kind: Dated, By: committers[""], From: before.date, To: after.date})
	}

	voided := Act{Kind: CreditVoided, Currency: price.Currency}
	for i := range min(len(before.credits), len(after.credits)) {
		if old := before.credits[i]; old.Amount != after.credits[i].Amount {
			voided.Amount += old.Amount - after.credits[i].Amount
			voided.By = committers[old.Grant]
		}
	}
	if voided.Amount != 0 {
		acts = append(acts, voided)
	}
	return acts
}
