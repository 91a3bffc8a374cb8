package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// WalletTotals returns the totals of [Views.LastBlocks].
func (s *Views) WalletTotals(ctx context.Context, spans []Span) ([]ledger.WalletTotals, error) {
	blocks, err := s.LastBlocks(ctx, spans)
	if err != nil {
		return nil, err
	}

	totals := make([]ledger.WalletTotals, len(spans))
	for i, b := range blocks {
		totals[i] = b.Wallet
	}
	return totals, nil
}

// LastBlocks returns the block at the end of each span, which must not precede its bucket's first entry. It reads the store
// and the archive.
func (s *Views) LastBlocks(ctx context.Context, spans []Span) ([]*ledger.Block, error) {
	blocks, err := db.ReadEach(ctx, s.db, spans, searchesPerTx, s.lastStoredBlock)
	if err != nil {
		return nil, err
	}

	archived := map[int]place{}
	for i, b := range blocks {
		if b == nil {
			archived[i] = place{spans[i].Bucket, spans[i].To.Seq}
		}
	}
	return blocks, s.eachArchived(ctx, archived, func(a *Reading, i int) (err error) {
		blocks[i], err = a.blockAt(ctx, archived[i])
		return err
	})
}

// lastStoredBlock returns the block with which a span ends, or nil if it has left the store.
func (s *Views) lastStoredBlock(r kv.Reader, span Span) (*ledger.Block, error) {
	rows, _, err := s.LastBlock(r, span.Bucket, span.To.Seq).Wait()
	if err != nil || len(rows) == 0 {
		return nil, err
	}

	b, err := s.keys.ReadBlock(rows[0].Key, rows[0].Value)
	if err != nil || b.First+uint64(len(b.Entries)) <= span.To.Seq {
		return nil, schema.CorruptIf("ledger block", err)
	}
	return b, nil
}
