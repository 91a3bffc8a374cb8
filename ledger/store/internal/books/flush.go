package books

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// BlockRef is the key and hash of a block.
type BlockRef struct {
	Key  []byte
	Hash [32]byte
}

// sealedBlock is an encoded and hashed block.
type sealedBlock struct {
	BlockRef
	value []byte
	first uint64
}

// HasEntries reports whether the transaction has appended an entry.
func (b *Books) HasEntries() bool { return len(b.modified) > 0 }

const (
	// wideBatch is the number of partitions above which a batch bundles its pointers.
	wideBatch = schema.Partitions / 4
	// fewAttempts is the number of reservations whose reads cost as much as writing a pointer, reading it and writing it again.
	fewAttempts = 6
)

// Flush writes the changes, for a store with the given incarnation. It returns the new blocks.
func (b *Books) Flush(incarnation uint64) (written []BlockRef) {
	for _, row := range b.budgets {
		row.Flush(b.tx, schema.EncodeBudget)
		if row.Dirty {
			b.keys.Catalog(b.tx, row.stored, row.Value)
		}
	}
	b.flushDue()
	b.flushLots()
	commitTime := b.commitTimestamp()
	partitions := map[uint64]bool{}
	pointers := make([]schema.BundledPointer, 0, len(b.modified))
	for _, k := range b.modified {
		k.Value.Time = commitTime
		blocks := b.seal(k)
		if commitTime.Before(k.last) {
			b.tx.Set(b.keys.Rewind(k.Value.ID, blocks[0].first), nil)
		}
		b.tx.Set(k.Key, schema.EncodeBucket(&k.Value))
		b.keys.WakeForArchive(b.tx, b.budgetRow(k.Value.ID.Budget).Value, k.last, commitTime)
		partition := schema.PartitionOf(k.Value.ID)
		for i, block := range blocks {
			b.tx.Set(block.Key, block.value)
			pointers = append(pointers, schema.BundledPointer{
				Partition: partition, UserVersion: uint16(len(written)), Value: b.pointerTo(k, blocks, i),
			})
			written = append(written, block.BlockRef)
		}
		partitions[partition] = true
	}

	// The wallets of a busy batch reach most partitions. One row then holds their pointers.
	if len(partitions) > wideBatch {
		b.bundlePointers(incarnation, commitTime, pointers)
		return written
	}

	for _, p := range pointers {
		b.putPointer(incarnation, p)
	}
	return written
}

func (b *Books) putPointer(incarnation uint64, p schema.BundledPointer) {
	key, offset := b.keys.Outbox(incarnation, p.Partition, p.UserVersion)
	b.tx.SetStampedKey(key, offset, p.Value)
}

func (b *Books) bundlePointers(incarnation uint64, at time.Time, pointers []schema.BundledPointer) {
	bundled := make([]schema.BundledPointer, 0, len(pointers))
	for _, p := range pointers {
		if schema.HasAttributes(p.Value) {
			b.putPointer(incarnation, p)
		} else {
			bundled = append(bundled, p)
		}
	}
	bundles.Put(b.keys, b.tx, incarnation, at, bundled)
}

// seal encodes the bucket's new blocks and extends its hash chain.
func (b *Books) seal(k *Bucket) []sealedBlock {
	if k.writer.Count > 0 {
		k.full = append(k.full, k.writer)
	}
	blocks := make([]sealedBlock, len(k.full))
	for i := range k.full {
		w := &k.full[i]
		if i == len(k.full)-1 { // no cutoff falls between the blocks of a transaction
			w.AddWalletTotals(k.Value.WalletTotals())
			w.AddFlows(k.flows())
			w.AddEnded(k.ended)
		} else {
			w.AddWalletTotals(ledger.WalletTotals{PriceCurrency: k.Value.Books().Currency})
		}
		key, first := b.keys.Block(k.Value.ID, w.First), w.First
		value := w.Seal(k.Value.Hash, k.Value.Time, b.writer)
		k.Value.Hash = schema.BlockHash(b.keys.Relative(key), value)
		blocks[i] = sealedBlock{BlockRef{key, k.Value.Hash}, value, first}
	}
	return blocks
}

// pointerTo encodes the outbox pointer to block i of a bucket's new blocks. The order index needs the attributes and
// start time of each attempt that the block opens, and the entries do not contain them. Where possible, the pointer
// supplies this information, which saves the index from reading the reservations.
func (b *Books) pointerTo(k *Bucket, blocks []sealedBlock, i int) []byte {
	id, first, attributes := k.Value.ID, blocks[i].first, attributesFrom(k.attributes, blocks[i].first)
	if i+1 < len(blocks) {
		attributes = attributes[:len(attributes)-len(attributesFrom(attributes, blocks[i+1].first))]
	}

	// The index removes the attributes again, and such a pointer cannot join a bundle. That costs more
	// than the reads of one attempt, or of a few attempts in a batch that is wide enough for a bundle.
	loneAttempt := len(attributes) == 1
	fewInWideBatch := len(attributes) <= fewAttempts && len(b.modified) > wideBatch

	switch {
	case !k.Value.Time.Equal(b.now): // use a basic pointer, because the index cannot take the block's time as the start time
	case len(attributes) == 0:
		return schema.EncodePlainPointer(id, first)
	case loneAttempt, fewInWideBatch:
	default:
		if v := schema.EncodeAttributePointer(id, first, attributes); len(v) <= schema.MaxPointerBytes {
			return v
		}
	}
	return schema.EncodePointer(id, first)
}

// attributesFrom returns the attributes that belong to entry seq and later entries.
func attributesFrom(attributes []schema.EntryAttributes, seq uint64) []schema.EntryAttributes {
	if i := slices.IndexFunc(attributes, func(en schema.EntryAttributes) bool { return en.Seq >= seq }); i >= 0 {
		return attributes[i:]
	}
	return nil
}

// Events seals the new blocks and returns the non-internal events that the outbox would read from them. Flush must not
// be called afterwards.
func (b *Books) Events() (all []event.Event, err error) {
	for _, k := range b.modified {
		currency := b.budgets[k.Value.ID.Budget].Value.Currency
		for _, sealed := range b.seal(k) {
			block, err := b.keys.ReadBlock(sealed.Key, sealed.value)
			if err != nil {
				return nil, schema.Corrupt("block of a preview", err)
			}
			for i := range block.Entries {
				e := event.Event{Bucket: k.Value.ID, Currency: currency, Time: block.Time, Writer: block.Writer, Entry: block.Entries[i]}
				if !e.Internal() {
					all = append(all, e)
				}
			}
		}
	}
	return all, nil
}
