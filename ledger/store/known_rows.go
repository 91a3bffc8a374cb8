package store

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// knownRows holds the results of reads beyond the end of their transaction. It never changes, and so is safe for
// concurrent use.
type knownRows struct {
	values map[string]kv.Value
	ranges map[rangeRead]kv.Rows
}

type knownValue []byte

func (v knownValue) Wait() ([]byte, bool, error) { return v, true, nil }

type knownRange struct {
	rows []kv.KeyValue
	more bool
}

func (r knownRange) Wait() ([]kv.KeyValue, bool, error) { return r.rows, r.more, nil }

// keep waits for all reads so far, and returns a copy of their results. It leaves out the rows that were known before.
func (s *sharedReads) keep() (*knownRows, error) {
	known := &knownRows{values: make(map[string]kv.Value, len(s.values)), ranges: make(map[rangeRead]kv.Rows, len(s.ranges))}

	for key, read := range s.values {
		value, exists, err := read.Wait()
		if err != nil {
			return nil, err
		}

		known.values[key] = absent{}
		if exists {
			known.values[key] = knownValue(bytes.Clone(value))
		}
	}

	for id, read := range s.ranges {
		rows, more, err := read.Wait()
		if err != nil {
			return nil, err
		}

		copies := make([]kv.KeyValue, len(rows))
		for i, row := range rows {
			copies[i] = kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)}
			known.values[string(row.Key)] = knownValue(copies[i].Value)
		}
		known.ranges[id] = knownRange{copies, more}
	}
	return known, nil
}
