package schema

import (
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Encoding versions of an outbox pointer, after version 1.
const (
	// pointerPlain has the fields of version 1 and marks the block as plain; see EncodePlainPointer.
	pointerPlain = 2
	// pointerAttributes appends the attributes of the block's new attempts. It requires format 3.
	pointerAttributes = 3
	// pointerMilestones refers to no block, and appends milestones instead. It requires format 4.
	pointerMilestones = 4
)

// MaxPointerBytes is the size limit of an outbox pointer with attributes. The limit keeps a range read of many pointers
// small.
const MaxPointerBytes = 16 << 10

// EntryAttributes holds the attributes of a new attempt. Seq is the sequence number of the ledger entry that opens the
// attempt.
type EntryAttributes struct {
	Seq        uint64
	Attributes []ledger.Attribute
}

// EncodePointer encodes an outbox pointer. The pointer refers to a block by its bucket and first sequence number. Each
// entry of that block is an event.
func EncodePointer(b ledger.BucketID, first uint64) []byte {
	return appendPointer(nil, CodecVersion, b, first)
}

// EncodePlainPointer is like EncodePointer for a plain block, in which every new attempt was created at the block's
// time and has no attributes. The order index can index such attempts from their entries alone.
func EncodePlainPointer(b ledger.BucketID, first uint64) []byte {
	return appendPointer(nil, pointerPlain, b, first)
}

// EncodeAttributePointer is like EncodePlainPointer for a block whose new attempts have the given attributes, in entry
// order. It requires format 3, and the caller must not store a result above MaxPointerBytes.
//
// Attributes may be personal data, so they are kept out of the block, which is permanent. The pointer is trimmed
// before the block's orders can be archived.
func EncodeAttributePointer(b ledger.BucketID, first uint64, entries []EntryAttributes) []byte {
	encodedAttrs := make(enc, 0, 32*len(entries))
	seq := first
	var names [ledger.MaxAttributes]string // names[i] is the previous name of attribute i; a repeated name is omitted
	for _, en := range entries {
		encodedAttrs.uvarint(en.Seq - seq)
		encodedAttrs.uvarint(uint64(len(en.Attributes)))
		for i, a := range en.Attributes {
			encodedAttrs.strOrRepeat(a.Name, names[i])
			encodedAttrs.str(a.Value)
			names[i] = a.Name
		}
		seq = en.Seq
	}
	e := appendPointer(make(enc, 0, 96+len(encodedAttrs)), pointerAttributes, b, first)
	e.raw(encodedAttrs)
	return e
}

func appendPointer(e enc, version uint64, b ledger.BucketID, first uint64) enc {
	e.uvarint(version)
	e.str(b.Budget.Tenant)
	e.bucketID(b)
	e.uvarint(first)
	return e
}

// IsPlainPointer reports whether v was written by EncodePlainPointer.
func IsPlainPointer(v []byte) bool {
	_, version := newVersionedDec(v, pointerPlain)
	return version == pointerPlain
}

// HasAttributes reports whether v was written by EncodeAttributePointer.
func HasAttributes(v []byte) bool {
	_, version := newVersionedDec(v, pointerAttributes)
	return version == pointerAttributes
}

// DecodePointer returns the block that an outbox pointer refers to. It skips any attributes. For a row of
// milestones, first is 0 and the bucket has only its tenant.
func DecodePointer(v []byte) (b ledger.BucketID, first uint64, err error) {
	b, first, _, err = splitPointer(v)
	return b, first, err
}

// splitPointer decodes a pointer, except for its list of attributes.
func splitPointer(v []byte) (b ledger.BucketID, first uint64, encodedAttrs []byte, err error) {
	d, version := newVersionedDec(v, pointerMilestones)
	tenant := d.str()
	if version == pointerMilestones {
		return milestoneBucket(tenant), 0, nil, d.err
	}
	b = d.bucketID(tenant)
	first = d.uvarint()
	if version == pointerAttributes {
		encodedAttrs = d.take(d.uvarint())
	}
	return b, first, encodedAttrs, d.end()
}

// DecodePointerAttributes returns the attributes that were passed to EncodeAttributePointer. It returns nil for other
// pointers.
func DecodePointerAttributes(v []byte) ([]EntryAttributes, error) {
	_, seq, encodedAttrs, err := splitPointer(v)
	if err != nil {
		return nil, err
	}
	var entries []EntryAttributes
	var backing []ledger.Attribute
	var names [ledger.MaxAttributes]string
	d := dec{b: encodedAttrs}
	for len(d.b) > 0 {
		seq += d.uvarint()
		start := len(backing)
		for i := range d.bounded(ledger.MaxAttributes) {
			names[i] = d.strOrRepeat(names[i])
			backing = append(backing, ledger.Attribute{Name: names[i], Value: d.str()})
		}
		entries = append(entries, EntryAttributes{Seq: seq, Attributes: slices.Clip(backing[start:])})
	}
	if d.err != nil {
		return nil, d.err
	}
	return entries, nil
}

// Bundle holds outbox pointers of one transaction, in commit order.
type Bundle struct {
	Time     time.Time
	Pointers []BundledPointer
}

// BundledPointer is an encoded outbox pointer, with the parts of its key that the bundle's key lacks.
type BundledPointer struct {
	Partition   uint64
	UserVersion uint16
	Value       []byte
}

// EncodeBundle encodes a bundle.
func EncodeBundle(b *Bundle) []byte {
	e := make(enc, 0, 16+48*len(b.Pointers))
	e.uvarint(CodecVersion)
	e.time(b.Time)
	e.uvarint(uint64(len(b.Pointers)))
	for _, p := range b.Pointers {
		e.uvarint(p.Partition)
		e.uvarint(uint64(p.UserVersion))
		e.raw(p.Value)
	}
	return e
}

// DecodeBundle decodes a bundle with only the pointers of one partition. They alias v.
func DecodeBundle(partition uint64, v []byte) (Bundle, error) {
	d := newDec(v)
	b := Bundle{Time: d.time()}
	for range d.bounded(uint64(len(v))) {
		p := BundledPointer{Partition: d.bounded(Partitions - 1), UserVersion: uint16(d.bounded(math.MaxUint16))}
		p.Value = d.take(d.uvarint())
		if p.Partition == partition {
			b.Pointers = append(b.Pointers, p)
		}
	}
	return b, d.end()
}
