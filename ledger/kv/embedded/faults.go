package embedded

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// FaultKind is a kind of injected commit fault.
type FaultKind int

const (
	FaultNone FaultKind = iota
	// FaultConflict returns a conflict and writes nothing.
	FaultConflict
	// FaultUnknownLanded commits and returns an unknown outcome (1021).
	FaultUnknownLanded
	// FaultUnknownLost returns an unknown outcome (1021) and writes nothing.
	FaultUnknownLost
	// FaultTimeoutLate returns a timeout (1031) immediately and submits the commit when Release is closed. The commit
	// can still conflict or be too old at that point.
	FaultTimeoutLate
)

// Fault describes the fault to inject into one commit.
type Fault struct {
	Kind FaultKind
	// Latency delays the start of the commit.
	Latency time.Duration
	// Release, when closed, submits a FaultTimeoutLate commit.
	Release <-chan struct{}
	// Landed, if not nil, is called with the result of the delayed commit.
	Landed func(kv.Stamp, error)
}

// Faults injects faults into a store for tests. Set the hooks before opening the store; they are called concurrently.
// A nil *Faults injects nothing.
type Faults struct {
	// OnCommit returns the fault for each write commit.
	OnCommit func() Fault
	// OnRead can fail a read. op is the name of the operation.
	OnRead func(op string) error
	// BeforeApply is called after a group has passed its conflict check and before it is applied.
	BeforeApply func()
	// BeforeSync is called after a group is applied and before waiting for its sync.
	BeforeSync func()

	diskBroken atomic.Bool
	mu         sync.Mutex
	hold       chan struct{}
}

// BreakDisk makes every write and sync of the disk fail from now on.
func (f *Faults) BreakDisk() { f.diskBroken.Store(true) }

// HoldSync blocks disk syncs until release is called, so commits are neither durable nor acknowledged in the
// meantime.
func (f *Faults) HoldSync() (release func()) {
	ch := make(chan struct{})
	f.mu.Lock()
	f.hold = ch
	f.mu.Unlock()
	return sync.OnceFunc(func() {
		f.mu.Lock()
		if f.hold == ch {
			f.hold = nil
		}
		f.mu.Unlock()
		close(ch)
	})
}

func (f *Faults) wrap(fs vfs.FS) vfs.FS {
	if f == nil {
		return fs
	}
	return faultyFS{errorfs.Wrap(fs, errorfs.InjectorFunc(f.disk))}
}

// faultyFS creates a new file whenever Pebble wants to recycle an old one, as it does with WAL files. This is needed
// because errorfs does not inject faults into recycled files.
type faultyFS struct{ vfs.FS }

func (fs faultyFS) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := fs.Remove(oldname); err != nil {
		return nil, err
	}
	return fs.Create(newname, c)
}

// disk is called before every file system operation.
func (f *Faults) disk(op errorfs.Op) error {
	switch op.Kind {
	case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
		f.mu.Lock()
		hold := f.hold
		f.mu.Unlock()
		if hold != nil {
			<-hold
		}
	}
	if f.diskBroken.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
		return syscall.EIO
	}
	return nil
}

func (f *Faults) read(op string) error {
	if f == nil || f.OnRead == nil {
		return nil
	}
	return f.OnRead(op)
}

func (f *Faults) beforeApply() {
	if f != nil && f.BeforeApply != nil {
		f.BeforeApply()
	}
}

func (f *Faults) beforeSync() {
	if f != nil && f.BeforeSync != nil {
		f.BeforeSync()
	}
}

// commit runs r with the fault that OnCommit returns.
func (f *Faults) commit(ctx context.Context, s *Store, r *request) (kv.Stamp, error) {
	if f == nil || f.OnCommit == nil {
		return s.run(ctx, r)
	}
	fault := f.OnCommit()
	if fault.Latency > 0 && !pause.For(ctx, fault.Latency) {
		s.drop(r)
		return kv.Stamp{}, kv.ContextError(ctx, "commit")
	}
	unknown := &kv.Error{Code: kv.CodeCommitUnknown, Op: "commit", Detail: "injected"}
	switch fault.Kind {
	case FaultConflict:
		s.drop(r)
		return kv.Stamp{}, &kv.Error{Code: kv.CodeConflict, Op: "commit", Detail: "injected"}
	case FaultUnknownLost:
		s.drop(r)
		return kv.Stamp{}, unknown
	case FaultUnknownLanded:
		if _, err := s.run(ctx, r); err != nil {
			return kv.Stamp{}, err
		}
		return kv.Stamp{}, unknown
	case FaultTimeoutLate:
		s.commitLate(r, fault)
		return kv.Stamp{}, &kv.Error{Code: kv.CodeTimedOut, Op: "commit", Detail: "injected"}
	}
	return s.run(ctx, r)
}

// commitLate commits r when the fault is released, unless the store closes first.
func (s *Store) commitLate(r *request, fault Fault) {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		s.drop(r)
		return
	}
	s.delayedCommits.Add(1)
	go func() {
		defer s.delayedCommits.Done()
		var stamp kv.Stamp
		var err error
		select {
		case <-fault.Release:
			stamp, err = s.run(context.Background(), r)
		case <-s.closeStarted:
			s.drop(r)
			err = &kv.Error{Code: kv.CodeClosed, Op: "commit"}
		}
		if fault.Landed != nil {
			fault.Landed(stamp, err)
		}
	}()
}

// FaultRates holds fault probabilities per thousand commits.
type FaultRates struct {
	Conflict, UnknownLanded, UnknownLost, Late int
	// LateBy and Latency are the upper bounds of the random delays.
	LateBy, Latency time.Duration
}

// RandomFaults returns a Faults.OnCommit hook that injects faults at the given rates. The same seed yields the same
// sequence.
func RandomFaults(seed uint64, rates FaultRates) func() Fault {
	var mu sync.Mutex
	rng := rand.New(rand.NewPCG(seed, 0))
	upTo := func(d time.Duration) time.Duration { return time.Duration(rng.Int64N(int64(d) + 1)) }
	return func() Fault {
		mu.Lock()
		defer mu.Unlock()
		f := Fault{Latency: upTo(rates.Latency)}
		n := rng.IntN(1000)
		late := upTo(rates.LateBy)
		for _, c := range []struct {
			rate int
			kind FaultKind
		}{
			{rates.Conflict, FaultConflict},
			{rates.UnknownLanded, FaultUnknownLanded},
			{rates.UnknownLost, FaultUnknownLost},
			{rates.Late, FaultTimeoutLate},
		} {
			if n -= c.rate; n < 0 {
				f.Kind = c.kind
				break
			}
		}
		if f.Kind == FaultTimeoutLate {
			release := make(chan struct{})
			time.AfterFunc(late, func() { close(release) })
			f.Release = release
		}
		return f
	}
}
