package sums

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// maxLifetimeLag is the most entries that Lifetime reads beyond a wallet's cursor.
const maxLifetimeLag = 10_000

// Lifetime returns the roll-forward of a wallet over all of its entries. It is nil if the sums lag too far behind.
func (s *Store) Lifetime(ctx context.Context, wallet ledger.BudgetID) (*report.Figures, error) {
	id := ledger.BucketID{Budget: wallet}
	var head ledger.Bucket
	var summed cursor
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		cursorRow := r.Get(s.key(subCursors).Bucket(id))
		head, err = awaitBucket(r.Get(s.keys.Bucket(id)), id)
		if err != nil {
			return err
		}
		raw, _, err := cursorRow.Wait()
		if err != nil {
			return err
		}

		// Without a readable cursor, all entries are read.
		if c, unreadable := decodeCursor(id, raw); unreadable == nil {
			summed = *c
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if lag := int64(head.Seq) - summed.seq; lag > maxLifetimeLag {
		return nil, nil
	}

	sum := summed.totals[expired]
	rest := views.Span{Bucket: id, From: views.Position{Seq: uint64(summed.seq)}, To: views.Position{Seq: head.Seq}}
	if rest.From.Seq < rest.To.Seq {
		err = s.views.ScanSpans(ctx, []views.Span{rest}, func(_ int, scan views.BlockScanner) error {
			return scan(func(b *ledger.Block) error {
				for i := range b.Entries {
					sum += report.Expired(&b.Entries[i])
				}
				return nil
			})
		})
	}
	if err != nil {
		return nil, err
	}
	return new(report.RollForward(ledger.Balances{}, head.Balances, sum)), nil
}
