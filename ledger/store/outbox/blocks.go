package outbox

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// BlockPage is a part of a partition's blocks, in their order.
type BlockPage struct {
	Blocks []*ledger.Block
	// Ends are the cursors past each of the blocks, for those who stop at one.
	Ends []event.Position
	// Plain says of each block whether it is known to be plain (schema.EncodePlainPointer).
	Plain []bool
	// Next is the cursor to go on from, More says that there is more already.
	Next event.Position
	More bool
}

// pageBlocks is the most blocks of a page. Under load a few of them have enough entries, and the pointers to all others are read
// for nothing.
const pageBlocks = 8 * BlocksAtOnce

// ReadBlocks reads what comes after a cursor in its partition as the ledger has it: blocks of
// all tenants with up to limit entries together, or one block that has more. limit must be
// positive. It refuses cursors as ReadEvents does. A block that cannot be read has no entries;
// the audit says why.
func (s *Outbox) ReadBlocks(ctx context.Context, after event.Position, limit int) (BlockPage, error) {
	var page BlockPage
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		r := tx.Snapshot()
		current, from, err := s.checkCursor(tx, r, after)
		if err != nil {
			return err
		}
		named := EventPage{Next: from}
		pointers, err := s.pointersAfter(r, &named, current, pageBlocks)
		if err != nil {
			return err
		}
		page = BlockPage{Next: named.Next, More: named.More}
		if page.Blocks, err = s.blocksAt(r, pointers, limit); err != nil {
			return err
		}
		for i := range page.Blocks {
			page.Ends, page.Plain = append(page.Ends, SameOrder(pointers[i].at)), append(page.Plain, pointers[i].plain)
		}
		if n := len(page.Blocks); n < len(pointers) {
			page.Next, page.More = page.Ends[n-1], true
		}
		return nil
	})
	return page, err
}

// blocksAt reads the first of the blocks that pointers name, and further ones while they have
// at most limit entries together.
func (s *Outbox) blocksAt(r kv.Reader, pointers []pointer, limit int) (blocks []*ledger.Block, err error) {
	var rows []kv.Value
	for i, entries := 0, 0; i < len(pointers) && entries < limit; i++ {
		// It reads ahead as many blocks as have fitted so far, so few large ones are read in vain.
		for _, p := range pointers[len(rows):min(len(pointers), i+min(i+1, BlocksAtOnce))] {
			rows = append(rows, r.Get(s.keys.Block(p.bucket, p.first)))
		}
		b, err := s.blockIn(&pointers[i], rows[i])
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

// blockIn waits for the block that a pointer names.
func (s *Outbox) blockIn(p *pointer, v kv.Value) (*ledger.Block, error) {
	raw, ok, err := v.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, schema.Corrupt(fmt.Sprintf("block %d of %s", p.first, p.bucket), fmt.Errorf("pointer %s names it, it is not there", p.at))
	}
	b, err := s.keys.ReadBlock(s.keys.Block(p.bucket, p.first), raw)
	if err != nil {
		return nil, schema.Corrupt("block", err)
	}
	return b, nil
}
