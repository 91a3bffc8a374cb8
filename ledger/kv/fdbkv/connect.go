//go:build fdb

package fdbkv

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"github.com/apple/foundationdb/bindings/go/src/fdb"
)

// opened caches connections by cluster file. The client library expects a process to open each cluster only once per
// client thread.
var opened = struct {
	sync.Mutex
	dbs     map[string][]fdb.Database
	threads int // 0 until the network options have been set
}{dbs: map[string][]fdb.Database{}}

// connections returns the process's connections to a cluster, one for each client thread.
func connections(opt Options) ([]fdb.Database, error) {
	opened.Lock()
	defer opened.Unlock()

	if opened.threads == 0 && opt.Threads > 1 {
		remove, err := registerLinkedLibrary()
		if err != nil {
			return nil, fmt.Errorf("prepare %d client threads: %w", opt.Threads, err)
		}
		defer remove()
	}

	if opened.threads == 0 {
		if err := setNetworkOptions(opt.Threads); err != nil {
			return nil, fmt.Errorf("set network options: %w", err)
		}
		opened.threads = opt.Threads
	}
	dir, name := filepath.Split(opt.ClusterFile)
	for i := len(opened.dbs[opt.ClusterFile]); i < opened.threads; i++ {
		// The library assigns new connections to its threads round-robin. The binding caches one connection per path
		// string, so each path gets a different number of "./" segments.
		db, err := connect(dir+strings.Repeat("./", i)+name, opt.Datacenter)
		if err != nil {
			return nil, fmt.Errorf("open cluster file %s: %w", opt.ClusterFile, err)
		}
		opened.dbs[opt.ClusterFile] = append(opened.dbs[opt.ClusterFile], db)
	}
	return opened.dbs[opt.ClusterFile], nil
}

// setNetworkOptions configures the client library to use the given number of threads. It also makes the library check
// the cluster's protocol version, which it would otherwise skip if only one library is installed. A version mismatch
// then causes an error instead of a hang.
func setNetworkOptions(threads int) error {
	n := fdb.Options()
	if threads > 1 {
		if err := n.SetClientThreadsPerVersion(int64(threads)); err != nil {
			return err
		}
	}
	return errors.Join(n.SetDisableClientBypass(), n.SetFailIncompatibleClient())
}

func connect(clusterFile, datacenter string) (fdb.Database, error) {
	db, err := fdb.OpenDatabase(clusterFile)
	if err != nil {
		return db, err
	}
	if err := db.Options().SetMaxWatches(maxWatches); err != nil {
		return db, fmt.Errorf("set watch limit: %w", err)
	}
	if datacenter != "" {
		if err := db.Options().SetDatacenterId(datacenter); err != nil {
			return db, fmt.Errorf("set datacenter id: %w", err)
		}
	}
	return db, nil
}

// nextDB returns the next of the store's connections, in round-robin order.
func (s *Store) nextDB() fdb.Database { return s.dbs[s.turn.Add(1)%uint64(len(s.dbs))] }
