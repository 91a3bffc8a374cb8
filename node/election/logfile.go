package election

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/rs/zerolog"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// boltOptions sets a lock timeout. Without one, opening the Raft log would block for as long as another process has it
// open.
var boltOptions = &bbolt.Options{Timeout: 2 * time.Second}

// openLog opens the Raft log, and replaces one that is damaged. It holds only terms and the configured peers. A node that
// has forgotten its vote may help to elect two leaders, but the store's fence admits only one.
func openLog(path string, log zerolog.Logger) (*raftboltdb.BoltStore, error) {
	store, err := openWhole(path)
	_, isSystemError := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, fmt.Errorf("%w; is another process using it?", err)
	case err == nil, isSystemError:
		return store, err
	}

	log.Warn().Err(err).Str("file", path).Msg("the Raft log is damaged, and starts anew; it holds no part of the ledger")
	if err := os.Remove(path); err != nil {
		return nil, err
	}
	return openWhole(path)
}

// openWhole opens the log and reads all of it, so that no damage is left for Raft to find.
func openWhole(path string) (store *raftboltdb.BoltStore, err error) {
	// Bolt panics on a wrong page, and maps the file into memory, where a page beyond its end is a fault.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			store, err = nil, fmt.Errorf("read a page: %v", p)
		}
	}()

	if store, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltOptions}); err != nil {
		return nil, err
	}
	if err := readAll(store); err != nil {
		return nil, errors.Join(err, store.Close())
	}
	return store, nil
}

func readAll(store *raftboltdb.BoltStore) error {
	if _, err := raft.HasExistingState(store, store, raft.NewDiscardSnapshotStore()); err != nil {
		return err
	}

	last, err := store.LastIndex()
	for index := uint64(1); index <= last && err == nil; index++ {
		err = store.GetLog(index, new(raft.Log))
	}
	return err
}
