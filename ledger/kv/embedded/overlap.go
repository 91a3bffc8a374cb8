package embedded

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// overlapPause is how long after a conflict the engine lets no overlapping transaction begin. While they overlap,
// their rows always have an unpublished write, so the retry of an ordinary transaction on those rows could never
// succeed.
const overlapPause = time.Second

// announce makes a group readable for overlapping transactions (see [kv.WithOverlap]) before it is applied, and tells
// those among its members that their successors may begin.
func (c *committer) announce(g *group) {
	g.view = &readVersion{version: g.version, snap: c.s.db, applied: make(chan struct{})}
	for _, r := range g.winners {
		g.view.applying = append(g.view.applying, r.writes)
	}
	c.s.versions.announce(g.view)
	for _, r := range g.winners {
		if r.ordered != nil && c.s.clock().Sub(c.conflicted) >= overlapPause {
			close(r.ordered)
		}
	}
}

// awaitOrdered calls the request's overlap function once the committer has announced the request. It returns without
// calling it if the wait for the commit is over first.
func (s *Store) awaitOrdered(ctx context.Context, r *request) {
	select {
	case <-r.ordered:
		r.overlap()
	case <-r.done:
	case <-ctx.Done():
	case <-s.failed:
	}
}

// appliedValue returns the value that the group being applied sets key to. If the group changes key in any other way,
// appliedValue waits until the group is applied. If found is false, the version's snap has the value. The caller must
// hold a read lock on the version.
func (t *tx) appliedValue(hash uint64, key []byte) (value []byte, found bool, err error) {
	for _, w := range slices.Backward(t.version.applying) {
		o := w.find(hash, key)
		switch {
		case w.unreadable(key), o != nil && o.state != stateSet, o == nil && w.clears.contains(key):
			return nil, false, t.awaitApplied("get")
		case o != nil:
			return t.values.copy(o.value), true, nil
		}
	}
	return nil, false, nil
}

// awaitApplied waits until the transaction's version has a snapshot of its own. The caller must hold a read lock on the
// version, which is released during the wait.
func (t *tx) awaitApplied(op string) error {
	v := t.version
	if v.applying == nil {
		return nil
	}
	v.mu.RUnlock()
	select {
	case <-v.applied:
	case <-t.ctx.Done():
	case <-t.store.failed:
	}
	v.mu.RLock()
	switch {
	case v.snap == nil:
		return t.snapshotClosed(op)
	case v.applying == nil:
		return nil
	case t.ctx.Err() != nil:
		return kv.ContextError(t.ctx, op)
	}
	return t.store.rejectIfFailed()
}

// awaitDurable ends a transaction without writes, once the version that it read is durable. Groups are acknowledged in
// order, so an empty commit waits for exactly that.
func (t *tx) awaitDurable(ctx context.Context) error {
	if t.overlap == nil || t.version == nil || t.version.version <= t.store.versions.latest() {
		return nil
	}
	_, err := t.store.run(ctx, &request{writes: new(writeSet), done: make(chan struct{})})
	return err
}
