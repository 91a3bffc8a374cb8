package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Reports derive a wallet's deferred revenue from its blocks, and add the flows of its books once it has some. So they
// agree with the books only if those open with the figure that reports had then. Two things can part the figures of a
// wallet from before store format 5:
//
//   - Its books have counted an old hold as bought; see prelots_holds.go.
//   - Its blocks do not say what it owed, so reports have estimated that. A debt of 5.00 beside a grant of 10.00 for some
//     kinds of work looks like 5.00 of credits.

// CorrelationRestated marks the note with [CauseRevenueMoved] in a block that changes the opening of a wallet's books.
const CorrelationRestated = "restated"

// OldHold is an attempt that held credits when its wallet got its lots.
type OldHold struct {
	Key OrderKey
	// Attempt is as it stands now.
	Attempt *Attempt
	// Overdrawn is how much of it was an overdraft then, by the wallet's entries.
	Overdrawn int64
}

// RestateBooks makes a wallet's books open with the figure that reports had, and books the difference now. What the wallet
// defers stays as it is, and so do closed months. holds lists the old holds, unless a block between the conversion and the
// books has shown them to reports as bought.
//
// A wallet had 10.00 bought, and 3.00 of free credits on hold. Reports had 10.00, and the books opened with 13.00. The hold
// has earned 3.00 since, so reports defer 7.00. The books now open with 10.00, and take back 3.00 of revenue.
func RestateBooks(budget *Budget, b *Bucket, reported int64, holds []OldHold) *WalletChanges {
	o, books := b.reopen(budget), b.BooksAtNextChange(budget)
	deferred := books.Deferred()

	books.Opening = reported
	for i := range holds {
		b.reverseEarnings(&books, &holds[i])
	}
	books.Totals[lots.Imported] += deferred - books.Deferred() // what the estimate has missed

	o.Lots.Books = books
	return o.restated()
}

// reverseEarnings takes back what the books have earned, or are going to, from the unbought credits of an old hold.
func (b *Bucket) reverseEarnings(books *lots.Books, h *OldHold) {
	portions := b.portionsAtConversion(h)
	earned := max(0, portions.Unbought()-h.Attempt.BeforeLots.Unbought())

	// The commit of an order has booked its part as redeemed. Free credits are a discount instead, and an overdraft is
	// redeemed only when it is repaid. The part that is repaid already has also counted as revenue.
	var redeemed int64
	if !h.Key.IsCharge() && b.OmitsHold(h.Attempt) {
		taken, held := h.Attempt.beforeLots()
		spent := portions.First(taken - held)
		free := spent.Sum(lots.Free)
		unpaid := max(0, min(spent.Sum(lots.Overdraft), b.Lots.Debt()-books.OrderDebt))

		books.Totals[lots.Discount] += free
		books.OrderDebt += unpaid
		redeemed = free + unpaid
	}

	books.Totals[lots.Redeemed] -= redeemed
	books.Totals[lots.Revenue] -= earned - redeemed
}

func (b *Bucket) portionsAtConversion(h *OldHold) lots.Portions {
	then, last := Attempt{Receipts: h.Attempt.Receipts}, Outcome{}
	if i := slices.IndexFunc(then.Receipts, func(r Receipt) bool { return r.Outcome.Seq > b.Wallet.Conversion.Seq }); i >= 0 {
		then.Receipts = then.Receipts[:i]
	}
	for i := range then.Receipts {
		if o := then.Receipts[i].Outcome; o.Seq != 0 {
			last = o
		}
	}

	taken := last.Held + last.Committed - last.Reversed
	return then.heldPortions(0, taken, last.Held, max(h.Overdrawn, h.Attempt.Overdrawn))
}

// reopen returns a working copy of a wallet with lots, in which the books may be modified.
func (b *Bucket) reopen(budget *Budget) *openWallet {
	o := &openWallet{Bucket: *b, name: b.ID.Budget.String(), budget: budget}
	o.Lots = new(*b.Lots)
	return o
}

// restated returns the changes of a working copy, with the entry whose block records its new totals.
func (o *openWallet) restated() *WalletChanges {
	note := Entry{Seq: o.Seq + 1, Type: EntryNote, After: o.Balances, Cause: CauseRevenueMoved, Correlation: CorrelationRestated}
	return &WalletChanges{Entries: []BucketEntry{{Bucket: o.ID, Entry: note}}, Buckets: []*Bucket{&o.Bucket}}
}
