package views

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Span is the part of a bucket's ledger between two results of [Views.Positions].
type Span struct {
	Bucket   ledger.BucketID
	From, To Position
}

// BlockScanner passes the blocks of a span to visit, in order.
type BlockScanner func(visit func(*ledger.Block) error) error

// ScanSpans calls visitSpan for every span in order, with a scanner of the span's blocks. The scanner reads from the
// store or the archive, and yields every block exactly once, even if the block is archived during the scan. An
// unreadable archive file yields GONE.
func (s *Views) ScanSpans(ctx context.Context, spans []Span, visitSpan func(i int, scan BlockScanner) error) error {
	ranges := make([]kv.Range, len(spans))
	for i := range spans {
		ranges[i] = s.blocksOf(&spans[i], spans[i].From.Seq+1)
	}

	reader := s.ReadArchive()
	defer reader.Close()
	return s.db.ScanEach(ctx, ranges, func(i int, stored db.Scanner) error {
		return visitSpan(i, func(visit func(*ledger.Block) error) error {
			c := spanCursor{s: s, reader: reader, span: &spans[i], later: spans[i+1:], next: spans[i].From.Seq + 1, visit: visit}
			return c.run(ctx, stored)
		})
	})
}

// blocksOf returns the range of a span's stored blocks, starting at the given sequence number.
func (s *Views) blocksOf(span *Span, first uint64) kv.Range {
	return kv.Range{Begin: s.keys.Block(span.Bucket, first), End: s.keys.Block(span.Bucket, span.To.Seq+1)}
}

// errBlockGap means that a block does not start with the expected entry.
var errBlockGap = errors.New("gap between blocks")

// spanCursor reads one span. Its field next is the sequence number of the first entry not yet visited.
type spanCursor struct {
	s      *Views
	reader *Reading
	span   *Span
	later  []Span
	next   uint64
	visit  func(*ledger.Block) error
}

// run reads from the store, and from the archive wherever the store lacks the next block.
func (c *spanCursor) run(ctx context.Context, stored db.Scanner) error {
	err := stored(c.visitStored)
	for (err == nil || errors.Is(err, errBlockGap)) && c.next <= c.span.To.Seq {
		err = c.visitArchived(ctx)

		inNextFile := slices.ContainsFunc(c.reader.parts[c.span.Bucket], func(p part) bool { return p.from == c.next })
		if err == nil && c.next <= c.span.To.Seq && !inNextFile {
			err = c.s.db.Scan(ctx, c.s.blocksOf(c.span, c.next), c.visitStored)
		}
	}
	return err
}

func (c *spanCursor) visitStored(rows []kv.KeyValue) error {
	for _, row := range rows {
		if err := c.visitRow(row); err != nil {
			return err
		}
	}
	return nil
}

// visitArchived visits the span's blocks in the file that contains the next entry. It visits at least one, or fails.
func (c *spanCursor) visitArchived(ctx context.Context) error {
	at := place{c.span.Bucket, c.next}
	if _, located := c.reader.parts[at.bucket]; !located {
		// The next spans are probably archived too.
		places := []place{at}
		for _, span := range c.later[:min(len(c.later), locatedBuckets)] {
			places = append(places, place{span.Bucket, span.From.Seq + 1})
		}
		if err := c.reader.locate(ctx, places); err != nil {
			return err
		}
	}

	return c.reader.decodePart(ctx, at, func(b *ledger.Block) error {
		if b.First != c.next {
			return missingEntry(at.bucket, c.next)
		}

		c.next += uint64(len(b.Entries))
		if err := c.visit(b); err != nil || c.next <= c.span.To.Seq {
			return err
		}
		return errEnough
	})
}

// visitRow decodes a stored block and passes it to c.visit. It returns errBlockGap unless the block starts at c.next.
func (c *spanCursor) visitRow(row kv.KeyValue) error {
	b, err := c.s.keys.ReadBlock(row.Key, row.Value)
	if err != nil {
		return schema.Corrupt("ledger block", err)
	}
	if b.First != c.next {
		return errBlockGap
	}
	c.next += uint64(len(b.Entries))
	return c.visit(b)
}
