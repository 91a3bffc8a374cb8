package outbox

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// BlockPage is a page of a partition's blocks, in commit order.
type BlockPage struct {
	Blocks []*ledger.Block
	// Ends holds the cursor after each block, for callers that stop early.
	Ends []event.Position
	// Plain reports, for each block, whether its entries can be indexed without reading their reservations; see
	// schema.EncodePlainPointer.
	Plain []bool
	// Pointers holds each block's encoded outbox pointer; see schema.DecodePointerAttributes.
	Pointers [][]byte
	// Next is the cursor of the next page. More reports whether that page is already available.
	Next event.Position
	More bool
}

const (
	// maxBlocksAhead is the number of pointers whose blocks are read at once, and thus in vain at the end of a page.
	maxBlocksAhead = 8 * BlockReadAhead
	// maxPageBlocks is the number of blocks in a full page.
	maxPageBlocks = 4 * maxBlocksAhead
	// maxBlockBytes is the size of the blocks after which all pages of a transaction end.
	maxBlockBytes = 4 << 20
)

// ReadBlocks returns the blocks of all tenants after a cursor in its partition, with at most limit entries in total
// unless a single block has more. limit must be positive. Cursors are validated as in ReadEvents. An unreadable block
// is returned without entries, and the audit reports it.
func (s *Outbox) ReadBlocks(ctx context.Context, after event.Position, limit int) (BlockPage, error) {
	return s.ReadBlocksUntil(ctx, after, limit, time.Time{})
}

// ReadBlocksUntil is like ReadBlocks, but the page ends with the first block after a time, unless that is zero.
func (s *Outbox) ReadBlocksUntil(ctx context.Context, after event.Position, limit int, until time.Time) (BlockPage, error) {
	pages, err := s.ReadPages(ctx, []event.Position{after}, limit, until)
	if err != nil {
		return BlockPage{}, err
	}
	return pages[0], nil
}

// ReadPages is like ReadBlocksUntil for a cursor in each of several partitions, in one transaction. It fails if one does.
func (s *Outbox) ReadPages(ctx context.Context, cursors []event.Position, limit int, until time.Time) (pages []BlockPage, err error) {
	unfenced := db.WithTerm(ctx, 0) // nothing is written, and the fence would cost a round trip
	err = s.db.Transact(unfenced, func(tx kv.Tx, _ kv.Attempt) (err error) {
		window, bytesLeft := bundles.NewWindow(len(cursors), maxPageBlocks), db.BatchSize(ctx, maxBlockBytes)
		pages, err = db.Gather(s.shareTrimPoints(tx.Snapshot()), cursors, func(r kv.Reader, after event.Position) (BlockPage, error) {
			page := pageBuilder{limit: limit, until: until, bytesLeft: &bytesLeft}
			err := s.fillPage(share{tx: tx, reader: r, bundles: window}, after, &page)
			return page.BlockPage, err
		})
		return err
	})
	return pages, err
}

func (s *Outbox) fillPage(in share, after event.Position, page *pageBuilder) error {
	incarnation, from, err := s.checkCursor(in.tx, in.reader, after)
	if err != nil {
		return err
	}

	// A few blocks of a busy budget fill a page, and their pointers can be large, so the first read is small. Blocks of
	// wallets have an entry or two, and need the second.
	var pointers []pointer
	cursor := EventPage{Next: from}
	for _, size := range [...]int{maxBlocksAhead, maxPageBlocks - maxBlocksAhead} {
		cursor.More = false
		next, err := s.pointersThrough(in.bundles, in.reader, &cursor, incarnation, size)
		if err != nil {
			return err
		}

		pointers = slices.Concat(pointers, next)
		if !cursor.More || page.roomFor(pointers) < len(pointers) {
			break
		}
	}

	if err := s.addBlocks(in.reader, page, pointers[:page.roomFor(pointers)]); err != nil {
		return err
	}

	page.Next, page.More = cursor.Next, cursor.More
	if n := len(page.Blocks); n < len(pointers) {
		page.Next, page.More = page.Ends[n-1], true
	}
	return nil
}

// pageBuilder fills a BlockPage.
type pageBuilder struct {
	BlockPage
	entries, limit int
	until          time.Time
	bytesLeft      *int // shared by the pages of a transaction
	full           bool
}

func (p *pageBuilder) isLate(at time.Time) bool { return !p.until.IsZero() && at.After(p.until) }

// roomFor returns how many blocks an empty page can take at most, as far as their pointers tell. A pointer tells the size of
// its bucket's previous block.
func (p *pageBuilder) roomFor(pointers []pointer) int {
	var entries uint64
	previous := make(map[ledger.BucketID]uint64, len(pointers))
	for i := range pointers {
		next := &pointers[i]
		if first := previous[next.bucket]; first != 0 && first < next.first {
			entries += next.first - first
		}
		previous[next.bucket] = next.first

		if entries >= uint64(p.limit) || p.isLate(next.time) {
			return i + 1
		}
	}
	return len(pointers)
}

// ahead returns the number of blocks to read next. The average size so far estimates how many more fit. It at least
// doubles the page, so that a low estimate cannot cause many round trips.
func (p *pageBuilder) ahead() int {
	n := len(p.Blocks)
	fitting := (p.limit - p.entries) * n / max(1, p.entries)
	return min(maxBlocksAhead, max(n, 1+min(BlockReadAhead*n, fitting)))
}

// reserve reports whether the page has room for a block, without decoding its entries, and counts its bytes. The first always
// fits. So does one that cannot be read, which awaitBlock reports.
func (p *pageBuilder) reserve(block kv.Value) bool {
	if block == nil {
		return true
	}

	raw, _, _ := block.Wait()
	*p.bytesLeft -= len(raw)

	header, err := schema.ReadHeader(raw)
	return len(p.Blocks) == 0 || err != nil || p.entries+int(header.Count) <= p.limit
}

func (p *pageBuilder) add(from *pointer, b *ledger.Block) {
	p.entries += len(b.Entries)
	p.full = p.isLate(b.Time) || p.entries >= p.limit

	p.Blocks = append(p.Blocks, b)
	p.Ends = append(p.Ends, EndOfBlock(from.at))
	p.Plain = append(p.Plain, schema.IsPlainPointer(from.value))
	p.Pointers = append(p.Pointers, bytes.Clone(from.value))
}

// addBlocks adds the blocks of pointers to an empty page until it is full.
func (s *Outbox) addBlocks(r kv.Reader, page *pageBuilder, pointers []pointer) error {
	reads, issued := make([]kv.Value, len(pointers)), 0
	for i := 0; i < len(pointers) && !page.full; i++ {
		if i == issued {
			if i > 0 && *page.bytesLeft <= 0 {
				return nil
			}
			issued += page.ahead()
			s.readAhead(r, pointers[i:], reads[i:], issued-i)
		}

		if !page.reserve(reads[i]) {
			return nil
		}

		b, err := s.awaitBlock(&pointers[i], reads[i])
		switch {
		case schema.IsCorrupt(err):
			b = &ledger.Block{Bucket: pointers[i].bucket, First: pointers[i].first}
		case err != nil:
			return err
		}
		page.add(&pointers[i], b)
	}
	return nil
}

// awaitBlock waits for and decodes the block that p refers to. A row of milestones counts as an empty block.
func (s *Outbox) awaitBlock(p *pointer, v kv.Value) (*ledger.Block, error) {
	if p.hasMilestones() {
		at, err := p.milestoneTime()
		return &ledger.Block{Bucket: p.bucket, Time: at}, err
	}
	raw, ok, err := v.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, schema.Corrupt(fmt.Sprintf("block %d of %s", p.first, p.bucket), fmt.Errorf("pointer %s refers to it, but it is missing", p.at))
	}
	b, err := s.keys.ReadBlock(s.keys.Block(p.bucket, p.first), raw)
	if err != nil {
		return nil, schema.Corrupt("block", err)
	}
	return b, nil
}
