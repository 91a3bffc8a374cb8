package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// noteAttributes records the attributes of the attempt that a decision opens, for the bucket's outbox pointer.
func (st *bucketState) noteAttributes(d *ledger.Decision) {
	if d.Entry.Type.Opens() && len(d.Attempt.Attributes) > 0 {
		st.attributes = append(st.attributes, schema.EntryAttributes{Seq: d.Entry.Seq, Attributes: d.Attempt.Attributes})
	}
}

// pointerTo encodes the outbox pointer to block i of a bucket's new blocks. The order index needs the attributes and
// start time of each attempt that the block opens, and the entries do not contain them. Where possible, the pointer
// supplies this information, which saves the index from reading the reservations.
func (b *batch) pointerTo(st *bucketState, blocks []sealedBlock, i int) []byte {
	first, attributes := blocks[i].first, attributesFrom(st.attributes, blocks[i].first)
	if i+1 < len(blocks) {
		attributes = attributes[:len(attributes)-len(attributesFrom(attributes, blocks[i+1].first))]
	}
	switch {
	case !st.Time.Equal(b.now): // use a basic pointer, because the index cannot take the block's time as the start time
	case len(attributes) == 0:
		return schema.EncodePlainPointer(st.ID, first)
	case b.format3:
		if v := schema.EncodeAttributePointer(st.ID, first, attributes); len(v) <= schema.MaxPointerBytes {
			return v
		}
	}
	return schema.EncodePointer(st.ID, first)
}

// attributesFrom returns the attributes that belong to entry seq and later entries.
func attributesFrom(attributes []schema.EntryAttributes, seq uint64) []schema.EntryAttributes {
	if i := slices.IndexFunc(attributes, func(en schema.EntryAttributes) bool { return en.Seq >= seq }); i >= 0 {
		return attributes[i:]
	}
	return nil
}
