package charges

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// encode returns a checksum and a tuple: the two times, and each column's name and lines.
func (t *totals) encode() []byte {
	row := make(schema.Key, crc32.Size).Uint(uint64(t.from)).Uint(uint64(t.until))
	for _, name := range slices.Sorted(maps.Keys(t.columns)) {
		row = appendLines(row.Str(name), t.columns[name])
	}

	binary.BigEndian.PutUint32(row, crc32.ChecksumIEEE(row[crc32.Size:]))
	return row
}

// appendLines appends 0 for a column that is not totalled, and otherwise one more than the number of lines, and the lines.
func appendLines(row schema.Key, lines []Line) schema.Key {
	if lines == nil {
		return row.Uint(0)
	}

	row = row.Uint(uint64(len(lines)) + 1)
	for _, l := range lines {
		row = row.Str(l.Value).Uint(uint64(l.Count)).Uint(uint64(l.Spent)).Uint(uint64(len(l.Earlier)))
		for _, seq := range l.Earlier {
			row = row.Uint(seq)
		}
	}
	return row
}

// decode treats a missing or damaged row as one in which nothing is totalled.
func decode(row []byte) *totals {
	intact := len(row) > crc32.Size && binary.BigEndian.Uint32(row) == crc32.ChecksumIEEE(row[crc32.Size:])
	if !intact {
		return noTotals()
	}

	r := &schema.KeyReader{B: row[crc32.Size:]}
	t := &totals{from: int64(r.Uint()), until: int64(r.Uint()), columns: map[string][]Line{}}
	for len(r.B) > 0 && r.Err == nil {
		name := r.Str()
		t.columns[name] = readLines(r)
	}
	if r.Err != nil {
		return noTotals()
	}
	return t
}

func readLines(r *schema.KeyReader) []Line {
	n := r.Uint()
	if n == 0 {
		return nil
	}

	lines := []Line{}
	for ; n > 1 && r.Err == nil; n-- {
		l := Line{Value: r.Str(), Count: int64(r.Uint()), Spent: int64(r.Uint())}
		for earlier := r.Uint(); earlier > 0 && r.Err == nil; earlier-- {
			l.Earlier = append(l.Earlier, r.Uint())
		}
		lines = append(lines, l)
	}
	return lines
}
