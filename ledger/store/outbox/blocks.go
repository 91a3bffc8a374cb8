package outbox

import (
	"bytes"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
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

// pageBlocks is the maximum number of blocks per page. Under load, it takes only a few blocks to reach a page's limit
// on entries, so a higher value would only read pointers that are not used.
const pageBlocks = 8 * BlockReadAhead

// ReadBlocks returns the blocks of all tenants after a cursor in its partition, with at most limit entries in total
// unless a single block has more. limit must be positive. Cursors are validated as in ReadEvents. An unreadable block
// is returned without entries, and the audit reports it.
func (s *Outbox) ReadBlocks(ctx context.Context, after event.Position, limit int) (BlockPage, error) {
	var page BlockPage
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		r := tx.Snapshot()
		incarnation, from, err := s.checkCursor(tx, r, after)
		if err != nil {
			return err
		}
		pointerPage := EventPage{Next: from}
		pointers, err := s.pointersAfter(r, &pointerPage, incarnation, pageBlocks)
		if err != nil {
			return err
		}
		page = BlockPage{Next: pointerPage.Next, More: pointerPage.More}
		if page.Blocks, err = s.blocksAt(r, pointers, limit); err != nil {
			return err
		}
		for _, p := range pointers[:len(page.Blocks)] {
			page.Ends, page.Plain = append(page.Ends, EndOfBlock(p.at)), append(page.Plain, schema.IsPlainPointer(p.value))
			page.Pointers = append(page.Pointers, bytes.Clone(p.value))
		}
		if n := len(page.Blocks); n < len(pointers) {
			page.Next, page.More = page.Ends[n-1], true
		}
		return nil
	})
	return page, err
}

// blocksAt reads the blocks for pointers up to a total of limit entries, but always at least one block.
func (s *Outbox) blocksAt(r kv.Reader, pointers []pointer, limit int) (blocks []*ledger.Block, err error) {
	var reads []kv.Value
	for i, entries := 0, 0; i < len(pointers) && entries < limit; i++ {
		if i == len(reads) {
			// Use the average size of the blocks read so far to estimate how many more fit. At least double the number
			// of blocks read, so that a low estimate cannot cause many round trips.
			ahead := max(i, 1+min(BlockReadAhead*i, (limit-entries)*i/max(1, entries)))
			reads = append(reads, s.readBlocks(r, pointers[i:min(len(pointers), i+ahead)], anyBucket)...)
		}
		b, err := s.awaitBlock(&pointers[i], reads[i])
		switch {
		case schema.IsCorrupt(err):
			b = &ledger.Block{Bucket: pointers[i].bucket, First: pointers[i].first}
		case err != nil:
			return nil, err
		}
		if entries += len(b.Entries); i == 0 || entries <= limit {
			blocks = append(blocks, b)
		}
	}
	return blocks, nil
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
