package blackbox

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/internal/outbound/participants"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

const (
	compensating = cofferv1.SagaState_SAGA_STATE_COMPENSATING
	completed    = cofferv1.SagaState_SAGA_STATE_COMPLETED
	compensated  = cofferv1.SagaState_SAGA_STATE_COMPENSATED
)

// service runs a participant and returns its URL.
func (w *world) service(s *participanttest.Service) string {
	srv := httptest.NewServer(s)
	w.Cleanup(srv.Close)
	return srv.URL
}

// runner returns a saga runner.
func (w *world) runner() *sagas.Runner {
	return sagas.New(w.store.Due, w.exec, participants.New(outbound.NewCaller(outbound.Deps{Private: true})), zerolog.Nop())
}

// begin starts a saga from abbreviated step definitions, in which URL stands for the service's URL.
func (w *world) begin(id, url, steps string) {
	w.Helper()
	definition := `{"name":"checkout","steps":[` + strings.ReplaceAll(steps, "URL", `"insecure":true,"url":"`+url+`"`) + `]}`
	if rest, timed := strings.CutPrefix(steps, "timeout "); timed {
		limit, steps, _ := strings.Cut(rest, ": ")
		definition = `{"name":"checkout","timeout":"` + limit + `","steps":[` + strings.ReplaceAll(steps, "URL", `"insecure":true,"url":"`+url+`"`) + `]}`
	}
	_, err := w.client.StartSaga(context.Background(), &cofferv1.StartSagaRequest{
		SagaId: id, Definition: definition, SigningKey: &cofferv1.WebhookKey{Id: "k1", Secret: participanttest.Secret},
	})
	if err != nil {
		w.Fatal(err)
	}
}

// becomes runs the scanner, without advancing the clock, until a saga meets a condition. It returns the saga.
func (w *world) becomes(id string, is func(*cofferv1.Saga) bool) *cofferv1.Saga {
	w.Helper()
	for range 20_000 {
		if err := w.work.Pass(context.Background()); err != nil {
			w.Fatal(err)
		}
		s, err := w.client.GetSaga(context.Background(), id)
		if err != nil {
			w.Fatal(err)
		}
		if is(s) {
			return s
		}
		pause.For(context.Background(), time.Millisecond)
	}
	s, _ := w.client.GetSaga(context.Background(), id)
	w.Fatalf("saga %s stays %s:\n%v", id, s.GetState(), s.GetStory())
	return nil
}

func is(state cofferv1.SagaState) func(*cofferv1.Saga) bool {
	return func(s *cofferv1.Saga) bool { return s.GetState() == state }
}

// stepOf returns a step's state without the enum prefix.
func stepOf(s *cofferv1.Saga, name string) string {
	for _, p := range s.GetSteps() {
		if p.GetStep() == name {
			return strings.TrimPrefix(p.GetState().String(), "SAGA_STEP_STATE_")
		}
	}
	return ""
}

// S26: the saga times out while an applied step has not yet responded. The saga does not end until that step is
// compensated.
func TestSagaOutOfTimeWaitsForTheAnswer(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		answer := make(chan struct{})
		to := &participanttest.Service{After: func(b saga.Body) int {
			if b.Message == saga.Try {
				<-answer
			}
			return 0
		}}
		w.begin("o", w.service(to), `timeout 1m: {"name":"payment",URL,"timeout":"2m"}`)
		w.store.Clock.Advance(61 * time.Second)
		if s := w.becomes("o", is(compensating)); stepOf(s, "payment") != "TRYING" || s.GetEndTime() != nil {
			t.Errorf("%v", s)
		}
		close(answer)
		if s := w.becomes("o", is(compensated)); stepOf(s, "payment") != "CANCELLED" || len(to.Standing()) != 0 || s.GetReason() != "it did not finish within 1m0s" {
			t.Errorf("%v, %v", s, to.Standing())
		}
	})
}

// A step responds after its timeout. It has been retried with the same key by then, and counts once.
func TestSagaStepAnswersAfterItsTimeout(t *testing.T) {
	onEngine(t, func(w *world) {
		late := make(chan struct{})
		defer close(late)
		var n atomic.Int64
		to := &participanttest.Service{After: func(saga.Body) int {
			if n.Add(1) == 1 {
				<-late
			}
			return 0
		}}
		w.begin("o", w.service(to), `{"name":"payment",URL,"timeout":"100ms"}`)
		w.becomes("o", func(s *cofferv1.Saga) bool { return s.GetSteps()[0].GetError() != "" })
		retried := func(s *cofferv1.Saga) bool { // on a busy machine a retry can time out, too
			if s.GetSteps()[0].GetError() != "" && s.GetDueTime().AsTime().After(w.store.Now()) {
				w.store.Clock.Advance(time.Second)
			}
			return s.GetState() == completed
		}
		w.store.Clock.Advance(time.Minute)
		if s := w.becomes("o", retried); to.Effects()["o/payment"] != 1 || s.GetSteps()[0].GetResult() != `{"ref":"r-payment"}` {
			t.Errorf("%v, %v", s, to.Effects())
		}
	})
}

// S27: a saga is canceled after two of its four steps. Both are compensated, even on another node.
func TestCancelledSagaIsUndone(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, nil)
		to := &participanttest.Service{}
		w.begin("o", w.service(to), `{"name":"benefit","command":"reserve","with":{"benefit_key":"coupon:A","budget":"SPRING","amount_minor":100,"currency":"BRL","ttl":"15m"}},
			{"name":"payment",URL},{"name":"shipment","queue":"shipments"},{"name":"mail",URL}`)
		w.becomes("o", func(s *cofferv1.Saga) bool { return stepOf(s, "shipment") == "TRYING" })
		w.expect(b, 1000, 900, 100, 0, 0)
		if s, err := w.client.CompensateSaga(context.Background(), "o", "the customer changed his mind"); err != nil || s.GetState() != compensating {
			t.Fatalf("%v %v", s, err)
		}
		s := w.becomes("o", is(compensated))
		if stepOf(s, "benefit") != "CANCELLED" || stepOf(s, "payment") != "CANCELLED" || stepOf(s, "shipment") != "REFUSED" || stepOf(s, "mail") != "SKIPPED" {
			t.Errorf("%v", s.GetSteps())
		}
		w.expect(b, 1000, 1000, 0, 0, 0)
		if jobs, err := w.client.Lease(context.Background(), &cofferv1.LeaseRequest{Queue: "shipments", Worker: "w"}); err != nil || len(jobs) != 0 || len(to.Standing()) != 0 {
			t.Errorf("%v %v %v", jobs, err, to.Standing())
		}
		if _, err := w.client.StopSaga(context.Background(), "o", "x"); err == nil {
			t.Error("a saga that is over is stopped")
		}
	})
}

// Like S27, but the node stops during a compensation call. Another node compensates the rest.
func TestCancelledSagaIsUndoneByAnotherNode(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, nil)
		stopped := make(chan struct{})
		stop := sync.OnceFunc(func() { w.stopSagas(); close(stopped) })
		to := &participanttest.Service{After: func(b saga.Body) int {
			if b.Message == saga.Cancel {
				go stop()
				<-stopped // the compensation's response is lost
			}
			return 0
		}}
		w.begin("o", w.service(to), `{"name":"benefit","command":"reserve","with":{"benefit_key":"coupon:A","budget":"SPRING","amount_minor":100,"currency":"BRL","ttl":"15m"}},
			{"name":"payment",URL},{"name":"shipment","queue":"shipments"},{"name":"mail",URL}`)
		w.becomes("o", func(s *cofferv1.Saga) bool { return stepOf(s, "shipment") == "TRYING" })
		if _, err := w.client.CompensateSaga(context.Background(), "o", "the customer changed his mind"); err != nil {
			t.Fatal(err)
		}
		<-stopped
		other := w.runner()
		w.work.Handle(due.LaneSagas, other.Due)
		w.background(other.Run)
		if s := w.becomes("o", is(compensating)); stepOf(s, "payment") != "CANCELLING" || stepOf(s, "benefit") != "DONE" {
			t.Errorf("%v", s.GetSteps())
		}
		w.store.Clock.Advance(time.Minute) // no response arrives
		w.becomes("o", func(s *cofferv1.Saga) bool { return s.GetSteps()[1].GetError() != "" || s.GetEndTime() != nil })
		w.store.Clock.Advance(time.Minute)
		if s := w.becomes("o", is(compensated)); stepOf(s, "benefit") != "CANCELLED" || stepOf(s, "payment") != "CANCELLED" || len(to.Standing()) != 0 {
			t.Errorf("%v, %v", s.GetSteps(), to.Standing())
		}
		w.expect(b, 1000, 1000, 0, 0, 0)
	})
}

// S28: one of two parallel steps fails while the other is running. The other's success is compensated whenever it
// arrives.
func TestSagaUndoesWhatSucceedsLate(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		slow := make(chan struct{})
		to := &participanttest.Service{Before: func(b saga.Body) int {
			switch {
			case b.Step == "b" && b.Message == saga.Try:
				return http.StatusConflict
			case b.Step == "a" && b.Message == saga.Try:
				<-slow
			}
			return 0
		}}
		w.begin("o", w.service(to), `{"name":"a",URL},{"name":"b","after":[],URL}`)
		if s := w.becomes("o", is(compensating)); stepOf(s, "a") != "TRYING" || stepOf(s, "b") != "REFUSED" {
			t.Errorf("%v", s.GetSteps())
		}
		close(slow)
		if s := w.becomes("o", is(compensated)); stepOf(s, "a") != "CANCELLED" || to.Effects()["o/a"] != 1 || len(to.Standing()) != 0 {
			t.Errorf("%v, %v, %v", s.GetSteps(), to.Effects(), to.Standing())
		}
	})
}

// S29: a definition changes while ten sagas wait before their second step. They finish with the old definition, and
// new sagas use the new one.
func TestSagasKeepTheirDefinition(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		var open atomic.Bool
		to := &participanttest.Service{Before: func(b saga.Body) int {
			if b.Step == "first" && !open.Load() {
				return http.StatusServiceUnavailable
			}
			return 0
		}}
		url := w.service(to)
		for i := range 10 {
			w.begin(fmt.Sprint("old-", i), url, `{"name":"first",URL},{"name":"second",URL}`)
		}
		for i := range 10 {
			w.becomes(fmt.Sprint("old-", i), func(s *cofferv1.Saga) bool { return s.GetSteps()[0].GetError() != "" })
		}
		open.Store(true)
		w.begin("new", url, `{"name":"first",URL},{"name":"other",URL}`)
		w.becomes("new", is(completed))
		w.store.Clock.Advance(time.Minute)
		want := map[string]int{"new/first": 1, "new/other": 1}
		for i := range 10 {
			id := fmt.Sprint("old-", i)
			w.becomes(id, is(completed))
			want[id+"/first"], want[id+"/second"] = 1, 1
		}
		if got := to.Effects(); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("effects %v, want %v", got, want)
		}
		_, err := w.client.StartSaga(context.Background(), &cofferv1.StartSagaRequest{SagaId: "new", Definition: `{"name":"x","steps":[{"name":"a","queue":"q"}]}`})
		if d := w.refused(err, ledger.IdempotencyConflict); !slices.Equal(d.GetDifferingFields(), []string{"definition"}) {
			t.Errorf("%v", d)
		}
	})
}

// S30: sagas start while nodes that all scan for due work start and stop. Each step has one key and one effect, and
// each transition is written once.
func TestSagasWhileNodesComeAndGo(t *testing.T) {
	long.Test(t)
	t.Parallel()
	onEngine(t, func(w *world) {
		to := &participanttest.Service{}
		url := w.service(to)
		const n = 24
		var wg sync.WaitGroup
		done := make(chan struct{})
		for range 2 {
			wg.Go(func() {
				for {
					select {
					case <-done:
						return
					default:
						w.comeAndGo()
					}
				}
			})
		}
		for i := range n {
			const again = `"retry":{"attempts":1000,"first":"1ms","longest":"1ms"}` // a stopping node aborts its calls
			w.begin(fmt.Sprint("o-", i), url, `{"name":"a",URL,`+again+`},{"name":"b","after":[],URL,`+again+`},{"name":"c","after":["a","b"],URL,`+again+`}`)
		}
		for i := range n {
			id := fmt.Sprint("o-", i)
			s := w.becomes(id, func(s *cofferv1.Saga) bool { // calls begun by a stopped node are retried
				w.store.Clock.Advance(100 * time.Millisecond)
				return s.GetState() == completed
			})
			seen := map[string]int{}
			for _, e := range s.GetStory() {
				seen[e.GetText()]++
			}
			for text, times := range seen {
				if times != 1 {
					t.Errorf("saga %s tells %d times: %s", id, times, text)
				}
			}
		}
		close(done)
		wg.Wait()
		if got := to.Effects(); len(got) != 3*n {
			t.Errorf("%d keys, want %d", len(got), 3*n)
		}
		for key, times := range to.Effects() {
			if times != 1 {
				t.Errorf("%s took effect %d times", key, times)
			}
		}
	})
}

// comeAndGo runs a node that adopts due sagas and then stops.
func (w *world) comeAndGo() {
	other := w.runner()
	work, err := scan.NewWork(scan.DefaultWorkConfig(), w.store.Due, w.facts, zerolog.Nop())
	if err != nil {
		w.Error(err)
		return
	}
	work.Handle(due.LaneSagas, other.Due)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = other.Run(ctx) }()
	_ = work.Pass(ctx)
	cancel()
	<-done
}

// A worker runs a step and its compensation. Clients cannot enqueue tasks on behalf of a saga.
func TestSagaStepsOfWorkers(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		to := &participanttest.Service{Before: func(b saga.Body) int {
			if b.Step == "payment" {
				return http.StatusConflict
			}
			return 0
		}}
		w.begin("o", w.service(to), `{"name":"stock","queue":"stock","with":{"order":"${id}"}},{"name":"payment",URL}`)
		for _, want := range []string{"try", "cancel"} {
			var jobs []*cofferv1.QueueJob
			w.becomes("o", func(*cofferv1.Saga) (ok bool) {
				jobs, _ = w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "stock", Worker: "w", Lease: durationpb.New(time.Minute)})
				return len(jobs) == 1
			})
			var b saga.Body
			if err := json.Unmarshal(jobs[0].GetPayload(), &b); err != nil || string(b.Message) != want || b.Key != "o/stock" || string(b.With) != `{"order":"o"}` {
				t.Errorf("%v: %s", err, jobs[0].GetPayload())
			}
			if _, err := w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "stock", JobId: jobs[0].GetJobId(), LeaseToken: jobs[0].GetLeaseToken()}); err != nil {
				t.Fatal(err)
			}
		}
		if s := w.becomes("o", is(compensated)); stepOf(s, "stock") != "CANCELLED" || stepOf(s, "payment") != "REFUSED" {
			t.Errorf("%v", s)
		}
		got, err := w.client.Enqueue(ctx, "stock", &cofferv1.NewJob{JobId: "$saga/o/stock/try"})
		if err != nil || got[0].GetError().GetField() != "jobs[0].job_id" {
			t.Errorf("a job in the name of a saga: %v %v", got, err)
		}
	})
}

// An order's timeline lists its sagas, even if their ids differ from the order's.
func TestOrderTellsOfItsSagas(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.budget("SPRING", 1, 1000, nil)
		w.begin("g-1", "", `{"name":"benefit","command":"reserve","with":{"order_id":"o","benefit_key":"coupon:A","budget":"SPRING","amount_minor":100,"currency":"BRL","ttl":"15m"}}`)
		w.becomes("g-1", is(completed))
		w.begin("g-2", "", `{"name":"spend","command":"commit","with":{"order_id":"o","benefit_key":"coupon:A"}},{"name":"benefit","command":"reserve","with":{"order_id":"o","benefit_key":"coupon:B","budget":"none","amount_minor":100,"currency":"BRL","ttl":"15m"}}`)
		w.becomes("g-2", is(compensated))
		ex, err := w.client.ExplainOrder(context.Background(), "o", "")
		if err != nil {
			t.Fatal(err)
		}
		timelineOf := map[string]string{}
		for _, e := range ex.GetTimeline() {
			timelineOf[e.GetText()] = e.GetAbout() + " " + e.GetAboutId()
		}
		for text, about := range map[string]string{
			"saga g-1 (checkout): benefit is done": "saga g-1", "saga g-2 (checkout): spend is undone": "saga g-2", "saga g-2 (checkout): compensation begins: step benefit failed": "saga g-2",
		} {
			if timelineOf[text] != about {
				t.Errorf("%q is about %q, want %q:\n%v", text, timelineOf[text], about, ex.GetTimeline())
			}
		}
	})
}
