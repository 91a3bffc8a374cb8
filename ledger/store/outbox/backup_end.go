package outbox

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// trimmedAge stands for the age of a backup whose events have all been trimmed. It is their default retention.
const trimmedAge = 7 * 24 * time.Hour

// BackupEnd returns the time of the last event that a store in standby has from before its restore. Every expiry of a
// hold or grant is an event, so those that the backup contains are no later.
func (s *Outbox) BackupEnd(r kv.Reader) (time.Time, error) {
	raw, err := db.RequireRow(r.Get(s.keys.Meta(schema.MetaLive)), "live incarnation")
	if err != nil {
		return time.Time{}, err
	}
	live, err := schema.MetaNumber(schema.MetaLive, raw)
	if err != nil {
		return time.Time{}, err
	}

	ends := make([]time.Time, schema.Partitions)
	err = db.Interleave(r, len(ends), func(r kv.Reader, partition int) error {
		start := event.Position{Incarnation: live, Partition: uint64(partition)}
		last, found, err := s.lastPointer(r, start, math.MaxUint64)
		if found {
			_, ends[partition], _, err = s.firstPointerFrom(r, start, uint64(kv.Stamp(last.Stamp).Version()))
		}
		return err
	})
	return cmp.Or(slices.MaxFunc(ends, time.Time.Compare), s.Now().Add(-trimmedAge)), err
}
