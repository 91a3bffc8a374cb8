package simulation

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const standbyFeature = "standbys"

// continuousBackup is a snapshot of an empty store, and every write since.
type continuousBackup struct {
	disk     vfs.FS
	snapshot string

	mu     sync.Mutex
	writes [][]byte
}

func backUp(engine *embedded.Store, disk vfs.FS) *continuousBackup {
	b := &continuousBackup{disk: disk}
	engine.Follow(func(_, _ kv.Version, writes []byte) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.writes = append(b.writes, slices.Clone(writes))
	})

	var err error
	if b.snapshot, _, err = engine.Snapshot(context.Background(), "", nil); err != nil {
		panic(err)
	}
	b.writes = nil
	return b
}

func (b *continuousBackup) restore(ctx context.Context) (*embedded.Store, error) {
	b.mu.Lock()
	writes := b.writes
	b.mu.Unlock()

	source := func(_ kv.Version, apply func([]byte) error) (err error) {
		for i := 0; i < len(writes) && err == nil; i++ {
			err = apply(writes[i])
		}
		return err
	}

	opt := embedded.Options{Dir: "restored", FS: b.disk, CacheBytes: 1 << 20, MemTableBytes: 4 << 20}
	snapshot, err := folder.OpenSnapshot(b.disk, b.snapshot)
	if err == nil {
		err = snapshot.Restore(ctx, opt.Dir, nil, func() error { return embedded.Replay(opt, source) })
	}
	if err != nil {
		return nil, err
	}
	return embedded.Open(opt)
}

// standBy makes the store wait under its running nodes, as after a failover that has lost nothing.
func standBy(a *agent) {
	a.pause(2*time.Second, arrivalPeriod/2)
	a.counts[standbyFeature]++
	st := a.openBeside(a.site.engine)

	a.tell("", "the store of %s waits", a.site.name)
	a.wait(func() { _, _, _ = st.Cluster.NextIncarnation(context.Background()) }) // its outcome may be unknown
	a.pause(3*time.Second, 8*time.Second)

	a.goLive()
}

func (a *agent) goLive() {
	a.tell("", "the store of %s goes live", a.site.name)
	must(a, func(c *api, ctx context.Context, _ *cofferv1.GoLiveRequest) (*cofferv1.GoLiveResponse, error) {
		return c.GoLive(ctx)
	}, &cofferv1.GoLiveRequest{})
}

// endBackup returns a store that lacks all later writes.
func (a *agent) endBackup() (restored *embedded.Store) {
	a.onStore(func(ctx context.Context) (err error) {
		restored, err = a.site.backup.restore(ctx)
		return err
	})
	a.tell("", "the backup ends")
	return restored
}

// loseStore replaces the store with a backup after an outage, and waits until the scanners have caught up.
func (a *agent) loseStore(restored *embedded.Store, outage time.Duration) {
	a.tell("", "the store is lost")
	a.wait(a.site.close)
	a.site.engine = restored
	a.skip(outage)

	st := a.openBeside(restored)
	a.onStore(func(ctx context.Context) error {
		_, _, err := st.Cluster.NextIncarnation(ctx)
		return err
	})
	if a.has("restored cluster", 0) {
		a.restartWithHelpers("helper-0", "helper-1")
	} else {
		a.site.boot()
	}
	a.sleep(6 * scanInterval)
}
