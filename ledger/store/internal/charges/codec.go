package charges

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// These marks precede the columns of a row whose lines have tokens, costs or recounts. No attribute has such a name.
const (
	tokensMark   = "+"
	costsMark    = "$"
	recountsMark = "#"
)

// usageFields says what the lines of a row have of their usage.
type usageFields struct{ tokens, costs, recounts bool }

func (t *totals) usageFields() (has usageFields) {
	for _, lines := range t.columns {
		for _, l := range lines {
			has.tokens = has.tokens || l.Tokens != ledger.Tokens{}
			has.costs = has.costs || l.Tokens.CostMicros != 0
			has.recounts = has.recounts || l.Recount != 0
		}
	}
	return has
}

// encode returns a checksum and a tuple: the two times, and each column's name and lines.
func (t *totals) encode() []byte {
	row := make(schema.Key, crc32.Size).Uint(uint64(t.from)).Uint(uint64(t.until))
	has := t.usageFields()
	if has.tokens {
		row = row.Str(tokensMark)
	}
	if has.costs {
		row = row.Str(costsMark)
	}
	if has.recounts {
		row = row.Str(recountsMark)
	}

	for _, name := range slices.Sorted(maps.Keys(t.columns)) {
		row = appendLines(row.Str(name), t.columns[name], has)
	}

	binary.BigEndian.PutUint32(row, crc32.ChecksumIEEE(row[crc32.Size:]))
	return row
}

// appendLines appends 0 for a column that is not totalled, and otherwise one more than the number of lines, and the lines.
func appendLines(row schema.Key, lines []Line, has usageFields) schema.Key {
	if lines == nil {
		return row.Uint(0)
	}

	row = row.Uint(uint64(len(lines)) + 1)
	for _, l := range lines {
		row = row.Str(l.Value).Uint(uint64(l.Count)).Uint(uint64(l.Spent)).Uint(uint64(len(l.Earlier)))
		for _, seq := range l.Earlier {
			row = row.Uint(seq)
		}
		if n := l.Tokens; has.tokens {
			row = row.Uint(uint64(n.Input)).Uint(uint64(n.Output)).Uint(uint64(n.CacheRead)).Uint(uint64(n.CacheWrite))
		}
		if has.costs {
			row = row.Uint(uint64(l.Tokens.CostMicros))
		}
		if has.recounts {
			row = row.Uint(uint64(l.Recount))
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
	var has usageFields
	for len(r.B) > 0 && r.Err == nil {
		switch name := r.Str(); name {
		case tokensMark:
			has.tokens = true
		case costsMark:
			has.costs = true
		case recountsMark:
			has.recounts = true
		default:
			t.columns[name] = readLines(r, has)
		}
	}
	if r.Err != nil {
		return noTotals()
	}
	return t
}

func readLines(r *schema.KeyReader, has usageFields) []Line {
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
		if has.tokens {
			l.Tokens = ledger.Tokens{Input: int64(r.Uint()), Output: int64(r.Uint()), CacheRead: int64(r.Uint()), CacheWrite: int64(r.Uint())}
		}
		if has.costs {
			l.Tokens.CostMicros = int64(r.Uint())
		}
		if has.recounts {
			l.Recount = int64(r.Uint())
		}
		lines = append(lines, l)
	}
	return lines
}
