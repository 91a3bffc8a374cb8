package sagas_test

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/saga"
	files "github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

// checkout has five steps, of which payment and stock run concurrently.
const checkout = `{"name": "checkout", "steps": [
	{"name": "benefit", "command": "reserve", "confirm": true, "with": {"benefit_key": "coupon", "budget": "SPRING", "amount_minor": 1250, "currency": "BRL", "ttl": "15m"}},
	{"name": "payment", "after": ["benefit"], "url": "https://pay.example/saga"},
	{"name": "stock", "after": ["benefit"], "url": "https://stock.example/saga", "confirm": true},
	{"name": "shipment", "after": ["payment", "stock"], "url": "https://ship.example/saga", "with": {"paid": "${payment.ref}"}},
	{"name": "mail", "url": "https://mail.example/saga", "final": true}
]}`

// credits has three ledger steps. Each entry is written before the saga's row records it.
const credits = `{"name": "credits", "steps": [
	{"name": "benefit", "command": "reserve", "with": {"benefit_key": "coupon", "budget": "SPRING", "amount_minor": 1250, "currency": "BRL", "ttl": "15m"}},
	{"name": "spend", "command": "commit", "with": {"benefit_key": "coupon"}},
	{"name": "charge", "after": ["benefit"], "command": "charge", "with": {"wallet": "CREDITS", "amount_minor": 300, "currency": "BRL"}},
	{"name": "shipment", "after": ["spend", "charge"], "url": "https://ship.example/saga"}
]}`

// A node is killed before and after each of its writes, and another node resumes. The saga ends completed or
// compensated. Each effect happens once and persists only if the saga completed.
func TestKilledAtEveryWrite(t *testing.T) {
	long.Test(t)
	for name, definition := range map[string]string{"checkout": checkout, "credits": credits} {
		for _, refused := range []string{"", "shipment"} {
			for _, kind := range []embedded.FaultKind{embedded.FaultUnknownLost, embedded.FaultUnknownLanded} {
				writes := 0
				for killed := true; killed; writes++ {
					killed = false
					// The subtest closes its store, whose connections would otherwise add up.
					t.Run(name, func(t *testing.T) { killed = killAt(t, definition, int64(writes), kind, refused) })
				}
				if writes < 8 {
					t.Errorf("only %d writes", writes)
				}
				t.Logf("%s, refused %q, fault %d: killed at each of %d writes", name, refused, kind, writes-1)
			}
		}
	}
}

func killAt(t *testing.T, definition string, at int64, kind embedded.FaultKind, refused string) (killed bool) {
	t.Helper()
	st, to := storetest.New(t), &services{}
	budget(st)
	to.Before = func(b saga.Body) int {
		if b.Step == refused && b.Message == saga.Try {
			return http.StatusConflict
		}
		return 0
	}
	first := newNode(t, st, to)
	var n atomic.Int64
	dead := make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	st.OnCommit(func() embedded.Fault {
		if n.Add(1)-1 != at {
			return embedded.Fault{}
		}
		cancel()
		go func() { defer close(dead); first.stop() }()
		<-first.Stopping()
		return embedded.Fault{Kind: kind}
	})
	req := request(t, "o-1", definition)
	_, _, err := first.Start(ctx, req)
	first.Idle()
	if killed = n.Load() > at; killed {
		<-dead
	} else if err != nil {
		t.Fatal(err)
	}
	st.OnCommit(nil)
	second := newNode(t, st, to)
	if _, _, err := second.Start(context.Background(), req); err != nil { // the client retries after getting no response
		t.Fatal(err)
	}
	s := second.finish(t, st, "o-1")
	want, spent, charged, effects := saga.Completed, int64(1250), int64(0), strings.Count(definition, `"url"`)
	if definition == credits {
		charged = 300
	}
	if refused != "" {
		want, spent, charged, effects = saga.Compensated, 0, 0, 0
	}
	total, wallet := st.Totals(storetest.Budget("SPRING")), st.Totals(storetest.Budget("CREDITS"))
	if s.Status() != want || total.Committed-total.Reversed != spent || total.Reserved != 0 || wallet.Committed-wallet.Reversed != charged || len(to.Standing()) != effects {
		t.Errorf("killed at write %d: %s, balances %+v, %+v, effects that stand %v\n%s", at, s.Status(), total, wallet, to.Standing(), story(s))
	}
	for key, n := range to.Effects() {
		if n != 1 {
			t.Errorf("killed at write %d: %s took effect %d times", at, key, n)
		}
	}
	st.Audit()
	return killed
}

func story(s *saga.Saga) string {
	var b strings.Builder
	for i := range s.Story {
		fmt.Fprintln(&b, s.Story[i].At.Format("15:04:05.000"), s.Story[i].Describe())
	}
	return b.String()
}

// A cancellation that fails for an hour is retried until it succeeds. A rejected one waits for an operator to retry
// it.
func TestCancellationsThatFail(t *testing.T) {
	st, to := storetest.New(t), &services{}
	budget(st)
	n := newNode(t, st, to)
	refusing := false
	to.Before = func(b saga.Body) int {
		if b.Step == "shipment" && b.Message == saga.Try || b.Step == "payment" && b.Message == saga.Cancel && refusing {
			return http.StatusConflict
		}
		return 0
	}
	to.drop = func(b saga.Body) bool {
		return b.Step == "payment" && b.Message == saga.Cancel && st.Clock.Now().Before(storetest.Start.Add(time.Hour))
	}
	if _, _, err := n.Start(t.Context(), request(t, "hour", checkout)); err != nil {
		t.Fatal(err)
	}
	s := n.finish(t, st, "hour")
	if took := s.Ended.Sub(s.Created); s.Status() != saga.Compensated || took < time.Hour || took > 70*time.Minute || len(to.Standing()) != 0 {
		t.Errorf("%s after %s, %v\n%s", s.Status(), took, to.Standing(), story(s))
	}
	refusing = true
	if _, _, err := n.Start(t.Context(), request(t, "stuck", checkout)); err != nil {
		t.Fatal(err)
	}
	s = n.finish(t, st, "stuck")
	if s.Status() != saga.NeedsReview || len(to.Standing()) != 1 || st.Totals(storetest.Budget("SPRING")).Reserved != 0 {
		t.Errorf("%s, %v\n%s", s.Status(), to.Standing(), story(s))
	}
	if got, want := cases(t, st), []string{"SAGA_STUCK/stuck/payment OPEN: the cancel was abandoned: Conflict"}; !slices.Equal(got, want) {
		t.Errorf("cases %q, want %q", got, want)
	}
	if g, err := st.Due.SagaGauges(t.Context()); err != nil || g.Count[saga.NeedsReview] != 1 || g.Count[saga.Compensated] != 1 || !g.OldestStuck.Equal(s.Created) {
		t.Errorf("%+v, %v", g, err)
	}
	refusing = false
	if _, err := n.Change(t.Context(), s.Key, func(now time.Time, s *saga.Saga) *ledger.Rejection { return s.Retry(now) }); err != nil {
		t.Fatal(err)
	}
	if s = n.finish(t, st, "stuck"); s.Status() != saga.Compensated || len(to.Standing()) != 0 {
		t.Errorf("%s, %v\n%s", s.Status(), to.Standing(), story(s))
	}
	if got := n.Messages(); got[sagas.Message{Message: saga.Cancel, Answer: saga.Rejected}] != 1 || got[sagas.Message{Message: saga.Try, Answer: saga.Accepted}] != 6 {
		t.Errorf("sent %v", got)
	}
	if got, want := cases(t, st), []string{"SAGA_STUCK/stuck/payment CLOSED: payment is being undone"}; !slices.Equal(got, want) {
		t.Errorf("cases %q, want %q", got, want)
	}
	st.Audit()
}

// cases returns the tenant's cases with their evidence or resolution.
func cases(t *testing.T, st *storetest.Store) (out []string) {
	t.Helper()
	all, _, err := st.Cases.List(t.Context(), files.Query{Tenant: tenant}, db.Page{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		out = append(out, fmt.Sprintf("%s %s: %s", c.ID(), c.State, cmp.Or(c.Resolution, c.Evidence)))
	}
	return out
}
