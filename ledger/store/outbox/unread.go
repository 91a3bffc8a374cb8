package outbox

import (
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unread reports, for each cursor, whether ReadBlocks would return blocks, a new position or an error. It checks all
// cursors in one round of reads, so that callers can skip idle partitions cheaply.
func (s *Outbox) Unread(tx kv.Tx, cursors []event.Position) ([]bool, error) {
	r := tx.Snapshot()
	trimPointReads, pointerReads := make([]kv.Value, len(cursors)), make([]kv.Rows, len(cursors))
	for i, at := range cursors {
		rng := s.keys.PointersFrom(at)
		if at.Index == schema.WholeBlock {
			rng.Begin = kv.After(rng.Begin)
		}
		trimPointReads[i], pointerReads[i] = r.Get(s.keys.Trimmed(at.Partition)), r.Range(rng, kv.RangeOptions{Limit: 1})
	}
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
		trimPoint, err := s.keys.AwaitPosition(trimPointReads[i], at.Partition)
		// A corrupt trim point counts as unread, so that ReadBlocks reports it.
		unread[i] = err != nil || len(rows) > 0 || at.Incarnation != incarnation || kv.Stamp(at.Stamp).Version() > version || EndOfBlock(at).Before(trimPoint)
	}
	return unread, nil
}
