package difference

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// An excess is what a benefit has committed beyond its amount in the order file. It goes back as a refund, although the
// customer has never had it. This file tells such refunds from the customer's.

// excess bounds the excess of a benefit. The bounds differ after an exchange, because the file may or may not count the
// returned goods. Only the least is repaired, and only a repair of more than the most is wrong.
type excess struct{ least, most int64 }

// excessOf returns the excess of b, or nil unless an order file says what the paid order has of b.
func (f *finder) excessOf(b *benefit) *excess {
	i := slices.IndexFunc(f.claims, func(s claim) bool { return s.fromFile && s.Kind == fact.PaymentSucceeded })
	if i < 0 {
		return nil
	}

	claimed, listed := f.claims[i].appliesTo(b)
	switch {
	case listed && claimed == 0: // the file states no amount
		return nil
	case !listed && f.isWallet(b): // a means of payment is no discount, so a file need not list it
		return nil
	case !listed:
		return &excess{least: b.Leg.Committed, most: b.Leg.Committed}
	}

	most := max(0, b.Leg.Committed-claimed)
	return &excess{least: max(0, most-f.exchanged(b)), most: most}
}

// exchanged returns what the customer's refunds had returned of b before the order's last purchase. The ledger counts
// both those goods and the new ones as committed, whereas an order file need not.
func (f *finder) exchanged(b *benefit) (sum int64) {
	if !f.hasPaidRevision() {
		return 0
	}

	paid, _ := f.History.Payments.LastPurchase()
	cost := f.History.Revisions.Find(paid).Cost(b.key)
	if cost == nil || cost.Attempt != b.Number {
		return 0
	}

	// The line has only the sum of those refunds, which includes repairs.
	left := cost.Refunded
	for _, r := range b.StandingRefunds() {
		amount := min(left, r.Outcome.Amount)
		left -= amount
		if !repairsUnpaid(r) {
			sum += amount
		}
	}
	return sum
}

// returnedExcess returns how much of b's refunds has returned an excess. Only repairs count, because any other refund
// may be the customer's.
func (f *finder) returnedExcess(b *benefit) int64 {
	if b.excess != nil {
		return min(b.excess.most, b.returnedAsUnpaid(time.Time{}))
	}

	// A repair that has left nothing may rest on failed payments instead, and a later success then contradicts it.
	if b.spent() == 0 {
		return b.returnedAsUnpaid(f.lastSuccess())
	}
	return b.returnedAsUnpaid(time.Time{})
}

// wronglyRepaired returns what repairs have returned of b beyond its excess, as after the correction of an order file.
func (f *finder) wronglyRepaired(b *benefit) int64 {
	// Only a file that called the order cancelled can have had all of a wallet's payment returned.
	paidAfterAll := f.File != nil && f.File.State == Paid && b.extent != allRefunded
	if f.isWallet(b) && b.spent() == 0 && paidAfterAll {
		return b.returnedAsUnpaid(time.Time{})
	}

	if b.excess == nil {
		return 0
	}
	return max(0, b.returnedAsUnpaid(time.Time{})-b.excess.most)
}

// lastSuccess returns when the order's last registered payment succeeded, or the zero time if none has.
func (f *finder) lastSuccess() (at time.Time) {
	for i := range f.Payments {
		if p := &f.Payments[i]; p.State == payment.Succeeded {
			at = ledger.Later(at, p.Settled)
		}
	}
	return at
}

// returnedAsUnpaid returns what the repairs of the benefit's COMMITTED_NOT_PAID case have returned after the given time,
// unless they were undone.
func (b *benefit) returnedAsUnpaid(since time.Time) (sum int64) {
	for _, r := range b.repairsOfUnpaid() {
		if r.Outcome.At.After(since) {
			sum += r.Outcome.Amount
		}
	}
	return sum
}

// repairsOfUnpaid returns the receipts of those repairs, oldest first.
func (b *benefit) repairsOfUnpaid() []*ledger.Receipt {
	return slices.DeleteFunc(b.StandingRefunds(), func(r *ledger.Receipt) bool { return !repairsUnpaid(r) })
}

func repairsUnpaid(r *ledger.Receipt) bool {
	return ownid.OfRepairOf(casefile.CommittedNotPaid.String(), r.ID)
}
