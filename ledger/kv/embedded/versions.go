package embedded

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// readVersion is a published state of the store, held as a snapshot that all
// transactions reading at this version share.
type readVersion struct {
	version kv.Version

	// mu is read-locked to use the snapshot and write-locked to close it.
	mu   sync.RWMutex
	snap pebble.Reader // nil once closed
	// applying holds the version's writes while the committer applies them; applied is closed afterwards. Until then,
	// snap is the live database, which is valid only for keys that those writes do not change.
	applying []*writeSet
	applied  chan struct{}

	// Guarded by versions.mu.
	refs       int
	superseded time.Time // zero while current
}

// close closes the snapshot if it is open. Later reads of this version fail.
func (v *readVersion) close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.snap != nil && v.applying == nil {
		_ = v.snap.Close()
	}
	v.snap = nil
}

// setSnapshot gives the version its snapshot, once its writes are applied.
func (v *readVersion) setSnapshot(snap *pebble.Snapshot) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.snap, v.applying = snap, nil
	close(v.applied)
}

// versions lists the readable published versions in order. The last is current.
type versions struct {
	mu   sync.Mutex
	live []*readVersion
	// newest is the version of the last group that passed its conflict check. It may not be published yet.
	newest *readVersion
	// frozen is set when Pebble is abandoned. Snapshots are then left open, because closing one takes Pebble's main
	// mutex and may start a compaction.
	frozen atomic.Bool
}

// acquire returns the current version with a reference taken, or nil when the
// store is closed. If unpublished is set, it returns the newest version instead.
func (vs *versions) acquire(unpublished bool) *readVersion {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if len(vs.live) == 0 {
		return nil
	}
	v := vs.live[len(vs.live)-1]
	if unpublished && vs.newest != nil {
		v = vs.newest
	}
	v.refs++
	return v
}

// announce makes v the newest version.
func (vs *versions) announce(v *readVersion) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.newest = v
}

// release drops a reference and closes the version if it is unused and superseded.
func (vs *versions) release(v *readVersion) {
	vs.mu.Lock()
	v.refs--
	invariant.Check(v.refs >= 0, "version %d is released more often than acquired", v.version)
	unused := v.refs == 0 && !v.superseded.IsZero()
	vs.trim()
	vs.mu.Unlock()
	if unused && !vs.frozen.Load() {
		v.close()
	}
}

// publish makes v the current version. It closes versions superseded more than MaxTxAge ago even if they are still
// referenced, because their transactions are too old anyway.
func (vs *versions) publish(v *readVersion, now time.Time) {
	var done []*readVersion
	vs.mu.Lock()
	if n := len(vs.live); n > 0 {
		prev := vs.live[n-1]
		invariant.Check(v.version > prev.version, "version %d is published after %d", v.version, prev.version)
		prev.superseded = now
		if prev.refs == 0 {
			done = append(done, prev)
		}
	}
	vs.live = append(vs.live, v)
	for len(vs.live) > 1 && now.Sub(vs.live[0].superseded) > kv.MaxTxAge {
		done = append(done, vs.live[0])
		vs.live = vs.live[1:]
	}
	vs.trim()
	vs.mu.Unlock()
	if vs.frozen.Load() {
		return
	}
	for _, v := range done {
		v.close()
	}
}

// trim removes unused versions from the front of the list.
func (vs *versions) trim() {
	invariant.Locked(&vs.mu, "versions.trim")
	n := 0
	for n < len(vs.live)-1 && vs.live[n].refs == 0 {
		n++
	}
	if n > 0 {
		clear(vs.live[:n])
		vs.live = vs.live[n:]
	}
}

// oldest returns the oldest version that a transaction may hold.
func (vs *versions) oldest() kv.Version {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if len(vs.live) == 0 {
		return 0
	}
	return vs.live[0].version
}

// latest returns the current version.
func (vs *versions) latest() kv.Version {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if len(vs.live) == 0 {
		return 0
	}
	return vs.live[len(vs.live)-1].version
}

// count returns the number of retained versions.
func (vs *versions) count() int {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return len(vs.live)
}

// closeAll closes every version and makes acquire return nil.
func (vs *versions) closeAll() {
	vs.mu.Lock()
	live := vs.live
	vs.live = nil
	vs.mu.Unlock()
	for _, v := range live {
		v.close()
	}
}
