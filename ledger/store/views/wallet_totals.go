package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// WalletTotals returns the totals at the end of each span, which must not precede its wallet's first entry. It reads one
// block for each, from the store or the archive.
func (s *Views) WalletTotals(ctx context.Context, spans []Span) ([]ledger.WalletTotals, error) {
	blocks, err := db.ReadEach(ctx, s.db, spans, searchesPerTx, s.lastStoredBlock)
	if err != nil {
		return nil, err
	}

	totals := make([]ledger.WalletTotals, len(spans))
	archived := map[int]place{}
	for i, b := range blocks {
		if b == nil {
			archived[i] = place{spans[i].Bucket, spans[i].To.Seq}
		} else {
			totals[i] = b.Wallet
		}
	}

	return totals, s.eachArchived(ctx, archived, func(a *Reading, i int) error {
		b, err := a.blockAt(ctx, archived[i])
		if err == nil {
			totals[i] = b.Wallet
		}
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
