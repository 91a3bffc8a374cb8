package spool

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

// chunkBytes is about how much a search reads. Each chunk keeps one key in memory, about 30 MB in a full spool.
const chunkBytes = 16 << 10

// record is an order, or a block, which has no further rows.
type record = archive.Order

// table holds records in key order.
type table struct {
	space  *space
	chunks []chunk
	// pending holds the records that are in no chunk yet, and last is the key of the last one.
	pending, last []byte
}

// chunk is a run of records. Each has three fields: its key, its value, and the keys and values of its further rows.
type chunk struct {
	last []byte
	extent
}

func (t *table) add(r *record) {
	var more []byte
	for _, row := range r.More {
		more = appendFields(more, row.Key, row.Value)
	}

	t.pending = appendFields(t.pending, r.Key, r.Value, more)
	t.last = append(t.last[:0], r.Key...)
	if len(t.pending) >= chunkBytes {
		t.seal()
	}
}

// seal ends the pending chunk.
func (t *table) seal() {
	if len(t.pending) > 0 {
		t.chunks = append(t.chunks, chunk{t.last, t.space.write(t.pending)})
		t.pending, t.last = nil, nil
	}
}

// scan calls visit for the records whose keys start with prefix, until it returns false.
func (t *table) scan(ctx context.Context, prefix []byte, visit func(record) bool) error {
	first, _ := slices.BinarySearchFunc(t.chunks, prefix, func(c chunk, key []byte) int { return bytes.Compare(c.last, key) })

	for _, c := range t.chunks[first:] {
		data, err := t.space.read(ctx, c.extent)
		if err != nil {
			return err
		}

		for len(data) > 0 {
			key, value, more := cutField(&data), cutField(&data), cutField(&data)
			if bytes.Compare(key, prefix) < 0 {
				continue
			}

			r := record{Row: archive.Row{Key: key, Value: value}}
			for len(more) > 0 {
				r.More = append(r.More, archive.Row{Key: cutField(&more), Value: cutField(&more)})
			}
			if !bytes.HasPrefix(key, prefix) || !visit(r) {
				return nil
			}
		}
	}
	return nil
}

func appendFields(data []byte, fields ...[]byte) []byte {
	for _, field := range fields {
		data = binary.AppendUvarint(data, uint64(len(field)))
		data = append(data, field...)
	}
	return data
}

// cutField removes the first field from data, and returns it.
func cutField(data *[]byte) []byte {
	size, width := binary.Uvarint(*data)
	rest := (*data)[width:]
	*data = rest[size:]
	return rest[:size:size]
}
