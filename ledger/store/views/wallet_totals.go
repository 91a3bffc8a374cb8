package views

import (
	"context"
	"fmt"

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
	for i, b := range blocks {
		if b == nil {
			if b, err = s.lastArchivedBlock(ctx, &spans[i]); err != nil {
				return nil, err
			}
		}
		totals[i] = b.Wallet
	}
	return totals, nil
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

func (s *Views) lastArchivedBlock(ctx context.Context, span *Span) (*ledger.Block, error) {
	var meta *schema.ArchiveFile
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		meta, err = s.fileContaining(r, span.Bucket, span.To.Seq)
		return err
	})
	if err != nil {
		return nil, err
	}

	reader := s.ReadArchive()
	defer reader.Close()
	file, err := reader.File(ctx, meta.Number)
	if err != nil {
		return nil, err
	}

	var unprefixed schema.Keys
	for row, err := range file.Blocks(ctx, span.Bucket.Index, span.To.Seq) {
		if err != nil {
			return nil, fmt.Errorf("read file %d of the archive: %w", meta.Number, err)
		}
		b, err := unprefixed.ReadBlock(row.Key, row.Value)
		return b, schema.CorruptIf("archived block", err)
	}
	return nil, missingEntry(span.Bucket, span.To.Seq)
}
