package embedded

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// group is a set of transactions that commit with one batch and one sync.
type group struct {
	version  kv.Version
	requests []*request // all requests, in arrival order
	winners  []*request // requests that passed the conflict check, in commit order
	batch    *pebble.Batch
	view     *readVersion // the state after this group, before the next; nil if nothing was applied
	bytes    int
	// change is taken before the batch is applied, because Pebble empties a large batch. It is zero without writes.
	change change
}

// committer is the state of the goroutine that orders commits. It owns version assignment and the conflict history.
// The package comment explains why it may apply a group before the previous one is synced.
type committer struct {
	s          *Store
	recent     recentWrites
	flusher    flusher
	next       kv.Version // version of the next group
	last       kv.Version // version of the last group that wrote data
	reserved   kv.Version // versions up to this one are reserved on disk
	conflicted time.Time  // when a transaction last failed its conflict check
}

// commitLoop runs until the queue is closed and empty.
func (c *committer) commitLoop(out chan<- *group) {
	defer close(out)
	for first := range c.s.queue {
		g := &group{requests: c.takeGroup(first), version: c.next}
		c.recent.forget(c.s.versions.oldest())
		if err := c.s.rejectIfFailed(); err != nil {
			g.reject(err)
		} else if err := c.apply(g); err != nil {
			c.s.fail(err)
			g.unknown(c.s.Failure())
			if g.view != nil {
				g.view.close()
				g.view = nil
			}
		}
		c.s.stats.recent.Store(int64(len(c.recent.points)))
		out <- g
	}
}

// takeGroup returns the request first, followed by as many queued requests as the group limits allow. It never waits
// for more requests, because they accumulate anyway while the previous group is being synced.
func (c *committer) takeGroup(first *request) []*request {
	rs := []*request{first}
	size := first.writes.bytes
	for len(rs) < maxGroupTxs && size < maxGroupBytes {
		select {
		case r, ok := <-c.s.queue:
			if !ok {
				return rs
			}
			rs = append(rs, r)
			size += r.writes.bytes
		default:
			return rs
		}
	}
	return rs
}

// apply checks each transaction for conflicts and applies the winners in one Pebble batch. It converts Pebble panics
// to errors.
func (c *committer) apply(g *group) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("engine panicked: %v", p)
			c.s.abandon(err)
		}
	}()
	if err := c.flusher.poll(c.next - 1); err != nil {
		return err
	}
	g.batch = c.s.db.NewBatch()
	for _, r := range g.requests {
		if r.err = c.check(r); r.err != nil {
			r.writes.release()
			r.writes = nil
			continue
		}
		if err := c.put(g, r); err != nil {
			return err
		}
		c.recent.record(r.writes)
	}
	if len(g.winners) == 0 {
		return nil
	}
	c.next++
	if g.version > c.reserved {
		c.reserved = g.version + versionBlock
		if err := g.batch.Set(reservedKey, binary.BigEndian.AppendUint64(nil, uint64(c.reserved)), nil); err != nil {
			return err
		}
	}
	invariant.Check(g.version > c.last && g.version <= c.reserved,
		"group version %d must be above %d and at most the reserved version %d", g.version, c.last, c.reserved)
	if !g.batch.Empty() {
		if err := linkGroup(g.batch, c.last, g.version); err != nil {
			return err
		}
		g.change = change{c.last, g.version, g.batch.Repr()}
		c.last = g.version
	}
	g.bytes = g.batch.Len()
	c.flusher.count(g.batch)
	for _, r := range g.winners {
		c.flusher.addKeys(r.writes)
		c.s.cache.invalidate(r.writes)
	}
	c.announce(g)
	c.s.faults.beforeApply()
	if !g.batch.Empty() {
		if err := c.s.db.ApplyNoSyncWait(g.batch, pebble.Sync); err != nil {
			return err
		}
		if err := c.s.Failure(); err != nil {
			return err
		}
	}
	g.view.setSnapshot(c.s.db.NewSnapshot())
	return nil
}

// check returns an error if r is too old or conflicts.
func (c *committer) check(r *request) error {
	if r.version == nil {
		return nil
	}
	if age := c.s.clock().Sub(r.readAt); age > kv.MaxTxAge || r.version.version < c.recent.floor {
		return tooOld("commit", age)
	}
	if r.reads != nil && c.recent.conflicts(r.reads, r.version.version) {
		c.conflicted = c.s.clock()
		return &kv.Error{Code: kv.CodeConflict, Op: "commit"}
	}
	return nil
}

// put adds r's writes to the group's batch and assigns its stamp.
func (c *committer) put(g *group, r *request) error {
	w := r.writes
	invariant.Check(!w.idle, "a write set is committed after its release")
	w.version = g.version
	binary.BigEndian.PutUint64(r.stamp[:8], uint64(g.version))
	binary.BigEndian.PutUint16(r.stamp[8:10], uint16(len(g.winners)))
	g.winners = append(g.winners, r)
	for i := range w.ops {
		o := &w.ops[i]
		var err error
		switch o.kind {
		case opSet:
			err = g.batch.Set(o.key, o.value, nil)
		case opClear:
			err = g.batch.Delete(o.key, nil)
		case opClearRange:
			err = g.batch.DeleteRange(o.key, o.value, nil)
		case opAdd:
			err = c.putAdd(g, w, i)
		case opStampedValue:
			copy(o.value[o.offset:], r.stamp[:limits.StampLen])
			if own := w.find(o.hash, o.key); own != nil {
				own.value = o.value
			}
			err = g.batch.Set(o.key, o.value, nil)
		case opStampedKey:
			k := w.keys.copy(o.key)
			copy(k[o.offset:], r.stamp[:limits.StampLen])
			w.resolved = append(w.resolved, resolvedKey{point{c.s.hash(k), k}, i, o.value})
			err = g.batch.Set(k, o.value, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// putAdd resolves an Add against all applied groups and the earlier members of this group.
func (c *committer) putAdd(g *group, w *writeSet, i int) error {
	o := &w.ops[i]
	base, err := c.valueBefore(g, w, i)
	if err != nil {
		return err
	}
	sum := addLittleEndian(w.values.grow(len(o.value)), base, o.value)
	o.value = sum
	return g.batch.Set(o.key, sum, nil)
}

// valueBefore returns the value that the key of w.ops[i] has just before that operation is applied. The write set w
// must belong to the last winner of g.
func (c *committer) valueBefore(g *group, w *writeSet, i int) ([]byte, error) {
	o := &w.ops[i]
	for n := len(g.winners) - 1; n >= 0; n-- {
		m, limit := g.winners[n].writes, len(g.winners[n].writes.ops)
		if m == w {
			limit = i
		}
		if v, known := m.effectAt(o.hash, o.key, limit); known {
			return v, nil
		}
	}
	v, closer, err := c.s.db.Get(o.key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, c.s.checkCorruption(err)
	}
	base := w.values.copy(v)
	return base, closer.Close()
}

// syncLoop waits for each group's sync, publishes its version and completes its requests.
func (s *Store) syncLoop(in <-chan *group) {
	defer s.mark.close()
	var due <-chan time.Time // fires when the SYNCED file is due for an update
	for {
		select {
		case g, ok := <-in:
			if !ok {
				return
			}
			s.finish(g)
			s.stats.count(g)
			for _, r := range g.requests {
				s.complete(r)
			}
			if g.batch != nil && s.Failure() == nil {
				_ = g.batch.Close()
			}
			if due == nil && s.mark.behind() {
				due = time.After(markEvery)
			}
		case <-due:
			due = nil
			s.mark.write()
		}
	}
}

// finish waits for a group's sync and publishes the group. On failure, it marks the outcome as unknown.
func (s *Store) finish(g *group) {
	if g.view == nil {
		return
	}
	s.faults.beforeSync()
	wrote := g.change.writes != nil
	var err error
	if wrote {
		err = g.batch.SyncWait()
	}
	if err != nil {
		s.fail(err)
	}
	// After any failure, synced data may not be readable again, so nothing more is acknowledged.
	if err := s.Failure(); err != nil {
		g.unknown(err)
		if !s.isAbandoned() {
			g.view.close()
		}
		return
	}
	if wrote {
		s.mark.synced = g.version
		s.lastCommit.Store(uint64(g.version))
	}
	if visit := s.follower.Load(); wrote && visit != nil {
		(*visit)(g.change.previous, g.version, g.change.writes)
	}
	s.watches.publishAndFire(g, func() {
		s.versions.publish(g.view, s.clock())
	})
}

// reject fails every request of a group that was not applied.
func (g *group) reject(err error) {
	for _, r := range g.requests {
		r.err = err
	}
}

// unknown reports an unknown outcome for every request that may have been applied.
func (g *group) unknown(err error) {
	for _, r := range g.requests {
		var ke *kv.Error
		if errors.As(r.err, &ke) && ke.CommitOutcome() == kv.NotCommitted {
			continue
		}
		r.stamp, r.err = kv.Stamp{}, &kv.Error{Code: kv.CodeIO, Op: "commit", Cause: err}
	}
}
