package sagas_test

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

// A message is sent only after it is recorded as sent. If storing the first step's reply has an unknown outcome, the
// second step does not start.
func TestNothingIsSentThatIsNotWritten(t *testing.T) {
	st, to := storetest.New(t), &services{}
	n := newNode(t, st, to)
	st.NextCommits(embedded.FaultNone, embedded.FaultTimeoutLate)
	if _, _, err := n.Start(t.Context(), request(t, "o", `{"name":"x","steps":[{"name":"a","url":"https://a.example"},{"name":"b","url":"https://a.example"}]}`)); err != nil {
		t.Fatal(err)
	}
	n.Idle()
	if got := slices.Sorted(maps.Keys(to.Effects())); !slices.Equal(got, []string{"o/a"}) {
		t.Errorf("took effect: %v, want o/a alone", got)
	}
	if s := n.finish(t, st, "o"); s.Status() != saga.Completed || to.Effects()["o/b"] != 1 {
		t.Errorf("%s, %v", s.Status(), to.Effects())
	}
}

// Other clients commit, partly refund or have already reserved the saga's orders. The saga ends without touching
// their effects.
func TestOthersAreFaster(t *testing.T) {
	const reserve = `{"name":"benefit","command":"reserve","confirm":true,"with":{"benefit_key":"coupon","budget":"SPRING","amount_minor":1250,"currency":"BRL","ttl":"15m"}}`
	const commit = `{"name":"benefit","command":"commit","with":{"benefit_key":"coupon"}}`
	for name, tc := range map[string]struct {
		step           string
		before, during []ledger.Command
		refused        bool // the next step is rejected
		lost           int  // number of lost ledger replies
		want           saga.Status
		reserved, paid int64
	}{
		"committed before the saga confirms": {reserve, nil, []ledger.Command{storetest.On(ledger.OpCommit, "o", "p-1", 0)}, false, 0, saga.Completed, 0, 1250},
		"released before the saga cancels":   {reserve, nil, []ledger.Command{storetest.On(ledger.OpRelease, "o", "", 0)}, true, 0, saga.Compensated, 0, 0},
		"refunded in part": {
			commit,
			[]ledger.Command{storetest.Reserve("SPRING", "o", 1250)},
			[]ledger.Command{storetest.On(ledger.OpReverse, "o", "r-1", 500)},
			true, 0, saga.Compensated, 0, 0,
		},
		"reserved by somebody else":                       {reserve, []ledger.Command{storetest.Reserve("SPRING", "o", 700)}, nil, false, 0, saga.Compensated, 700, 0},
		"reserved by somebody else, and no answer before": {reserve, []ledger.Command{storetest.Reserve("SPRING", "o", 700)}, nil, false, 1, saga.Compensated, 700, 0},
	} {
		t.Run(name, func(t *testing.T) {
			st, to := storetest.New(t), &services{}
			budget(st)
			st.Must(tc.before...)
			to.Before = func(b saga.Body) int {
				if b.Message != saga.Try {
					return 0
				}
				st.Must(tc.during...)
				if tc.refused {
					return http.StatusConflict
				}
				return 0
			}
			n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor { return &lossy{next, tc.lost} })
			if _, _, err := n.Start(t.Context(), request(t, "o", `{"name":"x","steps":[`+tc.step+`,{"name":"shipment","url":"https://ship.example"}]}`)); err != nil {
				t.Fatal(err)
			}
			s, total := n.finish(t, st, "o"), st.Totals(storetest.Budget("SPRING"))
			if s.Status() != tc.want || total.Reserved != tc.reserved || total.Committed-total.Reversed != tc.paid {
				t.Errorf("%s, balances %+v\n%s", s.Status(), total, story(s))
			}
			st.Audit()
		})
	}
}

// lossy drops the first replies.
type lossy struct {
	sagas.Executor
	left int
}

func (l *lossy) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	if l.left--; l.left >= 0 {
		return []ledger.Reply{{Err: &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "was lost"}}}
	}
	return l.Executor.DoAll(ctx, cmds)
}

// skips marks the first reserve as skipped, like a budget that lets orders proceed without the benefit.
type skips struct {
	sagas.Executor
	done bool
}

func (s *skips) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	if !s.done {
		s.done = true
		return []ledger.Reply{{Result: ledger.Result{Key: cmds[0].Key, Skipped: true}}}
	}
	return s.Executor.DoAll(ctx, cmds)
}

// A skipped benefit is retried, because the saga would otherwise have nothing to confirm.
func TestSkippedBenefitIsAskedForAgain(t *testing.T) {
	st := storetest.New(t)
	budget(st)
	n := newNode(t, st, &services{}, func(next sagas.Executor) sagas.Executor { return &skips{next, false} })
	if _, _, err := n.Start(t.Context(), request(t, "o", checkout)); err != nil {
		t.Fatal(err)
	}
	if s := n.finish(t, st, "o"); s.Status() != saga.Completed || st.Totals(storetest.Budget("SPRING")).Committed != 1250 {
		t.Errorf("%s\n%s", s.Status(), story(s))
	}
}

// Concurrent HTTP calls per node are limited. A call that gets no slot waits and counts as not sent.
func TestCallsAreBounded(t *testing.T) {
	st, to := storetest.New(t), &services{}
	n := newNode(t, st, to)
	free := n.Occupy(tenant)
	if _, _, err := n.Start(t.Context(), request(t, "o", `{"name":"x","steps":[{"name":"a","url":"https://a.example","timeout":"100ms"}]}`)); err != nil {
		t.Fatal(err)
	}
	n.Idle()
	if s, err := st.Due.Saga(t.Context(), saga.Key{Tenant: tenant, ID: "o"}); err != nil || len(to.Effects()) != 0 || s.Steps[0].Doubt || !strings.Contains(s.Steps[0].Error, "calls to services") {
		t.Errorf("%v, %+v, %v", err, s.Steps, to.Effects())
	}
	free()
	if s := n.finish(t, st, "o"); s.Status() != saga.Completed {
		t.Errorf("%s", s.Status())
	}
}

// A step's dead-lettered task is removed from its queue, because retrying it would redo compensated work.
func TestDeadJobOfAStepIsNotRetried(t *testing.T) {
	st := storetest.New(t)
	n := newNode(t, st, &services{})
	if _, _, err := n.Start(t.Context(), request(t, "o", `{"name":"x","steps":[{"name":"a","queue":"q","retry":{"attempts":1}}]}`)); err != nil {
		t.Fatal(err)
	}
	fail := func() {
		t.Helper()
		got, err := st.Due.Lease(t.Context(), queue.Place{Tenant: tenant, Queue: "q"}, 1, time.Minute, "w")
		if err != nil || len(got) != 1 {
			t.Fatal(got, err)
		}
		if _, err := st.Due.FailTask(t.Context(), got[0].Key, got[0].Token, "broken", true); err != nil {
			t.Fatal(err)
		}
	}
	fail() // the try
	if err := n.pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	fail() // the cancel
	if err := n.pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	s, err := st.Due.Saga(t.Context(), saga.Key{Tenant: tenant, ID: "o"})
	if err != nil || s.Status() != saga.NeedsReview {
		t.Fatalf("%v, %+v", err, s)
	}
	for message, code := range map[string]ledger.Code{"try": ledger.JobNotFound, "cancel": ""} {
		_, err := st.Due.ReplayTask(t.Context(), queue.Key{Tenant: tenant, Queue: "q", ID: queue.SagaPrefix + "o/a/" + message})
		if (err == nil) != (code == "") {
			t.Errorf("%s is retried: %v", message, err)
		}
	}
}
