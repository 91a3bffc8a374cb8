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
	// Next is the cursor to go on from, More says that there is more already.
	Next event.Position
	More bool
}

// pageBlocks is the most blocks of a page. Under load a few of them have enough entries, and the pointers to all others are read
// for nothing.
const pageBlocks = 8 * BlocksAtOnce

// ReadBlocks reads what comes after a cursor in its partition as the ledger has it: the
// blocks of all tenants, until they have enough entries. It refuses cursors as ReadEvents
// does. A block that cannot be read has no entries; the audit says why.
func (s *Outbox) ReadBlocks(ctx context.Context, after event.Position, enough int) (BlockPage, error) {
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
		for entries := 0; len(pointers) > 0; {
			n := min(len(pointers), BlocksAtOnce)
			blocks, err := s.blocksAt(r, pointers[:n])
			if err != nil {
				return err
			}
			page.Blocks = append(page.Blocks, blocks...)
			for i, b := range blocks {
				entries += len(b.Entries)
				page.Ends = append(page.Ends, SameOrder(pointers[i].at))
			}
			last := pointers[n-1].at
			if pointers = pointers[n:]; len(pointers) > 0 && entries >= enough {
				page.Next, page.More = SameOrder(last), true
				return nil
			}
		}
		return nil
	})
	return page, err
}

// blocksAt reads the blocks that pointers name, together.
func (s *Outbox) blocksAt(r kv.Reader, pointers []pointer) ([]*ledger.Block, error) {
	rows := make([]kv.Value, len(pointers))
	for i, p := range pointers {
		rows[i] = r.Get(s.keys.Block(p.bucket, p.first))
	}
	out := make([]*ledger.Block, len(pointers))
	for i, v := range rows {
		b, err := s.blockIn(&pointers[i], v)
		switch {
		case schema.IsCorrupt(err):
			b = &ledger.Block{Bucket: pointers[i].bucket, First: pointers[i].first}
		case err != nil:
			return nil, err
		}
		out[i] = b
	}
	return out, nil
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
