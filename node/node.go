package node

import (
	"cmp"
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
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/jobs"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/faults"
	"github.com/coffer-ledger/coffer/node/internal/assign"
	"github.com/coffer-ledger/coffer/node/internal/backup"
	"github.com/coffer-ledger/coffer/node/internal/certs"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	"github.com/coffer-ledger/coffer/node/internal/oidc"
	"github.com/coffer-ledger/coffer/node/members"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/node/sagas"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/intake"
	"github.com/coffer-ledger/coffer/shard/orders"
	"github.com/coffer-ledger/coffer/shard/payments"
	"github.com/coffer-ledger/coffer/shard/record"
)

// Deps holds the dependencies that the caller supplies.
type Deps struct {
	// OpenStore opens the engine; the node closes it. Required.
	OpenStore func(context.Context) (kv.Store, error)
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
	// Backups is the location named by backup.files, a *files.Snapshots. It is required if that setting is set.
	Backups backup.Files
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

// ErrAddressInUse is returned when another process listens on the node's address.
var ErrAddressInUse = errors.New("address is in use")

// Node is one Coffer process. Create it with New and call Run once.
type Node struct {
	cfg  Config
	deps Deps
	log  zerolog.Logger

	draining     atomic.Bool
	drainStarted chan struct{}       // closed when the drain begins
	unfinished   partSet             // what a shutdown waits for
	pause        func(time.Duration) // waits for shutdown.delay; tests replace it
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
	if cfg.Archive.Files != "" && deps.OpenArchive == nil {
		return nil, fmt.Errorf("archive.files is %q (allowed: empty, because this binary cannot write archive files)", cfg.Archive.Files)
	}
	return &Node{cfg: cfg, deps: deps, log: deps.Log, drainStarted: make(chan struct{}), pause: time.Sleep}, nil
}

// components holds the parts of a running node.
type components struct {
	engine           kv.Store
	clock            *db.Clock
	ledger           *store.Store
	exec             *shard.Executor
	internal         executors.Executor // runs the commands of scanners
	expiry           *scan.Expiry
	facts            *intake.Intake
	record           *record.Record // logs duplicate and rejected calls
	callers          *scan.Callers  // detects callers that send unusually many duplicates
	work             *scan.Work
	notes            *scan.Notes // writes queued notes to budgets' ledgers
	payments         *payments.Payments
	paymentScanner   *scan.Work
	sagas            *sagas.Runner
	rebalancer       *scan.Rebalance
	integrityScanner *scan.Integrity
	lists            *scan.Lists // maintains the order index
	reconciler       *scan.Reconcile
	spendingScanner  *scan.Spending
	archive          *scan.Archive
	backups          backup.Schedule
	presence         *backup.Presence
	privacy          scan.Scanner
	shares           *scan.Shares // balances budgets that are shared with other regions
	transferScanner  *scan.Work   // sends funds to other regions
	locator          *locate.Locator
	locateScanner    scan.Scanner // repeats questions to other regions
	leader           election.Elector
	relay            *relay.Relay
	signals          *relay.Signals
	drivers          *relay.Drivers
	http             *server
	// operatorServer serves operator_listen; nil if that is unset.
	operatorServer   *server
	operatorListener net.Listener
	// tokens is nil if authentication is off.
	tokens   *tokenWatcher
	provider *oidc.Provider // nil if people log in with tokens
	api      *rpc.Server
	// members is nil for a single-process store. peers is nil if forwarding is off.
	members *members.Members
	peers   *rpc.PeerClient
	// followers runs the scanners that nodes share. It is nil if members is.
	followers *assign.Runner
	// health compares the node with its peers. It measures nothing if members is nil.
	health *health.Monitor
	// certificates has the problems of all nodes' certificates.
	certificates certs.Checker
}

// run starts the node, serves, and waits for all of its parts to stop.
func (n *Node) run(ctx context.Context) (err error) {
	started := n.unfinished.begin("startup")
	engine, err := n.deps.OpenStore(ctx)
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
	commits := n.followCommits(engine)
	p, err := n.assemble(ctx, engine)
	if err != nil {
		return err
	}
	if err := n.checkClock(p.ledger); err != nil {
		return err
	}
	if err := n.scheduleBackups(ctx, p, commits); err != nil {
		return err
	}
	stopUploads := uploadCommits(ctx, commits)
	defer func() {
		defer n.unfinished.begin("continuous backup")()
		stopUploads()
	}()
	if err := n.claimNodeID(ctx, p); err != nil {
		return err
	}
	if err := n.startFormat(ctx, p); err != nil && ctx.Err() == nil {
		n.leave(ctx, p)
		return err
	}
	if err := n.proposeKey(ctx, p.ledger); err != nil && ctx.Err() == nil {
		n.leave(ctx, p)
		return err
	}
	n.startIndex(ctx, p)

	// Listen last. While the store is recovering, connections are then refused, so clients try another node instead of
	// waiting for this one.
	ln, err := n.listen(ctx)
	if err != nil {
		n.leave(ctx, p)
		return err
	}
	defer ln.Close() //nolint:errcheck // the server has usually closed it already
	if p.operatorServer != nil {
		if p.operatorListener, err = listen(ctx, n.cfg.OperatorListen, "operator_listen"); err != nil {
			n.leave(ctx, p)
			return err
		}
	}
	started()
	return n.serve(ctx, ln, p)
}

// listen opens the node's main address.
func (n *Node) listen(ctx context.Context) (net.Listener, error) {
	if n.deps.Listen != nil {
		return n.deps.Listen(ctx, n.cfg.Listen)
	}
	return listen(ctx, n.cfg.Listen, "--listen")
}

// listen opens address. Its errors name the setting to change, since a busy address is the most common startup
// failure.
func listen(ctx context.Context, address, setting string) (net.Listener, error) {
	var lc net.ListenConfig
	ln, err := lc.Listen(ctx, "tcp", address)
	switch {
	case err == nil:
		return ln, nil
	case addressInUse(err):
		return nil, fmt.Errorf("listen %s: %w; stop the process that is using it, or choose another address with %s", address, ErrAddressInUse, setting)
	}
	return nil, fmt.Errorf("listen %s: %w; choose another address with %s", address, err, setting)
}

// assemble builds the components on an open engine.
func (n *Node) assemble(ctx context.Context, engine kv.Store) (*components, error) {
	p := &components{engine: engine, clock: cmp.Or(n.deps.Clock, db.NewClock()), presence: backup.NewPresence()}
	var err error
	if n.cfg.Tokens != "" {
		if p.tokens, err = loadTokens(n.cfg.Tokens, n.log.With().Str("part", "tokens").Logger()); err != nil {
			return nil, err
		}
	}
	opt := store.Options{Writer: n.cfg.NodeID, Prefix: n.deps.Prefix, EventSource: n.cfg.Events.Source, Work: n.cfg.Queue.limits(), Now: p.clock.Now}
	opt.MaxFormat, opt.Guesses = uint64(n.cfg.Cluster.MaxFormat), n.cfg.Guesses
	opt.KeyFile, opt.KeepAttributes = n.cfg.Privacy.KeyFile, n.cfg.Privacy.Kept()

	monitored := health.Config{Node: n.cfg.NodeID, Heartbeat: n.cfg.Cluster.Heartbeat, Sharded: n.deps.StoreKind == fdbKind}
	p.health = health.New(monitored, n.log.With().Str("part", "health").Logger())
	if n.mayHavePeers() {
		opt.Tx.Observer = p.health.Observer()
	}

	if n.cfg.Archive.Files != "" {
		if opt.Archive, err = n.deps.OpenArchive(ctx, n.cfg.Archive.Files); err != nil {
			return nil, fmt.Errorf("archive.files is %q: %w", n.cfg.Archive.Files, err)
		}
	}
	if p.ledger, err = store.Open(ctx, engine, opt); err != nil {
		return nil, err
	}
	n.warnAboutEngine(engine)
	if err = n.detectRestore(ctx, engine, p.ledger); err != nil {
		return nil, err
	}
	var metered *meteredExecutor
	meter := func(next executors.Executor) executors.Executor {
		metered = newMeteredExecutor(next)
		return metered
	}
	chain, err := executors.New(executors.Config{Shard: n.cfg.Executor, Facts: n.cfg.Facts, Meter: meter}, p.ledger, n.log)
	if err != nil {
		return nil, err
	}
	p.exec, p.internal, p.facts, p.record = chain.Shard, chain.Internal, chain.Facts, chain.Record
	exec := chain.Internal
	if p.expiry, err = scan.New(n.cfg.Expiry, p.ledger, exec, n.log.With().Str("part", "expiry").Logger()); err != nil {
		return nil, err
	}
	if p.work, err = scan.NewWork(n.cfg.Work, p.ledger.Jobs, p.facts, n.log.With().Str("part", "work").Logger()); err != nil {
		return nil, err
	}
	n.registerWorkHandlers(p, exec, chain.Orders)
	if err = n.newScanners(p, exec); err != nil {
		return nil, err
	}
	if p.leader, err = n.elector(p.ledger, p.health.Withdrawn); err != nil {
		return nil, err
	}
	p.signals = relay.NewSignals(p.ledger.Outbox, n.cfg.Relay.Poll, n.cfg.Relay.Watch)
	p.drivers = relay.NewDrivers(n.outboundDeps(p))
	openSink := relay.Opener(p.drivers.Open)
	if n.deps.Faults != nil {
		openSink = n.deps.Faults.Sinks(openSink)
	}
	if p.relay, err = relay.New(n.cfg.Relay, realTimeOutbox{p.ledger.Outbox, p.clock.Now}, p.signals, openSink, n.cfg.NodeID, n.log.With().Str("part", "relay").Logger()); err != nil {
		return nil, err
	}
	if err = n.joinPeers(p); err != nil {
		return nil, err
	}
	if p.members != nil {
		p.members.SetHealth(p.health)
		p.relay.SetHealth(p.health)
		n.wireArchiveReaders(p)
	}
	n.wireFollowers(p)
	reg := n.registry(p, metered)
	handler, err := n.handler(p, chain.Clients, reg)
	if err != nil {
		return nil, err
	}
	p.http, err = n.server(handler, newLimitListener("listen", maxConnections(n.cfg.HTTP.MaxConnections), reg))
	if err != nil {
		return nil, err
	}
	reg.MustRegister(certificateExpiry(p.http.TLSConfig))
	if n.cfg.OperatorListen != "" {
		p.operatorServer, err = n.server(handler, newLimitListener("operator_listen", operatorConnections, reg))
	}
	return p, err
}

// registerWorkHandlers registers a handler for each lane (kind of scheduled work) of the work scanner.
func (n *Node) registerWorkHandlers(p *components, exec rpc.Executor, orderExec *orders.Executor) {
	p.sagas = sagas.New(p.ledger.Jobs, exec, sink.NewCaller(n.outboundDeps(p)), n.log.With().Str("part", "sagas").Logger())
	p.work.Handle(jobs.LaneSagas, p.sagas.Due)
	p.work.Handle(jobs.LaneOrders, orderExec.Due)
	p.notes = scan.NewNotes(p.ledger.Jobs, exec, n.log.With().Str("part", "notes").Logger())
	p.work.Handle(jobs.LaneCodes, p.ledger.Coupons.Expire)
	p.work.Handle(jobs.LaneCodeBatches, p.ledger.Coupons.Advance)
	p.work.Handle(jobs.LaneNotes, p.notes.Handle)
	p.work.Handle(jobs.LaneApprovals, p.ledger.Approvals.Expire)
}

// registry returns a registry with the metrics of all components.
func (n *Node) registry(p *components, m *meteredExecutor) *prometheus.Registry {
	reg := newRegistry(n.deps.Version, n.deps.StoreKind, n.cfg.NodeID)
	reg.MustRegister(
		m, collector{p}, budgetCollector{p.spendingScanner}, shareCollector{p.shares}, reconcileCollector{p.reconciler}, archiveCollector{p.archive}, relayCollector{p}, clockCollector{p.clock}, sagaCollector{p.sagas, p.ledger}, codeCollector{&p.ledger.Coupons.Totals},
		scannerCollector{p}, paymentCollector{p.ledger}, redemptionCollector{p.ledger}, callersCollector{p.callers}, caseCollector{p.ledger.Cases, p.notes, p.ledger.Now},
	)
	reg.MustRegister(backupCollector{&p.backups, p.presence}, healthCollector{p.health}, storeUnreachable(p), absentVoters(p, n.cfg.Cluster.voters()))
	if n.deps.Collector != nil {
		if c := n.deps.Collector(p.engine); c != nil {
			reg.MustRegister(c)
		}
	}
	if n.deps.OnMetrics != nil {
		n.deps.OnMetrics(reg)
	}
	return reg
}

// outboundDeps returns the dependencies for calls to sinks, payment channels and saga participants.
func (n *Node) outboundDeps(p *components) sink.Deps {
	d := sink.Deps{Private: n.cfg.Relay.PrivateWebhooks, Source: n.cfg.Events.Source, Now: p.clock.Now, Dial: n.deps.Dial}
	d.PrivateHosts = n.cfg.Relay.PrivateHosts
	if d.Dial == nil {
		d.Proxy, d.Lookup = http.ProxyFromEnvironment, net.DefaultResolver.LookupNetIP
	}
	return d
}
