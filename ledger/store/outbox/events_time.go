package outbox

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// searchProbes is the number of blocks that one step of a search by time reads.
const searchProbes = 8

// EventsAt returns the cursor before the first event of a partition written at or after t, subject to clock skew
// between nodes. It finds the event by repeatedly narrowing a range of commit versions. Pointers never change, so each
// step of the search can use its own transaction.
func (s *Outbox) EventsAt(ctx context.Context, partition uint64, t time.Time) (event.Position, error) {
	var best event.Position
	for minIncarnation := uint64(0); ; {
		var inc uint64
		var ok bool
		err := s.db.Read(ctx, func(r kv.Reader) error {
			trimPointRead := r.Get(s.keys.Trimmed(partition))
			var err error
			if inc, ok, err = s.nextIncarnation(r, minIncarnation, partition); err != nil {
				return err
			}
			trimPoint, err := s.keys.AwaitPosition(trimPointRead, partition)
			if minIncarnation == 0 || best.Before(trimPoint) {
				best, best.Partition = trimPoint, partition
			}
			return err
		})
		if err != nil || !ok {
			return best, err
		}
		p, found, err := s.lastPointerBeforeTime(ctx, event.Position{Incarnation: inc, Partition: partition}, t)
		if err != nil || !found {
			return best, err
		}
		best, minIncarnation = p, inc+1
	}
}

// probe is the first readable outbox pointer at or after a commit version, with its block's time.
type probe struct {
	at    event.Position
	time  time.Time
	found bool
}

// lastPointerBeforeTime returns the last pointer whose block was written before t. It searches only the partition and
// incarnation of start.
func (s *Outbox) lastPointerBeforeTime(ctx context.Context, start event.Position, t time.Time) (best event.Position, found bool, err error) {
	last, ok, err := s.lastPointerBelowVersion(ctx, start, math.MaxUint64)
	if err != nil || !ok {
		return best, false, err
	}
	low, high := uint64(0), uint64(kv.Stamp(last.Stamp).Version())+1
	for low < high {
		versions := make([]uint64, min(searchProbes, high-low))
		for i := range versions {
			versions[i] = low + (high-low)/uint64(len(versions))*uint64(i)
		}
		probes, err := db.ReadEach(ctx, s.db, versions, len(versions), func(r kv.Reader, version uint64) (p probe, err error) {
			p.at, p.time, p.found, err = s.firstPointerFrom(r, start, version)
			return p, err
		})
		if err != nil {
			return best, false, err
		}
		for i, p := range probes {
			if !p.found || !p.time.Before(t) {
				high = versions[i]
				break
			}
			best, found, low = EndOfBlock(p.at), true, uint64(kv.Stamp(p.at.Stamp).Version())+1
		}
	}
	if !found {
		return best, false, nil
	}
	// Several pointers may share a commit version, and the search found only the first of them.
	if last, ok, err = s.lastPointerBelowVersion(ctx, start, low); ok {
		best = EndOfBlock(last)
	}
	return best, err == nil, err
}

// lastPointerBelowVersion is lastPointer in a transaction of its own.
func (s *Outbox) lastPointerBelowVersion(ctx context.Context, start event.Position, version uint64) (at event.Position, ok bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		at, ok, err = s.lastPointer(r, start, version)
		return err
	})
	return at, ok, err
}

// stampFrom returns the lowest stamp that has the given commit version.
func stampFrom(version uint64) (st [event.StampSize]byte) {
	for i := range 8 {
		st[i] = byte(version >> (56 - 8*i))
	}
	return st
}

// firstPointerFrom returns the first pointer at or after version, and its block's time. It skips pointers whose block is
// missing or corrupt.
func (s *Outbox) firstPointerFrom(r kv.Reader, start event.Position, version uint64) (p event.Position, at time.Time, ok bool, err error) {
	start.Stamp = stampFrom(version)
	for {
		pointers, err := s.readPointers(nil, r, start, 1)
		if err != nil || len(pointers) == 0 {
			return p, at, false, err
		}

		at, err = s.blockTime(r, &pointers[0])
		if !schema.IsCorrupt(err) {
			return pointers[0].at, at, err == nil, err
		}
		start = EndOfBlock(pointers[0].at)
	}
}

// blockTime returns the time of the block that p refers to.
func (s *Outbox) blockTime(r kv.Reader, p *pointer) (time.Time, error) {
	if p.hasMilestones() {
		return p.milestoneTime()
	}
	raw, ok, err := r.Get(s.keys.Block(p.bucket, p.first)).Wait()
	if err != nil {
		return time.Time{}, err
	}
	if !ok {
		return time.Time{}, schema.Corrupt(fmt.Sprintf("block %d of %s", p.first, p.bucket), fmt.Errorf("pointer %s refers to it, but it is missing", p.at))
	}
	at, err := schema.DecodeBlockTime(raw)
	if err != nil {
		return time.Time{}, schema.Corrupt("block", err)
	}
	return at, nil
}
