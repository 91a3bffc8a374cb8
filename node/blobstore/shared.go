package blobstore

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"sort"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

// The page size and the read buffer of a shared file are small, because a reader usually wants a few of its rows.
const (
	sharedPageBytes = 32 << 10
	sharedReadBytes = 64 << 10
)

// bufferFor returns the size of the read buffer, which must be chosen before the file's header is known.
func bufferFor(name string) int {
	if strings.Contains(name, "/"+archive.SharedDirectory+"/") {
		return sharedReadBytes
	}
	return readBytes
}

// writeWallets writes the entries of a shared file. Readers rely on their order, and on their number in the header.
func (w *writer) writeWallets(ctx context.Context, h *archive.Header, content archive.Source) error {
	var previous []byte
	var entries uint64
	for b, err := range content.Blocks(ctx) {
		if err != nil {
			return err
		}
		if b.Block == nil || len(b.Block.Entries) == 0 || bytes.Compare(b.Key, previous) <= 0 {
			return fmt.Errorf("block is empty or out of order: %x", b.Key)
		}

		previous = append(previous[:0], b.Key...)
		entries += uint64(len(b.Block.Entries))
		if err := w.add(linesOfBlock(w.lines[:0], b.Currency, b.Row, b.Block)); err != nil {
			return err
		}
	}

	if entries != h.Entries() {
		return fmt.Errorf("the wallets have %d entries, but the header says %d", entries, h.Entries())
	}
	return nil
}

// blockIndex finds the blocks of a shared file by key. It keeps the page that was read last, which usually has the next
// wallet too.
type blockIndex struct {
	pages  []keyPage
	cached *keyPage
	rows   []archive.Row
}

// blockRow is the part of a rawRow that a block uses.
type blockRow struct {
	Key   []byte `parquet:"stored_key,optional"`
	Value []byte `parquet:"stored_value,optional"`
}

// BlocksUnder implements archive.File.
func (r *reader) BlocksUnder(ctx context.Context, prefix []byte) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		if err := r.visitBlocks(ctx, prefix, yield); err != nil {
			yield(nil, err)
		}
	}
}

func (r *reader) visitBlocks(ctx context.Context, prefix []byte, yield func(*archive.Block, error) bool) (err error) {
	if r.blocks.pages == nil {
		if r.blocks.pages, err = r.keyPages(0, int64(r.header.Entries())); err != nil {
			return err
		}
	}

	pages := pagesUnder(r.blocks.pages, prefix)
	for i := range pages {
		rows, err := r.readPage(ctx, &pages[i])
		if err != nil {
			return err
		}

		first := sort.Search(len(rows), func(i int) bool { return bytes.Compare(rows[i].Key, prefix) >= 0 })
		for _, row := range rows[first:] {
			if !bytes.HasPrefix(row.Key, prefix) || !yield(&archive.Block{Row: row}, nil) {
				return nil
			}
		}
	}
	return nil
}

func (r *reader) readPage(ctx context.Context, page *keyPage) ([]archive.Row, error) {
	if r.blocks.cached == page {
		return r.blocks.rows, nil
	}

	var rows []archive.Row
	for row, err := range lines[blockRow](ctx, r, page.pos, page.end) {
		if err != nil {
			return nil, err
		}
		if row.Key != nil {
			rows = append(rows, archive.Row(*row).Clone())
		}
	}
	r.blocks.cached, r.blocks.rows = page, rows
	return rows, nil
}
