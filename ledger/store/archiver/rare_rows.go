package archiver

import (
	"bytes"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// rareRows holds keys of one table that seldom exist, grouped by a prefix. Looking once for each group is cheaper than
// deleting every key.
type rareRows map[string][][]byte

func (rows rareRows) add(prefix, key []byte) {
	rows[string(prefix)] = append(rows[string(prefix)], key)
}

// delete deletes the keys of each group that has any row between its first and its last key.
func (rows rareRows) delete(tx kv.Tx, r kv.Reader) error {
	groups := slices.Collect(maps.Values(rows))
	probes := db.Ranges(r, groups, kv.RangeOptions{Limit: 1}, func(keys [][]byte) kv.Range {
		return kv.Range{Begin: slices.MinFunc(keys, bytes.Compare), End: kv.After(slices.MaxFunc(keys, bytes.Compare))}
	})

	var present [][]byte
	for i, probe := range probes {
		found, _, err := probe.Wait()
		if err != nil {
			return err
		}
		if len(found) > 0 {
			present = append(present, groups[i]...)
		}
	}

	for _, key := range present {
		tx.Clear(key)
	}
	return nil
}
