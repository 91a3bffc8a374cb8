package fdbkv

import (
	"errors"
	"time"
)

// Options configures Open.
type Options struct {
	// ClusterFile is the path of the cluster file.
	ClusterFile string
	// Datacenter is this process's datacenter ID, as configured in the cluster. If set, reads stay local in a
	// multi-region cluster. It takes effect only the first time that a process opens the cluster.
	Datacenter string
	// Timeout is the client library's timeout per transaction. The default is 4 s.
	Timeout time.Duration
	// SizeLimit is the maximum transaction size in bytes. The default is kv.MaxTxBytes.
	SizeLimit int64
	// MaxInFlight is the maximum number of open transactions. The default is 128.
	MaxInFlight int
	// WatchPoll is the interval at which watched keys are polled, in case a watch is lost. The default is 10 s.
	WatchPoll time.Duration
	// Threads is the number of the client library's network threads, up to MaxThreads. The default is 1. With more than
	// one thread, the library writes one copy of itself per thread to the temporary directory. Threads takes effect
	// only in the first call to Open in a process.
	Threads int
}

// MaxThreads is the maximum of Options.Threads.
const MaxThreads = 32

// Errors returned by Open, for use with errors.Is.
var (
	// ErrNotBuilt means that the binary was built without FoundationDB support.
	ErrNotBuilt = errors.New("this build has no FoundationDB engine; build coffer with -tags fdb on a machine " +
		"that has the FoundationDB client library libfdb_c and its headers, version 7.3 or later, or use an embedded store")
	// ErrClusterFile means that the cluster file is missing or malformed.
	ErrClusterFile = errors.New("bad cluster file")
	// ErrAPIVersion means that the client library does not support API version 730.
	ErrAPIVersion = errors.New("the FoundationDB client library does not support API version 730; install version 7.3 or later")
	// ErrProtocol means that no installed client library supports the cluster's version.
	ErrProtocol = errors.New("the FoundationDB client library and the cluster have different protocol versions")
	// ErrUnreachable means that a quorum of coordinators cannot be reached.
	ErrUnreachable = errors.New("the FoundationDB coordinators do not respond")
	// ErrTLS means that the coordinators require TLS and accept connections, but no handshake succeeds.
	ErrTLS = errors.New("no TLS handshake with FoundationDB succeeded")
	// ErrUnavailable means that the coordinators respond but the database does not.
	ErrUnavailable = errors.New("the FoundationDB database is unavailable")
	// ErrLocked means that the database is locked, for example during a restore.
	ErrLocked = errors.New("the FoundationDB database is locked")
)

// Stats holds counters since the store was opened, and current gauges.
type Stats struct {
	Commits   uint64 // acknowledged write transactions
	Conflicts uint64
	TooOld    uint64 // transactions that outlived their read version
	Unknown   uint64 // commits with an unknown outcome
	Throttled uint64 // errors that ask the client to back off
	// InFlight is the number of open transactions.
	InFlight int
	Watches  int
}
