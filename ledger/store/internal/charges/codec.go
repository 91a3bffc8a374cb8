package charges

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// tokensMark precedes the columns of a row whose lines have tokens. No attribute has such a name.
const tokensMark = "+"

func (t *totals) hasTokens() bool {
	for _, lines := range t.columns {
		if slices.ContainsFunc(lines, func(l Line) bool { return l.Tokens != ledger.Tokens{} }) {
			return true
		}
	}
	return false
}

// encode returns a checksum and a tuple: the two times, and each column's name and lines.
func (t *totals) encode() []byte {
	row := make(schema.Key, crc32.Size).Uint(uint64(t.from)).Uint(uint64(t.until))
	withTokens := t.hasTokens()
	if withTokens {
		row = row.Str(tokensMark)
	}

	for _, name := range slices.Sorted(maps.Keys(t.columns)) {
		row = appendLines(row.Str(name), t.columns[name], withTokens)
	}

	binary.BigEndian.PutUint32(row, crc32.ChecksumIEEE(row[crc32.Size:]))
	return row
}

// appendLines appends 0 for a column that is not totalled, and otherwise one more than the number of lines, and the lines.
func appendLines(row schema.Key, lines []Line, withTokens bool) schema.Key {
	if lines == nil {
		return row.Uint(0)
	}

	row = row.Uint(uint64(len(lines)) + 1)
	for _, l := range lines {
		row = row.Str(l.Value).Uint(uint64(l.Count)).Uint(uint64(l.Spent)).Uint(uint64(len(l.Earlier)))
		for _, seq := range l.Earlier {
			row = row.Uint(seq)
		}
		if n := l.Tokens; withTokens {
			row = row.Uint(uint64(n.Input)).Uint(uint64(n.Output)).Uint(uint64(n.CacheRead)).Uint(uint64(n.CacheWrite))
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
	for withTokens := false; len(r.B) > 0 && r.Err == nil; {
		if name := r.Str(); name == tokensMark {
			withTokens = true
		} else {
			t.columns[name] = readLines(r, withTokens)
		}
	}
	if r.Err != nil {
		return noTotals()
	}
	return t
}

func readLines(r *schema.KeyReader, withTokens bool) []Line {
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
		if withTokens {
			l.Tokens = ledger.Tokens{Input: int64(r.Uint()), Output: int64(r.Uint()), CacheRead: int64(r.Uint()), CacheWrite: int64(r.Uint())}
		}
		lines = append(lines, l)
	}
	return lines
}
