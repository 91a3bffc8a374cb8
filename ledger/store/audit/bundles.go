package audit

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// bundlesPerTx is the number of bundles that one transaction reads. Each has about a kilobyte.
const bundlesPerTx = 512

// bundleReader reads one partition's bundled pointers, so that the audit can visit them in order with its other ones.
type bundleReader struct {
	a         *audit
	partition uint64
	// rest is the range of the bundles that are still to be read.
	rest kv.Range
	// pointers have been read, but not visited.
	pointers []kv.KeyValue
}

// openBundles returns a reader for each partition. They share their first page.
func (a *audit) openBundles(ctx context.Context) ([]*bundleReader, error) {
	readers := make([]*bundleReader, schema.Partitions)
	for p := range readers {
		readers[p] = &bundleReader{a: a, partition: uint64(p), rest: a.s.keys.Bundles().All()}
	}
	return readers, a.readBundles(ctx, readers...)
}

// visitBefore visits the remaining pointers whose keys are below end.
func (b *bundleReader) visitBefore(ctx context.Context, end []byte) error {
	for {
		var err error
		switch {
		case len(b.pointers) > 0 && bytes.Compare(b.pointers[0].Key, end) < 0:
			err = b.a.visitPointer(ctx, b.pointers[0])
			b.pointers = b.pointers[1:]
		case len(b.pointers) == 0 && !isEmpty(b.rest):
			err = b.a.readBundles(ctx, b)
		default:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// readBundles reads the next page for readers that have come equally far.
func (a *audit) readBundles(ctx context.Context, readers ...*bundleReader) error {
	var page []kv.KeyValue
	starts := make([]event.Position, len(readers))
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		read := r.Range(readers[0].rest, kv.RangeOptions{Limit: bundlesPerTx})
		err := db.Interleave(r, len(readers), func(r kv.Reader, i int) (err error) {
			starts[i], err = bundles.Untrimmed(a.s.keys, r, outbox.StartOfEvents(readers[i].partition))
			if schema.IsCorrupt(err) {
				return nil // readSinks reports it
			}
			return err
		})
		if err != nil {
			return err
		}

		rows, _, err := read.Wait()
		page = make([]kv.KeyValue, len(rows))
		for i, row := range rows {
			page[i] = kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)}
		}
		return err
	})
	if err != nil {
		return err
	}

	for i, b := range readers {
		b.add(page, starts[i])
	}
	return nil
}

// add takes the pointers of a page that follow the partition's trim point.
func (b *bundleReader) add(page []kv.KeyValue, trimPoint event.Position) {
	keys := b.a.s.keys
	untrimmed := bundles.Unread(keys, trimPoint).Begin
	for _, row := range page {
		pointers, err := bundles.Expand(keys, row, b.partition)
		if err != nil && b.partition == 0 { // every partition meets the same damage
			b.a.reportRow(checkReadable, "outbox bundle %x cannot be read: %v", row.Key, schema.Unwrapped(err))
		}
		b.pointers = append(b.pointers, bundles.From(pointers, untrimmed)...)
	}

	b.rest.Begin = b.rest.End
	if len(page) == bundlesPerTx {
		b.rest.Begin = kv.After(page[len(page)-1].Key)
	}
}
