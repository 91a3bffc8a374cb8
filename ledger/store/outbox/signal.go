package outbox

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Heads holds values that change when the consumers of events have something to do. Only their equality has a meaning.
type Heads struct {
	// Sinks changes with the sinks and their parked events.
	Sinks uint64
	// Signal changes with new events in any partition, but not with each; see [db.DB.Signal].
	Signal uint64
	// Partitions has the head of each partition that was asked for.
	Partitions [schema.Partitions]Head
}

// A Head changes with each new event of a partition, and with a restore.
type Head struct {
	incarnation uint64
	// pointer and bundle are the keys of the last ones. They are not parsed, so that damage fails only its own readers.
	pointer, bundle string
}

// ReadHeads reads the heads of some partitions in one transaction. Without partitions, it reads only Heads.Sinks.
func (s *Outbox) ReadHeads(ctx context.Context, partitions []uint64) (heads Heads, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		sinksRead := r.Get(s.keys.SinkChanges())
		if len(partitions) > 0 {
			heads, err = s.readEventHeads(r, partitions)
		}

		sinks, _, sinksErr := sinksRead.Wait()
		heads.Sinks = uint64(schema.DecodeCount(sinks))
		return cmp.Or(err, sinksErr)
	})
	return heads, err
}

func (s *Outbox) readEventHeads(r kv.Reader, partitions []uint64) (heads Heads, err error) {
	signalRead, bundleRead := r.Get(s.keys.SignalToAll()), r.Range(s.keys.Bundles().All(), lastRow)
	incarnation, err := s.db.Incarnation(r)
	if err != nil {
		return heads, err
	}

	pointers, pointersErr := db.Gather(r, partitions, func(r kv.Reader, partition uint64) (string, error) {
		return awaitKey(r.Range(s.keys.PointersOf(incarnation, partition).All(), lastRow))
	})
	bundle, bundleErr := awaitKey(bundleRead)
	signal, _, signalErr := signalRead.Wait()

	heads.Signal = uint64(schema.DecodeCount(signal))
	for i, pointer := range pointers {
		heads.Partitions[partitions[i]] = Head{incarnation, pointer, bundle}
	}
	return heads, cmp.Or(pointersErr, bundleErr, signalErr)
}

// awaitKey returns the key of the first row of a read, or "" if there is none.
func awaitKey(read kv.Rows) (string, error) {
	rows, _, err := read.Wait()
	if err != nil || len(rows) == 0 {
		return "", err
	}
	return string(rows[0].Key), nil
}

// Watch waits for a change of the heads.
type Watch = kv.Watch

// WatchEvents watches Heads.Signal.
func (s *Outbox) WatchEvents(ctx context.Context) (Watch, error) {
	return s.db.KV.Watch(ctx, s.keys.SignalToAll())
}

// WatchSinks watches Heads.Sinks.
func (s *Outbox) WatchSinks(ctx context.Context) (Watch, error) {
	return s.db.KV.Watch(ctx, s.keys.SinkChanges())
}

// Quiet reports whether delivery is suspended because the store is a restored copy in standby; see [db.DB.InStandby].
// Heads.Sinks changes when standby ends.
func (s *Outbox) Quiet(ctx context.Context) (standby bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		standby, err = s.db.InStandby(r)
		return err
	})
	return standby, err
}
