package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/election"
)

// nodeCount is the number of nodes in the demo cluster.
const nodeCount = 3

// cluster is a set of in-process nodes that share one store. A node's connections to the store, its peers and clients
// can be blocked or cut to simulate a pause or crash.
type cluster struct {
	opt    Options
	engine kv.Store
	abort  context.CancelCauseFunc
	nodes  []*member
	share  float64 // of a core, measured before the nodes started
	// ledger reads the leader's record, which had the term startTerm before the nodes started.
	ledger    *store.Store
	startTerm uint64
	// byHost maps a host:port to its *member.
	byHost     sync.Map
	roundRobin atomic.Uint64 // counts the balancer's attempts, to pick the next node
}

// member is one node of the cluster.
type member struct {
	id, url       string
	raftTransport *raft.InmemTransport
	raftStore     *raft.InmemStore
	stop          context.CancelFunc // shuts the node down; nil until it has started
	done          chan error         // receives the node's exit error

	dead    context.Context // cancelled when the node is killed
	kill    context.CancelFunc
	mu      sync.Mutex
	resumed chan struct{} // non-nil while the node is paused; closed on resume
}

// start opens the store and starts the nodes. It calls abort if a node exits without having been killed.
func start(ctx context.Context, opt Options, abort context.CancelCauseFunc) (*cluster, error) {
	engine, err := opt.Store.Open(ctx, false)
	if err != nil {
		return nil, err
	}
	d := &cluster{opt: opt, engine: engine, abort: abort, share: coreShare()}
	if d.ledger, err = store.Open(ctx, engine, store.Options{Prefix: opt.Store.KeyPrefix()}); err != nil {
		return nil, errors.Join(err, engine.Close())
	}
	leader, err := d.ledger.Cluster.Leader(ctx)
	if err != nil {
		return nil, errors.Join(err, engine.Close())
	}
	d.startTerm = leader.Term
	for i := range nodeCount {
		d.nodes = append(d.nodes, newMember(fmt.Sprint("n", i+1), electionTimeout(d.share)))
	}
	for _, n := range d.nodes {
		d.link(n, true)
	}
	for _, n := range d.nodes {
		if err := d.start(ctx, n); err != nil {
			return nil, errors.Join(err, d.close())
		}
	}
	return d, nil
}

func newMember(id string, timeout time.Duration) *member {
	n := &member{id: id, raftStore: raft.NewInmemStore(), done: make(chan error, 1)}
	_, n.raftTransport = raft.NewInmemTransportWithTimeout(raft.ServerAddress(n.raftAddr()), timeout)
	n.dead, n.kill = context.WithCancel(context.Background())
	return n
}

// raftAddr returns the node's in-memory Raft address, which is never dialed.
func (n *member) raftAddr() string { return n.id + ":1" }

// link connects a node's Raft transport to all of its peers in both directions, or disconnects it if on is false.
func (d *cluster) link(n *member, on bool) {
	for _, o := range d.nodes {
		switch {
		case o == n:
		case on:
			n.raftTransport.Connect(o.raftTransport.LocalAddr(), o.raftTransport)
			o.raftTransport.Connect(n.raftTransport.LocalAddr(), n.raftTransport)
		default:
			n.raftTransport.Disconnect(o.raftTransport.LocalAddr())
			o.raftTransport.Disconnect(n.raftTransport.LocalAddr())
		}
	}
}

func (d *cluster) start(ctx context.Context, n *member) error {
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.NodeID = "127.0.0.1:0", d.opt.Store.String(), n.id
	if n == d.nodes[0] {
		cfg.Listen = fmt.Sprint("127.0.0.1:", d.opt.Port)
	}
	cfg.Expiry.Interval = 100 * time.Millisecond
	cfg.Relay.PrivateWebhooks = true
	cfg.Backup.External = true // the demo's store needs no backup
	timeout := electionTimeout(d.share)
	cfg.Cluster.Advertise, cfg.Cluster.ElectionTimeout = "auto", timeout
	cfg.Cluster.Heartbeat, cfg.Cluster.DeadAfter, cfg.Cluster.ForwardTimeout = timeout/10, timeout, timeout/2
	var peers []string
	for _, o := range d.nodes {
		peers = append(peers, o.id+"="+o.raftAddr())
	}
	// Nothing listens on the peer addresses, because Raft uses an in-memory transport.
	cfg.Cluster.Peers, cfg.Cluster.RaftListen = strings.Join(peers, ","), "127.0.0.1:0"
	ready := make(chan string, 1)
	server, err := node.New(cfg, node.Deps{
		OpenStore: func(ctx context.Context) (kv.Store, error) { return d.openStore(ctx, n) },
		StoreKind: d.opt.Store.Kind, Prefix: d.opt.Store.KeyPrefix(), Version: d.opt.Version,
		Log:     zerolog.New(d.opt.Screen.Err).Level(zerolog.ErrorLevel).With().Timestamp().Logger(),
		OnReady: func(url string) { ready <- url },
		Raft: func() (election.Parts, error) {
			return election.Parts{Transport: n.raftTransport, Logs: n.raftStore, Stable: n.raftStore}, nil
		},
		PeerTransport: &peerTransport{d: d, from: n, next: &http.Transport{MaxIdleConnsPerHost: 4}},
	})
	if err != nil {
		return err
	}
	ctx, n.stop = context.WithCancel(ctx)
	go func() {
		err := server.Run(ctx)
		if n.dead.Err() == nil {
			d.abort(err)
		} else {
			err = nil // errors of a killed node are expected
		}
		n.done <- err
	}()
	select {
	case n.url = <-ready:
		if u, err := url.Parse(n.url); err == nil {
			d.byHost.Store(u.Host, n)
		}
		return nil
	case err := <-n.done:
		n.done <- err
		return fmt.Errorf("demo: start node: %w", err)
	}
}

// restartKilled starts a new node in the place of each killed one. No call may be in flight.
func (d *cluster) restartKilled(ctx context.Context) error {
	for i, old := range d.nodes {
		if old.dead.Err() == nil {
			continue
		}
		stopped := <-old.done

		n := newMember(old.id, electionTimeout(d.share))
		n.raftStore = old.raftStore // a node must remember its votes
		d.nodes[i] = n
		d.link(n, true)
		if err := errors.Join(stopped, old.raftTransport.Close(), d.start(ctx, n)); err != nil {
			return err
		}
	}
	return nil
}

// close stops all nodes and closes the store.
func (d *cluster) close() error {
	var errs []error
	for _, n := range d.nodes {
		d.link(n, false) // prevents a leadership transfer during shutdown
	}
	for _, n := range d.nodes {
		if n.stop != nil {
			n.resume()
			n.stop()
		}
	}
	for _, n := range d.nodes {
		if n.stop != nil {
			errs = append(errs, <-n.done)
		}
		errs = append(errs, n.raftTransport.Close())
		n.kill()
	}
	return errors.Join(append(errs, d.engine.Close())...)
}

// pause blocks the node's transactions and peer calls until resume is called.
func (n *member) pause() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.resumed = make(chan struct{})
}

func (n *member) resume() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.resumed != nil {
		close(n.resumed)
		n.resumed = nil
	}
}

var errKilled = errors.New("the node was killed by the demo")

// waitIfPaused blocks while the node is paused, and returns errKilled if it was killed.
func (n *member) waitIfPaused() error {
	n.mu.Lock()
	resumed := n.resumed
	n.mu.Unlock()
	if resumed != nil {
		<-resumed
	}
	if n.dead.Err() != nil {
		return errKilled
	}
	return nil
}

// memberStore wraps the shared store so that a node's access can be paused or cut.
type memberStore struct {
	kv.Store
	n      *member
	shared bool // the other nodes use the same Store
}

// openStore returns a node's view of the store. On PostgreSQL each node needs its own connections, because the
// transactions of a paused node keep theirs.
func (d *cluster) openStore(ctx context.Context, n *member) (kv.Store, error) {
	if d.opt.Store.Kind != "postgres" {
		return memberStore{Store: d.engine, n: n, shared: true}, nil
	}
	engine, err := d.opt.Store.Open(ctx, false)
	return memberStore{Store: engine, n: n}, err
}

// Begin starts a transaction.
func (s memberStore) Begin(ctx context.Context) (kv.Tx, error) {
	if s.n.waitIfPaused() != nil {
		return nil, &kv.Error{Code: kv.CodeClosed, Op: "begin", Cause: errKilled}
	}
	tx, err := s.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return memberTx{tx, s.n}, nil
}

// Close leaves a shared store open for the other nodes.
func (s memberStore) Close() error {
	if s.shared {
		return nil
	}
	return s.Store.Close()
}

type memberTx struct {
	kv.Tx
	n *member
}

// Commit commits the transaction unless the node has been killed.
func (t memberTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if t.n.waitIfPaused() != nil {
		return kv.Stamp{}, &kv.Error{Code: kv.CodeClosed, Op: "commit", Cause: errKilled}
	}
	return t.Tx.Commit(ctx)
}

// send sends a request to the node. The request is cancelled if the node is killed.
func (n *member) send(next http.RoundTripper, r *http.Request) (*http.Response, error) {
	if n.dead.Err() != nil {
		return nil, errKilled
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(n.dead, func() { cancel(errKilled) })
	res, err := next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		stop()
		cancel(nil)
		return nil, err
	}
	res.Body = &cleanupBody{res.Body, func() { stop(); cancel(nil) }}
	return res, nil
}

// cleanupBody is a response body that releases the request's context on Close.
type cleanupBody struct {
	io.ReadCloser
	cleanup func()
}

// Close closes the body and runs the cleanup function.
func (b *cleanupBody) Close() error {
	defer b.cleanup()
	return b.ReadCloser.Close()
}

// peerTransport carries one node's requests to its peers.
type peerTransport struct {
	d    *cluster
	from *member
	next *http.Transport
}

// RoundTrip implements http.RoundTripper.
func (w *peerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := w.from.waitIfPaused(); err != nil {
		return nil, err
	}
	if to, ok := w.d.byHost.Load(r.URL.Host); ok {
		return to.(*member).send(w.next, r) //nolint:errcheck // the map holds only *member values
	}
	return w.next.RoundTrip(r)
}

// CloseIdleConnections closes the idle connections of the underlying transport.
func (w *peerTransport) CloseIdleConnections() { w.next.CloseIdleConnections() }

// balancer is a round-robin load balancer that fails over to another node on error. Resending is safe because all
// commands are idempotent.
type balancer struct {
	d    *cluster
	next *http.Transport
}

// RoundTrip tries the live nodes in turn until one responds.
func (b *balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
		_ = r.Body.Close()
	}
	var lastErr error
	for range 2 * nodeCount {
		n := b.d.nodes[b.d.roundRobin.Add(1)%nodeCount]
		if n.dead.Err() != nil {
			continue
		}
		res, err := b.try(n, r, body)
		if err == nil || r.Context().Err() != nil {
			return res, err
		}
		lastErr = err
	}
	return nil, fmt.Errorf("no node responded: %w", lastErr)
}

// try sends a request to one node. It buffers a unary response, so that a truncated body counts as a failure.
func (b *balancer) try(n *member, r *http.Request, body []byte) (*http.Response, error) {
	u, err := url.Parse(n.url)
	if err != nil {
		return nil, err
	}
	out := r.Clone(r.Context())
	out.URL.Scheme, out.URL.Host, out.Host = u.Scheme, u.Host, ""
	if body != nil {
		out.Body = io.NopCloser(bytes.NewReader(body))
	}
	res, err := n.send(b.next, out)
	if err != nil || strings.HasPrefix(res.Header.Get("Content-Type"), "application/connect+") {
		return res, err // streams, such as Audit, are not buffered
	}
	raw, err := io.ReadAll(res.Body)
	_ = res.Body.Close()
	if err != nil {
		return nil, err
	}
	if n.dead.Err() != nil {
		return nil, errKilled // discard the response of a node that was killed meanwhile
	}
	res.Body = io.NopCloser(bytes.NewReader(raw))
	return res, nil
}

// CloseIdleConnections closes the idle connections of the underlying transport.
func (b *balancer) CloseIdleConnections() { b.next.CloseIdleConnections() }
