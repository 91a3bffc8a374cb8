package schema

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// The store formats that a node serves. Release 0.N.0 has format N.
const (
	// OldestFormat is the lowest format that this binary serves, that of the last release. An older store is migrated to it.
	OldestFormat = 10
	// Format11 is the format of release 0.11.0.
	Format11 = 11
	// MaxFormat is the highest format that this binary reads.
	MaxFormat = Format11
)

// labelledFormat is the first format that the metadata states by its own number. Formats 1 and 2 are both stored as 1, and
// format 1 is a subset of format 2.
const labelledFormat = 3

// FormatSealed replaces the format in the incarnation row of a store that no node of any release may use.
const FormatSealed = 255

// ErrSealed means that a store has FormatSealed.
var ErrSealed = errors.New("the store is sealed: its ledger was moved to another store, or a copy is unfinished")

// ErrUnmigrated means that a store has rows of an older release that must be migrated before this one serves it.
var ErrUnmigrated = errors.New("the store must be migrated")

// MigrationOfBooks names the step of the migration after which the books of old wallets agree with reports.
const MigrationOfBooks = "books"

// MigrationCursor returns the key of the row that holds the next key of a migration's step, without the store's prefix.
// The row is absent before the step starts, and empty once it is done.
func (s *Keys) MigrationCursor(step string) Key { return s.Meta(metaMigration).Str(step) }

// EncodeFormat encodes the format row.
func EncodeFormat(format uint64) []byte {
	if format < labelledFormat {
		format = 1
	}
	return binary.BigEndian.AppendUint64(nil, format)
}

// DecodeFormat decodes the format row. It returns ErrFormat for a format above MaxFormat.
func DecodeFormat(v []byte) (uint64, error) {
	stored, err := MetaNumber(MetaFormat, v)
	if err != nil {
		return 0, err
	}
	return max(stored, labelledFormat-1), checkFormat(stored)
}

func checkFormat(format uint64) error {
	if format < 1 || format > MaxFormat {
		return fmt.Errorf("%w: it has format %d, this version reads %d; use the version of coffer that wrote it, or a newer one", ErrFormat, format, MaxFormat)
	}
	return nil
}

// EncodeIncarnation encodes the incarnation row. From format 3 on, a ninth byte repeats the store's format. Every batch
// of commands reads this row, so nodes learn the format without an extra read. A running node that is too old for the
// format fails to decode the row, and so cannot write any more batches.
func EncodeIncarnation(incarnation, format uint64) []byte {
	v := binary.BigEndian.AppendUint64(nil, incarnation)
	if format >= labelledFormat {
		v = append(v, byte(format))
	}
	return v
}

// DecodeIncarnation decodes the incarnation row. It returns ErrFormat for a format above MaxFormat.
func DecodeIncarnation(v []byte) (incarnation, format uint64, err error) {
	switch len(v) {
	case 8:
		return binary.BigEndian.Uint64(v), labelledFormat - 1, nil
	case 9:
		if v[8] == FormatSealed {
			return 0, FormatSealed, ErrSealed
		}
		return binary.BigEndian.Uint64(v), uint64(v[8]), checkFormat(uint64(v[8]))
	}
	return 0, 0, fmt.Errorf("%w: meta row %q has %d bytes", ErrFormat, MetaIncarnation, len(v))
}

// NodeFormat advertises the store formats that a node supports. It is separate from the heartbeat because release
// 0.2.0 rejects a heartbeat with extra bytes.
type NodeFormat struct {
	Node string
	// Run is the node's Member.Run when it wrote this row. If the two differ, the row is stale: the node has since
	// restarted with an older release that does not write the row.
	Run uint64
	// Reads is the highest format that the node's binary reads.
	Reads uint64
	// Allows is the highest format that the node's configuration permits upgrading to.
	Allows uint64
}

// EncodeNodeFormat encodes a node's advertisement.
func EncodeNodeFormat(f NodeFormat) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(f.Run)
	e.uvarint(f.Reads)
	e.uvarint(f.Allows)
	return e
}

// DecodeNodeFormat decodes a node's advertisement.
func DecodeNodeFormat(node string, v []byte) (NodeFormat, error) {
	d := newDec(v)
	f := NodeFormat{Node: node, Run: d.uvarint(), Reads: d.uvarint(), Allows: d.uvarint()}
	return f, d.end()
}
