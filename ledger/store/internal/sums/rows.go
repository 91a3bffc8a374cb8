package sums

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Nearly every batch has a millisecond of its own, so a transaction stores a group's milliseconds together, as a run. Its
// key has the first millisecond. Its value has the figures of that one, and then the time and figures of each other.
// Runs never change, may overlap, and stay within one span of the next level.

const (
	runLevel = 0
	// maxRun is the number of milliseconds in a full run, which takes up to 56 KiB.
	maxRun    = 256
	timeBytes = 8
)

// runSpan returns the earliest start of a run that can contain a millisecond.
func runSpan(at int64) int64 { return floor(at, spans[runLevel+1]) }

// putRows adds changes to the stored figures.
func (s *Store) putRows(tx kv.Tx, changes map[rowID]*figures) {
	runs := map[rowID][]rowID{}
	for id, f := range changes {
		switch {
		case *f == figures{}:
		case id.level == runLevel:
			span := id
			span.start = runSpan(id.start)
			runs[span] = append(runs[span], id)
		case id.level == pairLevel:
			tx.Add(s.rowKey(&id), schema.Plus(f[emptied]))
		default:
			tx.Add(s.rowKey(&id), f.encode(id.width()))
		}
	}

	for _, ids := range runs {
		slices.SortFunc(ids, func(a, b rowID) int { return cmp.Compare(a.start, b.start) })
		for run := range slices.Chunk(ids, maxRun) {
			s.putRun(tx, run, changes)
		}
	}
}

func (s *Store) putRun(tx kv.Tx, run []rowID, changes map[rowID]*figures) {
	var value []byte
	for i, id := range run {
		if i > 0 {
			value = binary.LittleEndian.AppendUint64(value, uint64(id.start))
		}
		value = append(value, changes[id].encode(id.width())...)
	}

	first := run[0]
	first.since = newSerial()
	tx.Set(s.rowKey(&first), value)
}

// decodeRows calls visit with the figures of each row, and of each millisecond of a run.
func (s *Store) decodeRows(rows []kv.KeyValue, visit func(rowID, figures)) error {
	for _, row := range rows {
		if err := s.decodeRow(row, visit); err != nil {
			return schema.Corrupt("row of the report sums", err)
		}
	}
	return nil
}

func (s *Store) decodeRow(row kv.KeyValue, visit func(rowID, figures)) error {
	k := schema.KeyReader{B: row.Key[len(s.key(subRows)):]}
	id := rowID{tenant: k.Str(), level: int(k.Uint()), start: int64(k.Uint()), since: int64(k.Uint())}
	id.group = group{class: class(k.Uint()), funder: k.Str(), key: k.Str(), currency: k.Str(), payer: k.Str()}

	switch {
	case k.End() != nil, id.level < 0, id.level > pairLevel:
		return schema.ErrKey
	case id.level == runLevel:
		id.since = 0 // it was the serial number
		return decodeRun(id, row.Value, visit)
	case id.level == pairLevel:
		visit(id, figures{emptied: schema.DecodeCount(row.Value)})
		return nil
	}

	f, err := decodeFigures(row.Value, id.width())
	if err == nil {
		visit(id, f)
	}
	return err
}

func decodeRun(id rowID, value []byte, visit func(rowID, figures)) error {
	size := 8 * id.width()
	if len(value)%(size+timeBytes) != size {
		return errLength
	}

	for {
		f, _ := decodeFigures(value[:size], id.width())
		visit(id, f)
		if len(value) == size {
			return nil
		}

		id.start = int64(binary.LittleEndian.Uint64(value[size:]))
		value = value[size+timeBytes:]
	}
}
