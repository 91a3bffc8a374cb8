package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/internal/assign"
	"github.com/coffer-ledger/coffer/node/internal/certs"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	"github.com/coffer-ledger/coffer/node/internal/oidc"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/internal/outbound/participants"
	"github.com/coffer-ledger/coffer/node/members"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/orders"
	"github.com/coffer-ledger/coffer/shard/payments"
	"github.com/coffer-ledger/coffer/shard/record"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

// components holds the parts of a running node. assemble builds them, and serve runs them.
type components struct {
	// The store
	engine kv.Store
	clock  *db.Clock
	ledger *store.Store
	backup *backupParts // nil without backup.files
	copies *oldCopies   // nil unless the store is embedded

	// The chain of executors; see buildExecutors
	clients  facts.Executor // the entrance for API calls
	internal facts.Executor // the entrance for scanners, payments and sagas
	record   *record.Record // logs duplicate and rejected calls
	facts    *facts.Intake
	orders   *orders.Executor
	meter    *meteredExecutor
	exec     *shard.Executor // the end of the chain

	// Background work on holds, tasks and payments
	expiry         *scan.Expiry
	work           *scan.Work
	notes          *scan.Notes // writes queued notes to budgets' ledgers
	payments       *payments.Payments
	paymentScanner *scan.Work
	sagas          *sagas.Runner

	// Background work on budgets and ledgers
	callers          *scan.Callers // detects callers that send unusually many duplicates
	rebalancer       *scan.Rebalance
	integrityScanner *scan.Integrity
	lists            *scan.Lists // maintains the order index
	reconciler       *scan.Reconcile
	spendingScanner  *scan.Spending
	archive          *scan.Archive
	privacy          scan.Scanner

	// Other regions
	shares          *scan.Shares // balances budgets that are shared with other regions
	transferScanner *scan.Work   // sends funds to other regions
	locator         *locate.Locator
	locateScanner   scan.Scanner // repeats questions to other regions

	// The delivery of events
	relay   *relay.Relay
	signals *relay.Signals
	drivers *relay.Drivers

	// The cluster
	leader       election.Elector
	members      *members.Members   // nil for a single-process store
	peers        *server.PeerClient // nil if forwarding is off
	followers    *assign.Runner     // runs the scanners that nodes share; nil if members is
	health       *health.Monitor    // compares the node with its peers; measures nothing if members is nil
	certificates certs.Checker      // has the problems of all nodes' certificates

	// The API
	tokens           *tokenWatcher  // nil if authentication is off
	provider         *oidc.Provider // nil if people log in with tokens
	api              *server.Server
	tls              *tls.Config // nil if TLS is off
	http             *httpServer
	operatorServer   *httpServer // nil if operator_listen is unset
	operatorListener net.Listener
}

// assemble builds the components on an open engine, from the store outwards. It runs none of them.
func (n *Node) assemble(ctx context.Context, engine kv.Store) (*components, error) {
	// The continuous backup follows the engine before anything is written, so that it misses no commit.
	commits := n.followCommits(engine)

	p := &components{
		engine: engine,
		clock:  cmp.Or(n.deps.Clock, db.NewClock()),
	}

	if err := n.readTokens(p); err != nil {
		return nil, err
	}
	if err := n.openLedger(ctx, p); err != nil {
		return nil, err
	}
	if err := n.buildBackup(p, commits); err != nil {
		return nil, err
	}
	if err := n.buildExecutors(p); err != nil {
		return nil, err
	}
	if err := n.buildScanners(p); err != nil {
		return nil, err
	}

	var err error
	p.leader, err = n.elector(p.ledger, p.health.Withdrawn)
	if err != nil {
		return nil, err
	}
	if err := n.buildRelay(p); err != nil {
		return nil, err
	}
	if err := n.buildCluster(p); err != nil {
		return nil, err
	}

	// The API and the metrics use all other components.
	if err := n.buildServers(p); err != nil {
		return nil, err
	}
	return p, nil
}

// readTokens loads the tokens file, if authentication is on.
func (n *Node) readTokens(p *components) (err error) {
	if n.cfg.Tokens == "" {
		return nil
	}

	p.tokens, err = loadTokens(n.cfg.Tokens, n.partLog("tokens"))
	return err
}

// openLedger opens the ledger on the engine, with its archive and the monitor that watches its transactions.
func (n *Node) openLedger(ctx context.Context, p *components) (err error) {
	options := store.Options{
		Writer:         n.cfg.NodeID,
		Prefix:         n.deps.Prefix,
		Now:            p.clock.Now,
		MaxFormat:      uint64(n.cfg.Cluster.MaxFormat),
		EventSource:    n.cfg.Events.Source,
		Work:           n.cfg.Queue.limits(),
		Guesses:        n.cfg.Guesses,
		KeyFile:        n.cfg.Privacy.KeyFile,
		RequireKeys:    true,
		KeepAttributes: n.cfg.Privacy.Kept(),
	}

	// Only one process can open an embedded store, so no node of an older release is running.
	options.Migration = migrate.Options{Offline: n.deps.StoreKind == embeddedKind, Report: logMigration(n.log)}

	monitored := health.Config{
		Node:      n.cfg.NodeID,
		Heartbeat: n.cfg.Cluster.Heartbeat,
		Sharded:   n.deps.StoreKind == fdbKind,
		Clock:     p.clock.Own,
	}
	p.health = health.New(monitored, n.partLog("health"))
	if n.mayHavePeers() {
		options.Tx.Observer = p.health.Observer()
	}

	if location := n.cfg.Archive.Files; location != "" {
		options.Archive, err = n.deps.OpenArchive(ctx, location)
		if err != nil {
			return fmt.Errorf("archive.files is %q: %w", location, err)
		}
	}

	if err := n.snapshotBeforeUpgrade(ctx, p.engine, options); err != nil {
		return err
	}
	p.ledger, err = store.Open(ctx, p.engine, options)
	if err != nil {
		return err
	}
	if from := p.ledger.Migration.RaisedFrom; from != 0 {
		n.log.Info().Uint64("format_before", from).Msg("the store was migrated; its former release cannot open it")
	}

	p.copies = n.newOldCopies(p)
	n.warnAboutEngine(p.engine)
	n.warnAboutAccess(p.engine)
	return n.detectRestore(ctx, p.engine, p.ledger)
}

// buildExecutors builds the chain of executors between the API and the store. The meter is the node's only wrapper of its
// own. Package rpc/server stacks its wrappers on p.clients.
//
//	p.clients    record ──▶ intake ──▶ orders ──▶ meter ──▶ shard ──▶ store
//	p.internal              intake ──▶ orders ──▶ meter ──▶ shard ──▶ store
func (n *Node) buildExecutors(p *components) error {
	cfg := executors.Config{
		Shard: n.cfg.Executor,
		Facts: n.cfg.Facts,
		Meter: func(next facts.Executor) facts.Executor {
			p.meter = newMeteredExecutor(next)
			return p.meter
		},
	}

	chain, err := executors.New(cfg, p.ledger, n.log)
	if err != nil {
		return err
	}

	p.clients, p.internal = chain.Clients, chain.Internal
	p.record, p.facts, p.orders, p.exec = chain.Record, chain.Facts, chain.Orders, chain.Shard
	return nil
}

// buildScanners builds the background work, whose commands enter the chain at p.internal.
func (n *Node) buildScanners(p *components) (err error) {
	p.expiry, err = scan.New(n.cfg.Expiry, p.ledger, p.internal, n.partLog("expiry"))
	if err != nil {
		return err
	}
	p.work, err = scan.NewWork(n.cfg.Work, p.ledger.Due, p.facts, n.partLog("work"))
	if err != nil {
		return err
	}

	p.sagas = sagas.New(p.ledger.Due, p.internal, participants.New(outbound.NewCaller(n.outboundDeps(p))), n.partLog("sagas"))
	p.notes = scan.NewNotes(p.ledger.Due, p.internal, n.partLog("notes"))

	// The work scanner has a lane for each kind of scheduled work.
	p.work.Handle(due.LaneSagas, p.sagas.Due)
	p.work.Handle(due.LaneOrders, p.orders.Due)
	p.work.Handle(due.LaneCodes, p.ledger.Coupons.Expire)
	p.work.Handle(due.LaneCodeBatches, p.ledger.Coupons.Advance)
	p.work.Handle(due.LaneNotes, p.notes.Handle)
	p.work.Handle(due.LaneApprovals, p.ledger.Approvals.Expire)

	return n.newScanners(p, p.internal)
}

// buildRelay builds the delivery of events to sinks.
func (n *Node) buildRelay(p *components) (err error) {
	p.signals = relay.NewSignals(p.ledger.Outbox, n.cfg.Relay.Poll, n.cfg.Relay.Watch)
	p.drivers = relay.NewDrivers(n.outboundDeps(p))

	openSink := relay.Opener(p.drivers.Open)
	if n.deps.Faults != nil {
		openSink = n.deps.Faults.Sinks(openSink)
	}

	outbox := realTimeOutbox{p.ledger.Outbox, p.clock.Now}
	p.relay, err = relay.New(n.cfg.Relay, outbox, p.signals, openSink, n.cfg.NodeID, n.partLog("relay"))
	return err
}

// buildCluster builds what a node needs to work beside others on the same store.
func (n *Node) buildCluster(p *components) error {
	if err := n.joinPeers(p); err != nil {
		return err
	}

	if p.members != nil {
		p.members.SetHealth(p.health)
		p.members.SetClock(p.clock, n.knownLead(p.clock))
		p.relay.SetHealth(p.health)
		n.wireArchiveReaders(p)
	}

	n.wireFollowers(p)
	return nil
}

// buildServers builds a server for each of the node's addresses. They share one handler.
func (n *Node) buildServers(p *components) error {
	reg := n.registry(p)
	handler, err := n.handler(p, reg)
	if err != nil {
		return err
	}

	connections := newLimitListener("listen", maxConnections(n.cfg.HTTP.MaxConnections), reg)
	connections.callsWait = p.api.HasWaitingWork
	p.http, err = n.server(handler, connections)
	if err != nil {
		return err
	}
	p.http.rationConnections(p.api.ChargeConnection)
	p.tls = p.http.TLSConfig
	reg.MustRegister(certificateExpiry(p.tls))

	if n.cfg.OperatorListen == "" {
		return nil
	}

	// Operators have their own limit, and wait for no other handshake, so that they get in when callers flood the node.
	p.operatorServer, err = n.server(handler, newLimitListener("operator_listen", operatorConnections, reg))
	return err
}

// registry returns a registry with the metrics of all components.
func (n *Node) registry(p *components) *prometheus.Registry {
	reg := newRegistry(n.deps.Version, n.deps.StoreKind, n.cfg.NodeID)
	reg.MustRegister(
		p.meter,
		collector{p},
		budgetCollector{p.spendingScanner},
		shareCollector{p.shares},
		reconcileCollector{p.reconciler},
		archiveCollector{p.archive},
		relayCollector{p},
		sinkCollector{p.ledger},
		clockCollector{p.clock},
		sagaCollector{p.sagas, p.ledger},
		codeCollector{&p.ledger.Coupons.Totals},
		scannerCollector{p},
		paymentCollector{p.ledger},
		redemptionCollector{p.ledger},
		callersCollector{p.callers},
		caseCollector{p.ledger.Cases, p.notes, p.ledger.Now},
		newBackupCollector(p.backup, n.lacksBackup()),
		healthCollector{p.health},
		storeUnreachable(p),
		absentVoters(p, n.cfg.Cluster.voters()),
	)

	if n.deps.Collector != nil {
		if engineCollector := n.deps.Collector(p.engine); engineCollector != nil {
			reg.MustRegister(engineCollector)
		}
	}

	if n.deps.OnMetrics != nil {
		n.deps.OnMetrics(reg)
	}
	return reg
}

// outboundDeps returns the dependencies for calls to sinks, payment channels and saga participants.
func (n *Node) outboundDeps(p *components) outbound.Deps {
	deps := outbound.Deps{
		Private:      n.cfg.Relay.PrivateWebhooks,
		PrivateHosts: n.cfg.Relay.PrivateHosts,
		Source:       n.cfg.Events.Source,
		Now:          p.clock.Now,
		Dial:         n.deps.Dial,
	}

	// A simulated network must not use the machine's proxy or resolver.
	if deps.Dial == nil {
		deps.Proxy = http.ProxyFromEnvironment
		deps.Lookup = net.DefaultResolver.LookupNetIP
	}
	return deps
}
