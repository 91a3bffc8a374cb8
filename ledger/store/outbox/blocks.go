package outbox

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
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

// pointerReads holds the sizes of the reads of pointers for one page. A few blocks of a busy budget fill a page, so the
// first read is small. Blocks of wallets have an entry or two, and need the second.
var pointerReads = [...]int{maxBlocksAhead, 3 * maxBlocksAhead}

// maxBlocksAhead is the maximum number of blocks that are read at once, and thus in vain at the end of a page.
const maxBlocksAhead = 8 * BlockReadAhead

// ReadBlocks returns the blocks of all tenants after a cursor in its partition, with at most limit entries in total
// unless a single block has more. limit must be positive. Cursors are validated as in ReadEvents. An unreadable block
// is returned without entries, and the audit reports it.
func (s *Outbox) ReadBlocks(ctx context.Context, after event.Position, limit int) (BlockPage, error) {
	return s.ReadBlocksUntil(ctx, after, limit, time.Time{})
}

// ReadBlocksUntil is like ReadBlocks, but the page ends with the first block after a time, unless that is zero.
func (s *Outbox) ReadBlocksUntil(ctx context.Context, after event.Position, limit int, until time.Time) (BlockPage, error) {
	var page pageBuilder
	unfenced := db.WithTerm(ctx, 0) // nothing is written, and the fence would cost a round trip
	err := s.db.Transact(unfenced, func(tx kv.Tx, _ kv.Attempt) error {
		r := tx.Snapshot()
		incarnation, from, err := s.checkCursor(tx, r, after)
		if err != nil {
			return err
		}

		page = pageBuilder{limit: limit, until: until}
		cursor := EventPage{Next: from}
		for _, size := range pointerReads {
			cursor.More = false
			pointers, err := s.pointersAfter(r, &cursor, incarnation, size)
			if err != nil {
				return err
			}
			added, err := s.addBlocks(r, &page, pointers)
			if err != nil {
				return err
			}

			page.Next, page.More = cursor.Next, cursor.More
			if added < len(pointers) {
				page.Next, page.More = page.Ends[len(page.Ends)-1], true
			}
			if page.full || !page.More {
				break
			}
		}
		return nil
	})
	return page.BlockPage, err
}

// pageBuilder fills a BlockPage.
type pageBuilder struct {
	BlockPage
	entries, limit int
	until          time.Time
	full           bool
}

// ahead returns the number of blocks to read next. The average size so far estimates how many more fit. It at least
// doubles the page, so that a low estimate cannot cause many round trips.
func (p *pageBuilder) ahead() int {
	n := len(p.Blocks)
	fitting := (p.limit - p.entries) * n / max(1, p.entries)
	return min(maxBlocksAhead, max(n, 1+min(BlockReadAhead*n, fitting)))
}

// fits reports whether the page has room for a block, without decoding its entries. The first always fits. So does one
// that cannot be read, which awaitBlock reports.
func (p *pageBuilder) fits(block kv.Value) bool {
	if block == nil || len(p.Blocks) == 0 {
		return true
	}

	raw, _, _ := block.Wait()
	header, err := schema.ReadHeader(raw)
	return err != nil || p.entries+int(header.Count) <= p.limit
}

func (p *pageBuilder) add(from *pointer, b *ledger.Block) {
	p.entries += len(b.Entries)
	late := !p.until.IsZero() && b.Time.After(p.until)
	p.full = late || p.entries >= p.limit

	p.Blocks = append(p.Blocks, b)
	p.Ends = append(p.Ends, EndOfBlock(from.at))
	p.Plain = append(p.Plain, schema.IsPlainPointer(from.value))
	p.Pointers = append(p.Pointers, bytes.Clone(from.value))
}

// addBlocks adds the blocks of pointers to a page until it is full, and returns their number.
func (s *Outbox) addBlocks(r kv.Reader, page *pageBuilder, pointers []pointer) (added int, err error) {
	var reads []kv.Value
	for i := 0; i < len(pointers) && !page.full; i++ {
		if i == len(reads) {
			ahead := pointers[i:min(len(pointers), i+page.ahead())]
			reads = append(reads, s.readBlocks(r, ahead, anyBucket)...)
		}

		if !page.fits(reads[i]) {
			page.full = true
			break
		}

		b, err := s.awaitBlock(&pointers[i], reads[i])
		switch {
		case schema.IsCorrupt(err):
			b = &ledger.Block{Bucket: pointers[i].bucket, First: pointers[i].first}
		case err != nil:
			return 0, err
		}
		page.add(&pointers[i], b)
		added++
	}
	return added, nil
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
