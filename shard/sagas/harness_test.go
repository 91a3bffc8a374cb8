package sagas_test

import (
	"context"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const tenant = "t1"

// node is the saga-related part of a node. stop simulates a crash: in-flight work is not written.
type node struct {
	*sagas.Runner
	index *due.Store
	stop  func()
}

func newNode(t testing.TB, st *storetest.Store, to sagas.Participants, before ...func(sagas.Executor) sagas.Executor) *node {
	t.Helper()
	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		t.Fatal(err)
	}
	var does sagas.Executor = exec
	for _, wrap := range before {
		does = wrap(does)
	}
	n := &node{Runner: sagas.New(st.Due, does, to, zerolog.Nop()), index: st.Due}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = n.Run(ctx) }()
	n.stop = func() { cancel(); <-done }
	t.Cleanup(func() {
		n.stop()
		_ = exec.Drain(context.Background())
	})
	return n
}

// pass resumes the due sagas, as the leader's scan does.
func (n *node) pass(ctx context.Context) error {
	owners, err := n.index.DueOwners(ctx, due.LaneSagas, queue.Place{}, 1)
	if err != nil || len(owners) == 0 {
		return err
	}

	_, err = n.Due(ctx, tenant, queue.MaxBatch)
	return err
}

// finish advances the clock from one due time to the next until a saga ends or needs an operator.
func (n *node) finish(t testing.TB, st *storetest.Store, id string) *saga.Saga {
	t.Helper()
	for range 500 {
		n.Idle()
		if err := n.pass(context.Background()); err != nil {
			t.Fatal(err)
		}
		n.Idle()
		s, err := st.Due.Saga(context.Background(), saga.Key{Tenant: tenant, ID: id})
		if err != nil {
			t.Fatal(err)
		}
		if s.Finished() || s.Due.IsZero() {
			return s
		}
		if wait := s.Due.Sub(st.Due.Now()); wait > 0 {
			st.Clock.Advance(wait)
		}
	}
	t.Fatalf("saga %s does not end", id)
	return nil
}

func request(t testing.TB, id, definition string) saga.Request {
	t.Helper()
	d, r := saga.Parse(definition)
	if r != nil {
		t.Fatal(r)
	}
	return saga.Request{Key: saga.Key{Tenant: tenant, ID: id}, Definition: d, Signer: saga.Signer{ID: "k1", Secret: "secret"}}
}

func budget(st *storetest.Store) {
	wallet := storetest.Create("CREDITS", 1, ledger.Policy{})
	wallet.Kind = ledger.KindWallet
	st.Must(storetest.Create("SPRING", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SPRING", "f", 100_000), wallet, storetest.OnBudget(ledger.OpFund, "CREDITS", "g", 1000))
}
