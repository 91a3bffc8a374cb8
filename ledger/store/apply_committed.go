package store

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// attemptWrites records the writes of a transaction attempt, so that a retry can detect whether the attempt committed.
//
// Blocks are immutable and their hash covers the writer, time and entries, so matching hashes at the same keys
// identify the attempt. An attempt without blocks committed if all its rows match. If another writer wrote identical
// rows, the results are equally valid.
type attemptWrites struct {
	// blocks lists every block of the attempt. Checking one is not enough, because another attempt could write an
	// identical block to the source bucket of a move.
	blocks []books.BlockRef
	// rows holds the reservation rows of an attempt that writes no block (tombstones, voids and recorded rejections).
	rows    []kv.KeyValue
	results []Applied
}

// findCommitted checks whether an earlier attempt whose outcome was unknown has committed. If so, it returns that
// attempt's results, so that callers get the original results instead of replays. Otherwise it returns nil.
func (s *Store) findCommitted(tx kv.Tx, earlier []attemptWrites) ([]Applied, error) {
	reads := make([][]kv.Value, len(earlier))
	for i := range earlier {
		reads[i] = earlier[i].readBack(tx)
	}

	// If two attempts match, the later one has the newer reads.
	for i, writes := range slices.Backward(earlier) {
		stored, err := s.isStored(&writes, reads[i])
		if err != nil {
			return nil, err
		}
		if stored {
			return writes.results, nil
		}
	}
	return nil, nil
}

// readBack issues the reads of the attempt's blocks, or of its rows if it has none.
func (w *attemptWrites) readBack(tx kv.Tx) (reads []kv.Value) {
	if len(w.blocks) > 0 {
		for _, block := range w.blocks {
			reads = append(reads, tx.Get(block.Key))
		}
		return reads
	}

	for _, row := range w.rows {
		reads = append(reads, tx.Get(row.Key))
	}
	return reads
}

// isStored waits for all reads of readBack, and reports whether they have found what the attempt wrote.
func (s *Store) isStored(w *attemptWrites, reads []kv.Value) (bool, error) {
	same := len(reads) > 0 // an attempt that wrote nothing has left no proof

	for i, read := range reads {
		value, exists, err := read.Wait()
		if err != nil {
			return false, err
		}
		same = same && exists && s.isWrite(w, i, value)
	}
	return same, nil
}

// isWrite reports whether value is what the attempt wrote to the key of read i.
func (s *Store) isWrite(w *attemptWrites, i int, value []byte) bool {
	if len(w.blocks) == 0 {
		return bytes.Equal(value, w.rows[i].Value)
	}

	block := &w.blocks[i]
	return schema.BlockHash(s.keys.Relative(block.Key), value) == block.Hash
}
