package embedded

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// change is one batch of the write-ahead log. It leads from the state at one version to the state at the next.
type change struct {
	previous, version kv.Version
	writes            []byte
}

// Follow passes every write of the store to visit, in order, after its sync and before its acknowledgment. The first call
// has the writes of Open, whose previous version is the last of the store's previous run.
//
// Call Follow once, before any commit. Commits wait for visit, which must not block or retain writes.
func (s *Store) Follow(visit func(previous, version kv.Version, writes []byte)) {
	visit(s.opening.previous, s.opening.version, s.opening.writes)
	s.follower.Store(&visit)
}

// Replay brings the snapshot in opt.Dir forward, and makes the result durable. It changes the snapshot, so use it only on
// the copy of [folder.Snapshot.Restore]. source gets the snapshot's version, and applies the writes that
// [Store.Follow] has reported since, in order and without a gap.
func Replay(opt Options, source func(version kv.Version, apply func(writes []byte) error) error) (err error) {
	s := newStore(opt)
	if s.folder, err = folder.Open(s.opt.FS, opt.Dir, true); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.folder.Close()) }()

	return s.callEngine(func() (err error) {
		defer s.guard(&err)
		if s.db, err = s.openPebble(s.folder.Data(), false); err != nil {
			return err
		}

		err = s.replay(source)
		close(s.closeStarted)
		return errors.Join(err, s.db.Close())
	})
}

func (s *Store) replay(source func(kv.Version, func([]byte) error) error) error {
	versions, err := lastGroupVersions(s.db)
	if err != nil {
		return err
	}
	if len(versions) != 1 {
		return fmt.Errorf("%w: the snapshot records %d versions, want 1", kv.ErrDamaged, len(versions))
	}

	err = source(versions[0], func(writes []byte) error {
		b := s.db.NewBatch()
		if err := b.SetRepr(slices.Clone(writes)); err != nil { // the batch takes over the buffer
			return err
		}
		batchrepr.SetSeqNum(b.Repr(), 0) // Pebble assigns a new one, and panics if a large batch has one already
		return errors.Join(b.Commit(pebble.NoSync), b.Close())
	})
	if err != nil {
		return err
	}
	return s.db.Flush()
}
