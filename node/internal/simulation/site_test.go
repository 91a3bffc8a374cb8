package simulation

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Node timings. Scanners run rarely, since an idle pass costs as much CPU time as a call.
const (
	scanInterval   = 3 * time.Second
	reconcileGrace = 20 * time.Second
	retention      = 90 * time.Second
	factDeadline   = 4 * time.Minute
)

// The names of the tokens.
const (
	roleShop     = "shop"
	roleOperator = "operator"
	roleApprover = "approver"
	// roleSecondApprover is needed if the requester is anonymous, as when a channel reports a refund.
	roleSecondApprover = "second-approver"
	roleRegion         = "region"
)

// signingSecret signs what nodes send to the outside world.
const signingSecret = "whsec_c2ltdWxhdGlvbi1zaW11bGF0aW9uLXNpbXVsYXRpb24="

// keyring has the tokens that all seeds use, and the folder with their files.
type keyring struct {
	certificate certificate
	dir         string
	tokens      map[string]string
}

func newKeyring(t *testing.T) *keyring {
	k := &keyring{certificate: newCertificate(t), dir: t.TempDir(), tokens: map[string]string{}}
	list := "tokens:\n"
	for id, roles := range map[string]access.Roles{
		roleShop: access.Service, roleOperator: access.Operator, roleApprover: access.Approver, roleSecondApprover: access.Approver,
		roleRegion: access.Region,
	} {
		token, sum, err := access.New(id)
		if err != nil {
			t.Fatal(err)
		}
		k.tokens[id] = token
		list += (&access.Entry{ID: id, Person: id, Tenant: "*", Roles: roles, Sum: sum}).YAML(2)
	}
	for name, content := range map[string]string{"tokens.yaml": list, "eu": k.tokens[roleRegion], "us": k.tokens[roleRegion], "asia": k.tokens[roleRegion]} {
		if err := os.WriteFile(filepath.Join(k.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return k
}

// site is a region: a store, its archive, and the node that currently serves it.
type site struct {
	*world
	name, address string
	dataDir       string // of all its nodes
	engine        *embedded.Store
	backup        *continuousBackup // nil in a seed without restores
	distance      time.Duration     // the round trip between its nodes and its store
	// overlapping makes every batch overlap with the sync of its predecessor, as large batches do on an embedded store.
	overlapping bool
	files       storetest.Files
	http        *http.Client
	clients     map[string]*api
	// isolated is true while its nodes cannot reach other regions.
	isolated atomic.Bool
	// processes are all nodes that were started, the current one last.
	processes []*process
	// clustered makes nodes share the buckets and the followers of the outbox. helpers get only forwarded calls.
	clustered bool
	helpers   []*process
	// fastHelper names the helper whose clock is fast, if any.
	fastHelper string
	// defaultHeartbeat makes clustered nodes notice faults as soon as real ones, which costs CPU time.
	defaultHeartbeat bool
}

func (w *world) addSite(name string) *site {
	s := &site{world: w, name: name, address: fmt.Sprint("127.0.0.1:", 2+len(w.sites)), clients: map[string]*api{}}
	s.dataDir = w.t.TempDir()
	w.sites = append(w.sites, s)
	s.distance = s.chooseDistance()
	// The regression seeds keep their stale read versions, which rule out overlapping.
	s.overlapping = s.distance == 0 && !slices.Contains(regressionSeeds, w.seed) && s.has("overlapping batches", 25)
	faults := &embedded.Faults{OnCommit: s.commitFaults()}
	if s.overlapping {
		faults.BeforeSync = func() { time.Sleep(time.Millisecond) }
	}
	var err error
	disk := vfs.NewMem()
	s.engine, err = embedded.Open(embedded.Options{Dir: "store", FS: disk, CacheBytes: 1 << 20, MemTableBytes: 4 << 20, Faults: faults})
	if err != nil {
		panic(err)
	}
	if s.has("restores", 30) {
		s.backup = backUp(s.engine, disk)
	}
	s.http = &http.Client{Transport: &http.Transport{DialContext: w.net.dial, MaxIdleConnsPerHost: 16, DisableCompression: true}}
	for role, token := range w.keys.tokens {
		s.addClient(role, token)
	}
	s.boot()
	return s
}

func (s *site) addClient(role, token string, options ...client.Option) {
	options = append(options, client.WithHTTPClient(s.http), client.WithToken(token), client.WithMaxAttempts(1), client.WithoutBatching())
	s.clients[role] = client.New(s.url(), options...)
}

// entrance returns a site that has only the clients for one node's address.
func (s *site) entrance(address string) *site {
	e := &site{world: s.world, address: address, http: s.http, clients: map[string]*api{}}
	for role, token := range s.keys.tokens {
		e.addClient(role, token)
	}
	return e
}

// chooseDistance returns the forced round trip time or, in some seeds, one of up to 30 ms.
func (s *site) chooseDistance() time.Duration {
	if value := os.Getenv(distanceEnv); value != "" {
		d, err := time.ParseDuration(value)
		if err != nil || d < 0 {
			s.t.Errorf("%s is %q (allowed: a duration such as 30ms)", distanceEnv, value)
		}
		return d
	}
	if !s.has("distant store", 20) {
		return 0
	}
	s.counts["distant stores"]++
	return time.Duration(1+s.random("distance of "+s.name).IntN(30)) * time.Millisecond
}

func (s *site) url() string { return "http://" + s.address }

func (s *site) close() {
	for _, p := range slices.Concat(s.processes, s.helpers) {
		p.crash()
		<-p.done
	}
	if err := s.engine.Close(); err != nil {
		s.t.Error(err)
	}
}

// commitFaults delays commits so that calls overlap. In some seeds it also injects conflicts and unknown outcomes.
func (s *site) commitFaults() func() embedded.Fault {
	rates := embedded.FaultRates{Latency: 30 * time.Millisecond}
	if s.has("unknown commits", 50) {
		rates.Conflict, rates.UnknownLanded, rates.UnknownLost, rates.Late, rates.LateBy = 30, 30, 30, 15, 2*time.Second
	}
	draw := embedded.RandomFaults(s.random(s.name).Uint64(), rates)
	return func() embedded.Fault {
		if !s.faulty.Load() {
			return embedded.Fault{}
		}
		return draw()
	}
}

func (s *site) config() node.Config {
	c := node.DefaultConfig()
	c.NodeID, c.Listen = fmt.Sprint(s.name, "-", len(s.processes)), s.address
	c.Tokens, c.Regions.Tokens = filepath.Join(s.keys.dir, "tokens.yaml"), s.keys.dir
	c.Regions.TotalAlerts, c.Cluster.DataDir = true, s.dataDir
	c.Restore.Wait = s.has(standbyFeature, 25)
	c.Expiry.Interval, c.Work.Interval, c.Reconcile.Interval = scanInterval, scanInterval, scanInterval
	c.Lists.Interval, c.Regions.Interval, c.Archive.Interval = 2*scanInterval, 2*scanInterval, 2*scanInterval
	c.Integrity.Interval, c.Rebalance.Interval, c.Spending.Interval = 30*time.Second, 20*time.Second, time.Minute
	c.Reconcile.Grace, c.Facts.Deadline, c.Facts.RetryMax = reconcileGrace, factDeadline, 30*time.Second
	c.Relay.Lease, c.Relay.Poll, c.Relay.Retention, c.Relay.PrivateWebhooks = time.Minute, time.Minute, retention, true
	if s.overlapping {
		c.Executor.BatchLimit = 7
	}
	if s.has("encryption", 50) { // the first restart rotates the key
		c.Privacy.KeyFile = filepath.Join("testdata", fmt.Sprint("keys-", min(len(s.processes), 1)))
	}
	if s.has("archive", 70) {
		c.Archive.Files, c.Archive.Retention, c.Archive.MinEntries = "memory", retention, 4
		c.Archive.SmallWallets = true
	}
	if s.configure != nil {
		s.configure(&c)
	}
	return c
}

// process is one run of a node. As a kv.Store it is that node's access to the engine, which a crash ends.
type process struct {
	*distant.Store
	meter    *meter
	stop     context.CancelFunc
	done     chan struct{}
	ready    atomic.Bool
	crashed  atomic.Bool
	listener atomic.Pointer[listener]
	impaired atomic.Pointer[impairment]
	dropped  atomic.Bool // it has sent something to an unreachable address
	// fuse, if positive, is the number of transactions after which the node crashes. If armed is set, the next
	// revision of a cart sets it.
	fuse  atomic.Int64
	armed atomic.Bool
}

func (p *process) Begin(ctx context.Context) (kv.Tx, error) {
	if p.fuse.Load() > 0 && p.fuse.Add(-1) == 0 {
		p.crash()
	}
	if p.crashed.Load() {
		return nil, &kv.Error{Code: kv.CodeClosed, Op: "begin"}
	}
	tx, err := p.impairment().beginOn(ctx, p.Store)
	if err == nil && p.meter != nil {
		tx = p.meter.wrap(ctx, tx)
	}
	return tx, err
}

func (*process) Close() error { return nil }

// crash stops the node without a drain. It can neither write nor respond afterwards.
func (p *process) crash() {
	p.crashed.Store(true)
	if l := p.listener.Load(); l != nil {
		l.cut()
	}
	p.stop()
}

// boot starts a node, which takes over leadership and new connections.
func (s *site) boot() { s.processes = append(s.processes, s.launch(s.config())) }

func (s *site) launch(cfg node.Config, changes ...func(*process, *node.Deps)) *process {
	kind := "embedded"
	var clientTLS *tls.Config
	if s.clustered {
		kind = "fdb"
		if !s.defaultHeartbeat {
			cfg.Cluster.Heartbeat, cfg.Cluster.DeadAfter = scanInterval, 3*scanInterval
		}
		cfg.Cluster.Advertise = cmp.Or(cfg.Cluster.Advertise, "https://"+cfg.Listen)

		cert := s.keys.certificate
		cfg.TLS, cfg.Cluster.CAFile = node.TLS{CertFile: cert.certFile, KeyFile: cert.keyFile}, cert.certFile
		clientTLS = cert.client
	}

	ctx, stop := context.WithCancel(asUpkeep(context.Background()))
	p := &process{Store: testengine.Distant(s.t, s.engine, s.distance), meter: s.meter, stop: stop, done: make(chan struct{})}
	if s.overlapping {
		p.Store = distant.New(s.engine, distant.Options{IgnoreRecent: true})
	}
	deps := node.Deps{
		StoreKind: kind, UsesDataDir: true, Version: "simulation", Log: zerolog.New(errorLog{s, p}).Level(zerolog.ErrorLevel), Clock: s.clock(&s.wallError),
		OpenStore:   func(context.Context) (kv.Store, error) { return p, nil },
		OpenArchive: func(context.Context, string) (archive.Files, error) { return &s.files, nil },
		OnReady:     func(string) { p.ready.Store(true) },
		Listen: func(_ context.Context, address string) (net.Listener, error) {
			p.listener.Store(s.net.listenTLS(address, clientTLS))
			return p.listener.Load(), nil
		},
		PeerTransport: &http.Transport{DialTLSContext: p.dialer(s.net), DisableCompression: true},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := p.dialer(s.net)(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &outgoing{c, func() bool { return p.crashed.Load() || address != servicesAddress && s.isolated.Load() }}, nil
		},
	}
	for _, change := range changes {
		change(p, &deps)
	}
	n, err := node.New(cfg, deps)
	if err != nil {
		panic(err)
	}
	go func() {
		defer close(p.done)
		if err := n.Run(ctx); err != nil && !p.crashed.Load() {
			s.complain("the node ended: " + err.Error())
		}
	}()
	return p
}

// clock returns the clock of a machine whose wall clock is wrong by a time.Duration that may change.
func (s *site) clock(wrongBy *atomic.Int64) *db.Clock {
	return db.NewClockWithSuspend(func() (time.Time, time.Duration) {
		now := s.now()
		return now.Add(time.Duration(wrongBy.Load())).Round(0), now.Sub(s.began)
	}, func() time.Duration { return 0 })
}

func (s *site) complain(problem string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail("node "+s.name, "%s", problem)
}

// outgoing is a connection from a node, which breaks when the node crashes or is isolated.
type outgoing struct {
	net.Conn
	broken func() bool
}

func (c *outgoing) Write(b []byte) (int, error) {
	if c.broken() {
		c.Close()
	}
	return c.Conn.Write(b)
}

// errorLog fails the seed when a live node logs an error, since no injected fault should cause one.
type errorLog struct {
	site    *site
	process *process
}

func (l errorLog) Write(entry []byte) (int, error) {
	var e struct{ Message, Error string }
	if json.Unmarshal(entry, &e); !l.process.crashed.Load() {
		l.site.complain("logged an error: " + e.Message + ": " + e.Error)
	}
	return len(entry), nil
}
