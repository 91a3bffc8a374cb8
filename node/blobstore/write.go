package blobstore

import (
	"context"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

const (
	// maxGroupBytes is the approximate size of raw store rows buffered per row group.
	maxGroupBytes = 16 << 20
	// maxKeyBytes is an upper bound on the length of an order's key, so that the page index holds keys untruncated. It
	// allows for separators, and for escaping that can double each byte.
	maxKeyBytes = 1 << 10
)

// write encodes content as a Parquet file.
func write(ctx context.Context, out io.Writer, content archive.Source) error {
	h := content.Header()
	w, err := newWriter(out, h)
	if err != nil {
		return err
	}
	writeBlocks := w.writeBlocks
	if h.Shared != nil {
		writeBlocks = w.writeWallets
	}
	if err := writeBlocks(ctx, h, content); err != nil {
		return err
	}
	if err := w.out.Flush(); err != nil { // end the row group, so that no group holds both entries and orders
		return err
	}
	for o, err := range content.Orders(ctx) {
		if err != nil {
			return err
		}
		if o.Reservation == nil {
			return fmt.Errorf("order %x has no decoded reservation", o.Key)
		}
		if err := w.add(linesOfOrder(w.lines[:0], o, o.Reservation)); err != nil {
			return err
		}
	}
	return w.out.Close()
}

type writer struct {
	out   *parquet.GenericWriter[line]
	lines []line // reusable buffer
	size  int    // bytes added since the last flush
}

func newWriter(out io.Writer, h *archive.Header) (*writer, error) {
	text, err := encodeHeader(h)
	if err != nil {
		return nil, err
	}
	pageBytes := parquet.DefaultPageBufferSize
	if h.Shared != nil {
		pageBytes = sharedPageBytes
	}
	w := &writer{out: parquet.NewGenericWriter[line](out, parquet.PageBufferSize(pageBytes),
		parquet.KeyValueMetadata(headerKey, text), parquet.CreatedBy("coffer", fmt.Sprint(format), "archive"), parquet.Compression(&parquet.Zstd),
		parquet.DictionaryMaxBytes(1<<20), parquet.SkipPageBounds("stored_value"), parquet.ColumnIndexSizeLimit(func([]string) int { return maxKeyBytes }))}
	return w, nil
}

// writeBlocks writes the entries. It checks them against the header's ranges, which readers use to
// locate an entry.
func (w *writer) writeBlocks(ctx context.Context, h *archive.Header, content archive.Source) error {
	// cut is the index in h.Cuts of the current range. nextSeq is the next entry expected, or 0 at a range's start.
	cut, nextSeq := 0, uint64(0)
	for b, err := range content.Blocks(ctx) {
		if err != nil {
			return err
		}
		if nextSeq == 0 && cut < len(h.Cuts) {
			nextSeq = h.Cuts[cut].From
		}
		if b.Block == nil || cut == len(h.Cuts) || b.Block.Bucket.Index != h.Cuts[cut].Bucket || b.Block.First != nextSeq || len(b.Block.Entries) == 0 {
			return fmt.Errorf("block does not belong to the file, or is out of order: %x", b.Key)
		}
		if err := w.add(linesOfBlock(w.lines[:0], h.Currency, b.Row, b.Block)); err != nil {
			return err
		}
		switch nextSeq += uint64(len(b.Block.Entries)); {
		case nextSeq-1 > h.Cuts[cut].To:
			return fmt.Errorf("a block of bucket %d ends at entry %d, but the file's range ends at entry %d", h.Cuts[cut].Bucket, nextSeq-1, h.Cuts[cut].To)
		case nextSeq-1 == h.Cuts[cut].To:
			cut, nextSeq = cut+1, 0
		}
	}
	if cut < len(h.Cuts) {
		return fmt.Errorf("the blocks of bucket %d end before entry %d", h.Cuts[cut].Bucket, h.Cuts[cut].To)
	}
	return nil
}

func (w *writer) add(lines []line) error {
	w.lines = lines
	if _, err := w.out.Write(lines); err != nil {
		return err
	}
	if w.size += lines[len(lines)-1].size(); w.size < maxGroupBytes {
		return nil
	}
	w.size = 0
	return w.out.Flush()
}
