package node

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// flashSale is one hot budget and many wallets, in fake time. It is also the receiver of their events.
type flashSale struct {
	*testing.T
	cfg    Config
	engine kv.Store
	counts func() kvtest.Counts
	store  *storetest.Store
	// till runs the commands, and no scanner. The last of nodes leads.
	till  *components
	nodes []*trioNode
	// files is the archive location of the nodes that start next. If it is nil, each has its own.
	files *storetest.Files

	wallets, orders int

	mu     sync.Mutex
	events map[event.Position]bool
}

func onFlashSale(t *testing.T, wallets int, run func(*flashSale)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		counter := kvtest.Counting(testengine.Embedded(t, vfs.NewMem(), nil))
		s := &flashSale{T: t, cfg: DefaultConfig(), engine: counter, counts: counter.Counts, wallets: wallets, events: map[event.Position]bool{}}
		s.cfg.Reconcile.Grace = 5 * time.Second
		s.store = storetest.Open(t, counter, store.Options{Now: time.Now})

		_, s.till = s.assemble("till", counter)
		defer s.till.exec.Drain(context.Background())

		creates := []ledger.Command{storetest.Create("sale", 1, ledger.Policy{})}
		funds := []ledger.Command{storetest.OnBudget(ledger.OpFund, "sale", "sale", 1e9)}
		for i := range wallets {
			create := storetest.Create(fmt.Sprint("w", i), 1, ledger.Policy{})
			create.Kind = ledger.KindWallet
			creates = append(creates, create)
			funds = append(funds, storetest.OnBudget(ledger.OpFund, create.Budget.Key, create.Budget.Key, 1e6))
		}
		s.do(creates)
		s.do(funds)

		run(s)
	})
}

func (s *flashSale) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

func (s *flashSale) do(cmds []ledger.Command) {
	s.Helper()
	for _, reply := range s.till.internal.DoAll(s.Context(), cmds) {
		s.check(reply.Err)
	}
}

func (s *flashSale) assemble(id string, engine kv.Store) (*Node, *components) {
	cfg := s.cfg
	cfg.NodeID = id
	n, err := New(cfg, Deps{
		OpenStore:   func(context.Context) (kv.Store, error) { return engine, nil },
		OpenArchive: func(context.Context, string) (archive.Files, error) { return cmp.Or(s.files, &storetest.Files{}), nil },
		StoreKind:   fdbKind, Prefix: s.store.Keys.Prefix, Log: zerolog.Nop(),
	})
	s.check(err)

	p, err := n.assemble(s.Context(), engine)
	s.check(err)

	open := func(context.Context, *schema.Sink) (sink.Sink, error) { return s, nil }
	p.relay, err = relay.New(cfg.Relay, p.ledger.Outbox, p.signals, open, id, zerolog.Nop())
	s.check(err)
	return n, p
}

func (s *flashSale) createSink() {
	all := schema.Sink{SinkID: schema.SinkID{Tenant: "t1", Name: "all"}, Filter: event.Filter{Tenant: "t1"}}
	_, _, err := s.store.Outbox.CreateSink(s.Context(), all, outbox.From{})
	s.check(err)
}

// startCluster starts a sink and three nodes.
func (s *flashSale) startCluster() {
	s.createSink()
	for i := range 3 {
		s.startNode(fmt.Sprint("n", i))
	}
	s.settle()
}

func (s *flashSale) startNode(id string) {
	o := &trioNode{id: id, wire: &peerLink{}, store: &killableStore{Store: s.engine}}
	n, p := s.assemble(o.id, o.store)
	o.parts = p
	o.running = start(s.T, n, func(ctx context.Context) error {
		return n.serve(ctx, &silentListener{closed: make(chan struct{})}, p)
	})

	s.nodes = append(s.nodes, o)
	time.Sleep(time.Second)
}

// settle waits for a change of the leader, and then for a pass of every follower.
func (s *flashSale) settle() { time.Sleep(45 * time.Second) }

// oneLine returns the lines of an order of one hat.
func oneLine(price int64) []ledger.PricedLine {
	return []ledger.PricedLine{{ID: "hat", Quantity: 1, Price: price}}
}

// sell runs n checkouts, each with the hot budget and a wallet. They write four entries each.
func (s *flashSale) sell(n int) {
	var holds, commits []ledger.Command
	for range n {
		key := ledger.OrderKey{Tenant: "t1", Order: fmt.Sprint("o", s.orders)}
		cart := &ledger.OrderCommand{Revision: 1, Total: new(int64(100)), Lines: oneLine(100), Currency: "BRL", Benefits: []ledger.CartBenefit{
			{Key: "coupon", Budget: storetest.Budget("sale"), Amount: 1, Currency: "BRL"},
			{Key: "credit", Budget: storetest.Budget(fmt.Sprint("w", s.orders%s.wallets)), Amount: 1, Currency: "BRL", Wallet: true},
		}}
		holds = append(holds, ledger.Command{Op: ledger.OpHoldOrder, Key: key, Order: cart, TTL: time.Hour})
		commits = append(commits, ledger.Command{Op: ledger.OpCommitOrder, Key: key, ID: key.Order, Order: &ledger.OrderCommand{Revision: 1, Paid: true}})
		s.orders++
	}
	s.do(holds)
	s.do(commits)
}

// followerWork holds the values of coffer_follower_work_total.
type followerWork struct {
	byNode, byFollower map[string]int
	total              int
}

// workOf returns what the followers do because of an action.
func (s *flashSale) workOf(action func()) followerWork {
	w := followerWork{byNode: map[string]int{}, byFollower: map[string]int{}}
	add := func(sign int) {
		for _, o := range s.nodes {
			for name, status := range o.parts.followerStatuses(new(o.parts.relay.Status(s.Context()))) {
				w.byNode[o.id] += sign * int(status.work)
				w.byFollower[name] += sign * int(status.work)
				w.total += sign * int(status.work)
			}
		}
	}

	add(-1)
	action()
	s.settle()
	add(1)
	return w
}

func (s *flashSale) want(what string, got, want int) {
	s.Helper()
	if got != want {
		s.Errorf("%s: %d, want %d", what, got, want)
	}
}

func (s *flashSale) distinctEvents() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.events)
}

func (s *flashSale) Deliver(_ context.Context, e *event.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events[e.At] = true
	return nil
}

func (*flashSale) Limits() sink.Limits        { return sink.Limits{AtOnce: 16, Failures: 3} }
func (*flashSale) Ping(context.Context) error { return nil }
func (*flashSale) Close() error               { return nil }
