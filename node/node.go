package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/faults"
	"github.com/coffer-ledger/coffer/node/internal/backup"
	"github.com/coffer-ledger/coffer/node/internal/memory"
)

// Deps holds the dependencies that the caller supplies.
type Deps struct {
	// OpenStore opens the engine; the node closes it. Required.
	OpenStore func(context.Context) (kv.Store, error)
	// OpenExistingStore, if set, is like OpenStore but creates nothing. It returns schema.ErrNoLedger instead.
	OpenExistingStore func(context.Context) (kv.Store, error)
	// StoreKind names the engine: "embedded", "postgres" or "fdb".
	StoreKind string
	// Prefix is the ledger's key prefix; empty selects the default.
	Prefix []byte

	// Version is the binary's version, for logs, metrics and the status API.
	Version string
	Log     zerolog.Logger
	// OnReady is called with the node's base URL once the node is serving.
	OnReady func(url string)

	// OpenArchive opens the location named by archive.files. It is required if that setting is set.
	OpenArchive func(ctx context.Context, location string) (archive.Files, error)
	// Backups is the location named by backup.files, a *blobstore.Snapshots. It is required if that setting is set.
	Backups backup.Files

	// UsesDataDir lets a node on a shared store keep what it has seen in cluster.data_dir. A program whose nodes last
	// for only one run, on ever new stores, leaves it unset.
	UsesDataDir bool

	// Collector, if set, returns the engine's metrics collector.
	Collector func(kv.Store) prometheus.Collector
	// OnMetrics, if set, is called with the node's registry before the node serves.
	OnMetrics func(*prometheus.Registry)

	// Raft, if set, supplies Raft's transport and storage instead of the configured addresses and directory. It is
	// used only with cluster.peers.
	Raft func() (election.Parts, error)
	// PeerTransport, if set, replaces the configured transport for calls to other nodes.
	PeerTransport http.RoundTripper
	// Listen and Dial replace the network in simulations. Listen opens the node's address; Dial connects to
	// sinks, payment channels, saga participants and other regions. Nil uses the machine's network.
	Listen func(ctx context.Context, address string) (net.Listener, error)
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
	// Clock replaces the machine's clock as the source of the ledger's time. Nil uses the machine's.
	Clock *db.Clock

	// Faults, if set, injects faults for testing clients. It is deliberately not a setting, so that no configuration
	// can enable it in production.
	Faults *faults.Faults
	// TestClock lets callers advance the ledger's time, if the store is embedded. Like Faults, it is not a setting.
	TestClock bool
}

// Node is one Coffer process. Create it with New and call Run once.
type Node struct {
	cfg  Config
	deps Deps
	log  zerolog.Logger

	draining     atomic.Bool
	drainStarted chan struct{}       // closed when the drain begins
	unfinished   partSet             // what a shutdown waits for
	pause        func(time.Duration) // waits for shutdown.delay; tests replace it
	memory       *memory.File        // nil unless the store is shared, and the node has a directory
	tracer       trace.Tracer        // nil if tracing is off
}

// New validates the configuration and returns a node. It does no I/O.
func New(cfg Config, deps Deps) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("invalid configuration:\n%w", err)
	}
	if deps.OpenStore == nil {
		return nil, errors.New("node: no store factory")
	}

	archives := cfg.Archive.Files != ""
	if archives && deps.OpenArchive == nil {
		return nil, fmt.Errorf("archive.files is %q (allowed: empty, because this binary cannot write archive files)", cfg.Archive.Files)
	}

	return &Node{
		cfg:          cfg,
		deps:         deps,
		log:          deps.Log,
		drainStarted: make(chan struct{}),
		pause:        time.Sleep,
	}, nil
}

// run starts the node, serves, and waits for all of its parts to stop. It ends what it has begun in reverse order, so
// the store closes last.
func (n *Node) run(ctx context.Context) (err error) {
	endStartup := n.unfinished.begin("startup")

	engine, err := n.openStore(ctx)
	if err != nil {
		return err
	}
	defer func() {
		defer n.unfinished.begin("store")()
		err = closeEngine(engine, err)
	}()

	endTracing, err := n.startTracing(ctx)
	if err != nil {
		return err
	}
	defer endTracing(ctx)

	p, err := n.assemble(ctx, engine)
	if err != nil {
		return err
	}
	if err := n.checkClock(p.ledger); err != nil {
		return err
	}

	stopUploads := n.startUploads(ctx, p)
	defer func() {
		defer n.unfinished.begin("continuous backup")()
		stopUploads()
	}()

	// From here on, a node that fails to start must leave the cluster. Its restart would otherwise wait for its old heartbeat
	// to expire.
	if err := n.claimNodeID(ctx, p); err != nil {
		return err
	}
	if err := n.prepareStore(ctx, p); err != nil {
		n.leave(ctx, p)
		return err
	}

	// Listen last. While the store is recovering, connections are then refused, so clients try another node instead of
	// waiting for this one.
	ln, err := n.listen(ctx)
	if err != nil {
		n.leave(ctx, p)
		return err
	}
	defer ln.Close() //nolint:errcheck // the server has usually closed it already

	if err := n.listenForOperators(ctx, p); err != nil {
		n.leave(ctx, p)
		return err
	}

	endStartup()
	return n.serve(ctx, ln, p)
}

// prepareStore sees to the store's format, migration, encryption key and order index. A step that a shutdown interrupts has not failed.
func (n *Node) prepareStore(ctx context.Context, p *components) error {
	failed := func(err error) bool { return err != nil && ctx.Err() == nil }

	if err := n.startFormat(ctx, p); failed(err) {
		return err
	}
	n.finishMigration(ctx, p)
	if err := n.proposeKey(ctx, p.ledger); failed(err) {
		return err
	}

	n.startIndex(ctx, p)
	return nil
}

// partLog returns the logger for one part of the node.
func (n *Node) partLog(part string) zerolog.Logger { return n.log.With().Str("part", part).Logger() }
