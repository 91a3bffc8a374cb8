package sums

import (
	"cmp"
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

	rows, err := db.ReadEach(ctx, a.s.db, suspects, stepBuckets, a.s.readMigratedWallet)
	for i, wallet := range rows {
		r := buckets[suspects[i]]
		if wallet != nil && int64(wallet.Seq) == r.stored.end() {
			a.onMismatch(BooksMismatch{Wallet: wallet.ID.Budget, Reported: r.closing, Booked: wallet.Books().Deferred()})
		}
	}
	return err
}

// readMigratedWallet returns a wallet's row, or nil if the store's migration may yet restate its books.
func (s *Store) readMigratedWallet(r kv.Reader, id ledger.BucketID) (*ledger.Bucket, error) {
	row := r.Get(s.keys.Bucket(id))
	raisedRead, cursorRead := r.Get(s.keys.Meta(schema.MetaRaised)), r.Get(s.keys.MigrationCursor(schema.MigrationOfBooks))

	wallet, rowErr := awaitBucket(row, id)
	_, predatesLots, raisedErr := raisedRead.Wait()
	next, started, cursorErr := cursorRead.Wait()
	if err := cmp.Or(rowErr, raisedErr, cursorErr); err != nil {
		return nil, err
	}

	if restated := started && len(next) == 0; predatesLots && !restated {
		return nil, nil
	}
	return &wallet, nil
}
