package outbox

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unread reports, for each cursor, whether ReadBlocks would return blocks, a new position or an error. It checks all
// cursors in one round of reads, so that callers can skip idle partitions cheaply.
func (s *Outbox) Unread(tx kv.Tx, cursors []event.Position) ([]bool, error) {
	r := s.shareTrimPoints(tx.Snapshot())
	trimPointReads, pointerReads := make([]kv.Value, len(cursors)), make([]kv.Rows, len(cursors))
	for i, at := range cursors {
		trimPointReads[i] = r.Get(s.keys.Trimmed(at.Partition))
		pointerReads[i] = r.Range(bundles.Unread(s.keys, at), kv.RangeOptions{Limit: 1})
	}
	lastBundle := r.Range(s.keys.Bundles().All(), lastRow)

	incarnation, err := s.db.Incarnation(r)
	if err != nil {
		return nil, err
	}
	version, err := tx.ReadVersion()
	if err != nil {
		return nil, err
	}

	unread := make([]bool, len(cursors))
	for i, at := range cursors {
		rows, _, err := pointerReads[i].Wait()
		if err != nil {
			return nil, err
		}
		bundled, bundleErr := s.awaitUnread(lastBundle, at)
		trimPoint, trimErr := s.keys.AwaitPosition(trimPointReads[i], at.Partition)

		// Damage and a bad cursor count as unread, so that ReadBlocks reports them.
		damaged := bundleErr != nil || trimErr != nil
		badCursor := kv.Stamp(at.Stamp).Version() > version || EndOfBlock(at).Before(trimPoint)

		hasPointers := len(rows) > 0 || len(bundled) > 0
		restored := at.Incarnation != incarnation
		unread[i] = hasPointers || restored || damaged || badCursor
	}
	return unread, nil
}

// Lagging returns a follower's position in each of the given partitions that is [Outbox.Unread]. cursorKey names its
// cursors. If one is absent, Lagging returns the start of that partition, and sets missing. If one is damaged, it returns
// the others with that error.
func (s *Outbox) Lagging(tx kv.Tx, cursorKey func(partition uint64) schema.Key, partitions []uint64) (lagging []event.Position, missing bool, err error) {
	r := sharePartitionRows(tx.Snapshot(), cursorKey)

	var cursors []event.Position
	var damage error
	for _, p := range partitions {
		at, err := s.keys.AwaitPosition(r.Get(cursorKey(p)), p)
		switch {
		case schema.IsCorrupt(err):
			damage = err
		case err != nil:
			return nil, false, err
		case at.IsZero():
			cursors, missing = append(cursors, StartOfEvents(p)), true
		default:
			cursors = append(cursors, at)
		}
	}

	unread, err := s.Unread(tx, cursors)
	for i := range unread {
		if unread[i] {
			lagging = append(lagging, cursors[i])
		}
	}
	return lagging, missing, cmp.Or(err, damage)
}
