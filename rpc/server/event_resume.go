package server

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// completeCursors returns a cursor for every partition. Those without one start at the commit of the oldest given
// cursor, so a subscriber that has kept only the ID of its last event gets everything that was committed since.
func (s *eventService) completeCursors(ctx context.Context, given []event.Position) ([]event.Position, error) {
	oldest := slices.MinFunc(given, func(a, b event.Position) int {
		return cmp.Or(cmp.Compare(a.Incarnation, b.Incarnation), bytes.Compare(a.Stamp[:], b.Stamp[:]))
	})

	all := make([]event.Position, schema.Partitions)
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)

	for p := range uint64(schema.Partitions) {
		if i := slices.IndexFunc(given, func(c event.Position) bool { return c.Partition == p }); i >= 0 {
			all[p] = given[i]
			continue
		}

		g.Go(func() (err error) {
			all[p], err = s.nearestRetained(ctx, beforeCommit(oldest, p))
			return err
		})
	}
	return all, g.Wait()
}

// nearestRetained moves a cursor into the range of its partition's retained events, so that a subscriber is refused
// only for a cursor that it has sent. The trimmed events may all be those of other tenants.
func (s *eventService) nearestRetained(ctx context.Context, at event.Position) (event.Position, error) {
	first, err := s.events.EventsAt(ctx, at.Partition, time.Unix(0, 0))
	if err != nil || at.Before(first) {
		return first, err
	}

	last, err := s.events.EndOfEvents(ctx, at.Partition)
	if err != nil || last.Before(at) {
		return last, err
	}
	return at, nil
}

// beforeCommit returns the cursor of a partition that precedes all events of the commit that wrote e.
func beforeCommit(e event.Position, partition uint64) event.Position {
	const commitBytes = event.StampSize - 2 // the other two order the records of one commit

	at := event.Position{Incarnation: e.Incarnation, Partition: partition}
	copy(at.Stamp[:], e.Stamp[:commitBytes])
	if at.Stamp == [event.StampSize]byte{} {
		return at
	}

	// A cursor excludes its own event, so subtract one from the commit's lowest stamp.
	for i := event.StampSize - 1; ; i-- {
		at.Stamp[i]--
		if at.Stamp[i] != 0xff {
			return outbox.EndOfBlock(at)
		}
	}
}
