package archiver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/spool"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// blocksPerCut is the number of blocks after which a transaction takes no further wallet.
const blocksPerCut = 1024

// sharedSource chooses the contents of a planned shared file. They are not stored: once the file exists, it is the record.
func (a *Archiver) sharedSource(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) (*source, error) {
	s := a.newSelection(f.Header, partitionsOfFile(f), writing)
	if err := s.fill(ctx, MaxEntries, throttle); err != nil {
		return nil, err
	}

	slices.SortFunc(s.members, func(x, y member) int {
		return cmp.Or(strings.Compare(x.ID.Funder, y.ID.Funder), strings.Compare(x.ID.Key, y.ID.Key))
	})
	s.scope.late = s.late
	return &source{a: a, f: s.scope, selection: s, throttle: throttle}, nil
}

// chain is one bucket's blocks in a file.
type chain struct {
	id ledger.BucketID
	archive.Cut
	// firsts holds the first entry of each block.
	firsts []uint64
}

// readChains returns the chains of a file, and passes each block to visit. It checks that each block continues the one before.
func readChains(ctx context.Context, file archive.File, visit func(*ledger.Block)) (chains []chain, err error) {
	for row, err := range spool.AllBlocks(ctx, file) {
		if err != nil {
			return nil, err
		}
		b, err := unprefixed.DecodeBlock(row.Key, row.Value)
		if err != nil || len(b.Entries) == 0 {
			return nil, schema.Corrupt("archived block", err)
		}

		if len(chains) == 0 || chains[len(chains)-1].id != b.Bucket {
			start := schema.StartOf(b)
			chains = append(chains, chain{id: b.Bucket, Cut: archive.Cut{From: b.First, To: b.First - 1, Before: start, After: start}})
		}
		if err := chains[len(chains)-1].extend(b); err != nil {
			return nil, err
		}
		visit(b)
	}
	return chains, nil
}

// eachBatch passes chains to visit, a transaction's worth at a time. The calls overlap.
func eachBatch(ctx context.Context, chains []chain, visit func([]chain) error) error {
	var batches [][]chain
	for len(chains) > 0 {
		limit := min(len(chains), db.BatchSize(ctx, walletsPerTx))
		n := 0
		for blocks := 0; n < limit && blocks < blocksPerCut; n++ {
			blocks += len(chains[n].firsts)
		}
		batches, chains = append(batches, chains[:n]), chains[n:]
	}

	return overlap(ctx, len(batches), func(i int) error { return visit(batches[i]) })
}

func (c *chain) extend(b *ledger.Block) error {
	if b.First != c.To+1 || b.Prev != c.After.Hash {
		return c.differs()
	}

	last := &b.Entries[len(b.Entries)-1]
	c.To, c.After = last.Seq, archive.Point{Hash: b.Hash, Time: b.Time, Balances: last.After}
	c.firsts = append(c.firsts, b.First)
	return nil
}

func (c *chain) differs() error {
	return fmt.Errorf("the file's blocks of %s differ from those in the store", c.id.Budget)
}

// compareChains checks that each chain begins where its wallet's stored ledger does, and ends with a stored block. The
// hashes then prove every block between. It returns where the ledgers begin, which is later for those already cut.
func (a *Archiver) compareChains(r kv.Reader, chains []chain) ([]schema.Begin, error) {
	return db.Gather(r, chains, func(r kv.Reader, c chain) (schema.Begin, error) {
		key := a.keys.Block(c.id, c.firsts[len(c.firsts)-1])
		lastRead := r.Get(key)
		begin, err := a.Begin(r, c.id)
		if err != nil || begin.Seq >= c.To {
			return begin, err
		}

		last, _, err := lastRead.Wait()
		continues := c.From == begin.Seq+1 && c.Before.Hash == begin.Hash
		if err == nil && (!continues || schema.BlockHash(a.keys.Relative(key), last) != c.After.Hash) {
			err = c.differs()
		}
		return begin, err
	})
}

// verifyShared compares a shared file's blocks with the store. Those of the written members were read from it just now.
func (a *Archiver) verifyShared(ctx context.Context, file archive.File, written []member) error {
	all, err := readChains(ctx, file, func(*ledger.Block) {})
	if err != nil {
		return err
	}

	blocks := map[[sha256.Size]byte]int{} // by the hash of the last
	for _, m := range written {
		if n := len(m.blocks); n > 0 {
			blocks[schema.BlockHash(a.keys.Relative(m.blocks[n-1].Key), m.blocks[n-1].Value)] = n
		}
	}

	unproven := slices.DeleteFunc(all, func(c chain) bool { return blocks[c.After.Hash] == len(c.firsts) })
	return eachBatch(ctx, unproven, func(chains []chain) error {
		return a.db.Read(ctx, func(r kv.Reader) error {
			_, err := a.compareChains(r, chains)
			return err
		})
	})
}

// cutWallets deletes a shared file's blocks from the store, atomically for each wallet, and returns the file's scope.
func (a *Archiver) cutWallets(ctx context.Context, f *schema.ArchiveFile, contents *fileContents, throttle Throttle) (*fileScope, error) {
	err := eachBatch(ctx, contents.chains, func(chains []chain) error {
		err := a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return a.cutChains(tx, f, chains) })
		if err != nil {
			return err
		}
		return throttle(ctx, len(chains)/walletsPerOrder)
	})
	if err != nil {
		return nil, err
	}
	return a.sharedScope(ctx, f, contents)
}

func (a *Archiver) cutChains(tx kv.Tx, f *schema.ArchiveFile, chains []chain) error {
	if err := a.checkNotPaused(tx, tx); err != nil {
		return err
	}
	rewinds := db.Ranges(tx, chains, kv.RangeOptions{}, func(c chain) kv.Range { return a.rewindsUpTo(c.id, c.To) })
	begins, err := a.compareChains(tx, chains)
	if err != nil {
		return err
	}

	for i := range chains {
		c, begin := &chains[i], &begins[i]
		if begin.Seq >= c.To {
			continue
		}
		marks, _, err := rewinds[i].Wait()
		if err != nil {
			return err
		}

		// Single keys are cleared, because a million cleared ranges would slow down readers.
		for _, mark := range marks {
			tx.Clear(mark.Key)
		}
		for _, first := range c.firsts {
			tx.Clear(a.keys.Block(c.id, first))
		}

		begin.Seq, begin.Point, begin.Until = c.To, c.After, f.Until
		tx.Set(a.keys.Begin(c.id), schema.EncodeBegin(begin))
		tx.Set(a.keys.ArchivedUpTo(c.id, c.To), schema.EncodeSeen(f.Number))
	}
	return nil
}

// sharedScope returns the scope of a shared file.
func (a *Archiver) sharedScope(ctx context.Context, f *schema.ArchiveFile, contents *fileContents) (*fileScope, error) {
	scope := &fileScope{ArchiveFile: f, ends: map[ledger.BucketID]uint64{}}
	for _, c := range contents.chains {
		scope.ends[c.id] = c.To
	}

	withoutEntries := map[ledger.BucketID]bool{}
	for _, res := range contents.late {
		if id := (ledger.BucketID{Budget: scope.budgetOf(res)}); scope.ends[id] == 0 {
			withoutEntries[id] = true
		}
	}

	ids := slices.Collect(maps.Keys(withoutEntries))
	begins, err := db.ReadEach(ctx, a.db, ids, walletsPerTx, a.Begin)
	for i := range begins {
		scope.ends[ids[i]] = begins[i].Seq
	}
	return scope, err
}
