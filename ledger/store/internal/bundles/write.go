package bundles

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxPointers is the size of a full bundle. A reader must expect one pointer from each, and reads the others in vain.
const maxPointers = 4 * schema.Partitions

// Put writes the pointers of a transaction, whose blocks have the given time. They must not have attributes, since those
// are removed later.
func Put(keys *schema.Keys, tx kv.Tx, incarnation uint64, at time.Time, pointers []schema.BundledPointer) {
	for chunk := range slices.Chunk(pointers, maxPointers) {
		last := withUserVersion(event.Position{Incarnation: incarnation}, chunk[len(chunk)-1].UserVersion)
		key := keys.Bundle(last)
		tx.SetStampedKey(key, len(key)-event.StampSize, schema.EncodeBundle(&schema.Bundle{Time: at, Pointers: chunk}))
	}
}

func withUserVersion(p event.Position, userVersion uint16) event.Position {
	binary.BigEndian.PutUint16(p.Stamp[event.StampSize-2:], userVersion)
	return p
}

// Trim deletes the bundles that all partitions have trimmed. Trim points only advance, so snapshot reads suffice: what a
// concurrent trim leaves goes with the next.
func Trim(keys *schema.Keys, tx kv.Tx) error {
	r := tx.Snapshot()
	oldest, _, err := r.Range(keys.Bundles().All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(oldest) == 0 {
		return err
	}

	var trimPoints [schema.Partitions]kv.Value
	for p := range trimPoints {
		trimPoints[p] = r.Get(keys.Trimmed(uint64(p)))
	}
	var ends [schema.Partitions][]byte
	for p, row := range trimPoints {
		at, err := keys.AwaitPosition(row, uint64(p))
		if err != nil {
			return err
		}
		ends[p] = kv.After(keys.Bundle(at))
	}

	trimmed := kv.Range{Begin: oldest[0].Key, End: slices.MinFunc(ends[:], bytes.Compare)}
	if bytes.Compare(trimmed.Begin, trimmed.End) < 0 {
		tx.ClearRange(trimmed)
	}
	return nil
}
