package schema

import (
	"context"
	"iter"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
)

// StartOf returns the state of a bucket's chain before a block, without its time. The block must have an entry.
func StartOf(b *ledger.Block) archive.Point {
	after, delta := b.Entries[0].After, b.Entries[0].Delta
	return archive.Point{Hash: b.Prev, Balances: ledger.Balances{
		Funded:    after.Funded - delta.Funded,
		Available: after.Available - delta.Available,
		Reserved:  after.Reserved - delta.Reserved,
		Committed: after.Committed - delta.Committed,
		Reversed:  after.Reversed - delta.Reversed,
	}}
}

// ArchivedBlocks iterates over a bucket's blocks in a file of either kind, from the one that contains the given entry.
func ArchivedBlocks(ctx context.Context, f archive.File, id ledger.BucketID, entry uint64) iter.Seq2[*archive.Block, error] {
	if f.Header().Shared == nil {
		return f.Blocks(ctx, id.Index, entry)
	}
	return BlocksByKey(ctx, f, id, entry)
}

// BlocksByKey is like [ArchivedBlocks] for a file that wallets share.
func BlocksByKey(ctx context.Context, f archive.File, id ledger.BucketID, entry uint64) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		for b, err := range f.BlocksUnder(ctx, new(Keys).Table(TableBlock).Bucket(id)) {
			if err == nil && endsBefore(b, entry) {
				continue
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

// endsBefore is false for an unreadable block, so that the caller finds the damage.
func endsBefore(b *archive.Block, entry uint64) bool {
	h, err := ReadHeader(b.Value)
	return err == nil && h.First+h.Count <= entry
}
