package blobstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Checked describes a verified file.
type Checked struct {
	*archive.Header
	archive.Sealed // the file's digest and size
	// Blocks, Entries and Orders count the file's contents.
	Blocks, Entries, Orders int64
	// checkpoints maps file names to the digests found in this file's CHECKPOINT entries.
	checkpoints map[string][32]byte
	// chains holds the ends of each bucket's blocks.
	chains []chain
}

// ErrChanged means that a file was modified after it was written.
var ErrChanged = errors.New("the file was changed")

// Check verifies a file without the store: its digest matches, its blocks form an unbroken chain, its balances add up,
// and its columns match the stored blocks and orders. If the digest argument is zero, Check verifies only the file's
// internal consistency. Verification failures wrap ErrChanged.
func (f *Files) Check(ctx context.Context, name string, digest [32]byte) (c Checked, err error) {
	src, size, err := f.get(ctx, name)
	if err != nil {
		return c, err
	}
	defer src.Close() //nolint:errcheck // read only
	if c.Sealed, err = sum(src, size); err != nil {
		return c, err
	}
	if digest != ([32]byte{}) && c.Digest != digest {
		return c, fmt.Errorf("%s: %w: its SHA-256 is %x, expected %x", name, ErrChanged, c.Digest, digest)
	}
	r, err := open(src, size, readBytes)
	if err != nil {
		return c, fmt.Errorf("%s: %w: %w", name, ErrChanged, err)
	}
	p := verifier{Checked: Checked{Header: r.header, Sealed: c.Sealed, checkpoints: map[string][32]byte{}}}
	_, hasCodeID := r.file.Schema().Lookup("code_id")
	_, hasActor := r.file.Schema().Lookup("actor")
	p.hasAdded = hasCodeID || hasActor
	for l, err := range lines[line](ctx, r, 0, r.file.NumRows()) {
		if err == nil {
			err = p.checkLine(l)
		}
		if err != nil {
			return p.Checked, fmt.Errorf("%s: %w: %w", name, ErrChanged, err)
		}
	}
	if p.expectsBlock() || len(p.lines) > 0 {
		return p.Checked, fmt.Errorf("%s: %w: it is truncated", name, ErrChanged)
	}
	for _, err := range f.originals(ctx, name, nil) {
		if err != nil {
			return p.Checked, fmt.Errorf("read the attributes of %s: %w", name, err)
		}
	}
	return p.Checked, nil
}

// verifier checks a file's lines in order.
type verifier struct {
	Checked
	keys                       schema.Keys
	lines                      []line        // lines read since the previous raw store row
	want                       []line        // expected values of lines, derived from the raw store row in the last of them
	cut                        int           // index in Header.Cuts of the bucket range being checked
	seq                        uint64        // sequence number of the previous entry; 0 at the start of a range
	chain                      archive.Point // hash, time and balances after the previous block
	prevBlockKey, prevOrderKey []byte
	hasAdded                   bool // the file has the addedColumns
}

func (p *verifier) sameColumns(a, b line) bool {
	return a.columns == b.columns && (!p.hasAdded || a.addedColumns == b.addedColumns)
}

func (p *verifier) checkLine(l *line) (err error) {
	p.lines = append(p.lines, *l)
	if l.Key == nil {
		if l.Value != nil || len(l.More) > 0 {
			return errors.New("a stored row has no key")
		}
		return nil
	}
	if p.expectsBlock() {
		err = p.checkBlock(l)
	} else {
		err = p.checkOrder(l)
	}
	if err != nil {
		return err
	}
	if !slices.EqualFunc(p.lines, p.want, p.sameColumns) {
		return fmt.Errorf("the columns of row %x do not match its stored value", l.Key)
	}
	p.lines = p.lines[:0]
	return nil
}

func (p *verifier) expectsBlock() bool { return uint64(p.Entries) < p.Header.Entries() }

// checkBlock verifies the next block.
func (p *verifier) checkBlock(l *line) error {
	b, err := p.keys.DecodeBlock(l.Key, l.Value)
	if err != nil {
		return err
	}
	if len(b.Entries) == 0 {
		return fmt.Errorf("block %d of bucket %s is empty", b.First, b.Bucket)
	}
	if p.Shared != nil {
		return p.checkWalletBlock(l, b)
	}

	c := &p.Cuts[p.cut]
	if p.seq == 0 {
		p.startChain(ledger.BucketID{Budget: p.Budget, Index: c.Bucket}, c.From, c.Before)
	}
	if err := p.extendChain(b, p.Currency); err != nil || p.seq < c.To {
		return err
	}
	if p.seq > c.To || !p.chain.Equal(&c.After) {
		return fmt.Errorf("the last block of bucket %s does not match the header", b.Bucket)
	}
	p.cut, p.seq = p.cut+1, 0
	return nil
}

// checkWalletBlock verifies a block of a shared file. Only the file's digest covers a wallet's currency.
func (p *verifier) checkWalletBlock(l *line, b *ledger.Block) error {
	if bytes.Compare(l.Key, p.prevBlockKey) <= 0 || b.Bucket.Budget.Tenant != p.Budget.Tenant {
		return fmt.Errorf("block %d of wallet %s is out of place", b.First, b.Bucket.Budget)
	}
	p.prevBlockKey = l.Key

	switch {
	case b.First == 1:
		p.startChain(b.Bucket, 1, archive.Point{})
	case len(p.chains) == 0 || p.chains[len(p.chains)-1].bucket != b.Bucket:
		p.startChain(b.Bucket, b.First, schema.StartOf(b))
	}
	return p.extendChain(b, l.Currency)
}

func (p *verifier) startChain(id ledger.BucketID, from uint64, before archive.Point) {
	p.seq, p.chain = from-1, before
	p.chains = append(p.chains, chain{bucket: id, from: from, start: boundaryAt(id, p.seq, before.Hash)})
}

// extendChain verifies that a block continues the current chain.
func (p *verifier) extendChain(b *ledger.Block, currency string) error {
	c := &p.chains[len(p.chains)-1]
	if b.Bucket != c.bucket || b.First != p.seq+1 || b.Prev != p.chain.Hash {
		return fmt.Errorf("block %d of bucket %s does not follow entry %d of bucket %d", b.First, b.Bucket, p.seq, c.bucket.Index)
	}
	for i := range b.Entries {
		e := &b.Entries[i]
		var ok bool
		if p.chain.Balances, ok = p.chain.Balances.Add(e.Delta); !ok || p.chain.Balances != e.After {
			return fmt.Errorf("the balances do not add up at entry %d of bucket %s", e.Seq, b.Bucket)
		}
		p.seq = e.Seq
		if _, sum, ok := ledger.CheckpointOf(e.Cause); ok && e.Type == ledger.EntryCheckpoint {
			p.checkpoints[e.Correlation] = sum
		}
	}
	p.chain.Hash, p.chain.Time = b.Hash, b.Time
	p.want = linesOfBlock(p.want[:0], currency, archive.Row{}, b)
	p.Blocks++
	p.Entries += int64(len(b.Entries))
	c.end = boundaryAt(c.bucket, p.seq, b.Hash)
	return nil
}

// checkOrder verifies the next order.
func (p *verifier) checkOrder(l *line) error {
	if bytes.Compare(l.Key, p.prevOrderKey) <= 0 {
		return errors.New("the orders are not sorted by key")
	}
	o := orderOf(&l.rawRow)
	res, err := p.keys.DecodeReservationRow(kv.KeyValue(o.Row))
	if err != nil {
		return err
	}
	p.prevOrderKey = l.Key
	p.want = linesOfOrder(p.want[:0], o, res)
	p.Orders++
	return nil
}
