package sagas_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/outbound/participants"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
	"github.com/coffer-ledger/coffer/rpc/receiver"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/facts"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const tenant = "t1"

// services delivers messages to in-process participants, which survive node crashes.
type services struct {
	participanttest.Service
	// drop, if not nil, selects the messages that are lost.
	drop func(b saga.Body) bool
	// response, if not empty, overrides every participant's response.
	response string
}

// Call implements sagas.Caller.
func (s *services) Call(_ context.Context, _ string, _ receiver.Key, _ string, raw []byte) (string, error) {
	var b saga.Body
	if err := json.Unmarshal(raw, &b); err != nil {
		return "", err
	}
	if s.drop != nil && s.drop(b) {
		return "", errors.New("connection reset")
	}
	status, answer := s.Take(b)
	if status != http.StatusOK {
		return "", &sink.RejectedError{Reason: http.StatusText(status)}
	}
	return cmp.Or(s.response, answer), nil
}

// node is the saga-related part of a node. stop simulates a crash: in-flight work is not written.
type node struct {
	*participants.Runner
	work *scan.Work
	stop func()
}

func newNode(t testing.TB, st *storetest.Store, to participants.Caller, before ...func(participants.Executor) participants.Executor) *node {
	t.Helper()
	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		t.Fatal(err)
	}
	facts, err := facts.New(facts.DefaultConfig(), st.Due, exec, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	var does participants.Executor = exec
	for _, wrap := range before {
		does = wrap(does)
	}
	n := &node{Runner: participants.New(st.Due, does, to, zerolog.Nop())}
	if n.work, err = scan.NewWork(scan.DefaultWorkConfig(), st.Due, facts, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	n.work.Handle(due.LaneSagas, n.Due)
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

// finish advances the clock from one due time to the next until a saga ends or needs an operator.
func (n *node) finish(t testing.TB, st *storetest.Store, id string) *saga.Saga {
	t.Helper()
	for range 500 {
		n.Idle()
		if err := n.work.Pass(context.Background()); err != nil {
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
	return saga.Request{Key: saga.Key{Tenant: tenant, ID: id}, Definition: d, Signer: saga.Signer{ID: "k1", Secret: participanttest.Secret}}
}

func budget(st *storetest.Store) {
	wallet := storetest.Create("CREDITS", 1, ledger.Policy{})
	wallet.Kind = ledger.KindWallet
	st.Must(storetest.Create("SPRING", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SPRING", "f", 100_000), wallet, storetest.OnBudget(ledger.OpFund, "CREDITS", "g", 1000))
}
