package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// noteAttributes records the attributes of the attempt that a decision opens, for the bucket's outbox pointer.
func (st *bucketState) noteAttributes(d *ledger.Decision) {
	if d.Entry.Type.Opens() && len(d.Attempt.Attributes) > 0 {
		st.attributes = append(st.attributes, schema.EntryAttributes{Seq: d.Entry.Seq, Attributes: d.Attempt.Attributes})
	}
}

// pointerTo encodes the outbox pointer to block i of a bucket's new blocks.
func (b *batch) pointerTo(st *bucketState, blocks []sealedBlock, i int) []byte {
	if len(st.attributes) == 0 && st.Time.Equal(b.now) {
		return schema.EncodePlainPointer(st.ID, blocks[i].first)
	}
	return schema.EncodePointer(st.ID, blocks[i].first)
}
