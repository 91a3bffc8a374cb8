package sums

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// BooksMismatch is a wallet for which reports defer another amount than its books.
type BooksMismatch struct {
	Wallet           ledger.BudgetID
	Reported, Booked int64
}

// compareBooks compares the closing figure that reports have for each wallet with its books. It skips a wallet with
// archived blocks, and leaves one whose sums lag behind to the next audit.
func (a *audit) compareBooks(ctx context.Context, ids []ledger.BucketID, buckets map[ledger.BucketID]*retraced) error {
	var suspects []ledger.BucketID
	for _, id := range ids {
		r := buckets[id]
		isWhole, hasBooks := r.entries == r.stored.end(), r.computed.priceCurrency != ""
		if isWhole && hasBooks && r.closing != r.computed.deferred {
			suspects = append(suspects, id)
		}
	}

	rows, err := db.ReadEach(ctx, a.s.db, suspects, stepBuckets, func(r kv.Reader, id ledger.BucketID) (ledger.Bucket, error) {
		raw, _, err := r.Get(a.s.keys.Bucket(id)).Wait()
		current, _ := schema.DecodeBucket(id, raw) // the audit of budgets has read it, so an error is a change
		return current, err
	})
	for i := range rows {
		wallet, r := &rows[i], buckets[suspects[i]]
		if int64(wallet.Seq) == r.stored.end() {
			a.onMismatch(BooksMismatch{Wallet: wallet.ID.Budget, Reported: r.closing, Booked: wallet.Books().Deferred()})
		}
	}
	return err
}
