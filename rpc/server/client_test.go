package server

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// dropResponses runs the first n calls but drops their responses.
func dropResponses(n int32) func(http.Handler) http.Handler {
	var calls atomic.Int32
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if calls.Add(1) <= n {
				next.ServeHTTP(discardWriter{header: http.Header{}}, r)
				panic(http.ErrAbortHandler)
			}
			next.ServeHTTP(w, r)
		})
	}
}

func TestLostAnswerIsSentAgainWithTheSameKey(t *testing.T) {
	for name, p := range protocols {
		t.Run(name, func(t *testing.T) {
			w := newEnv(t, dropResponses(2))
			w.exec.do = replaying(w.exec)
			o, err := w.client(t, client.WithProtocol(p)).Reserve(t.Context(), reserveRequest())
			if err != nil {
				t.Fatal(err)
			}
			ran := w.exec.commands()
			if len(ran) != 3 || !o.GetReplayed() {
				t.Errorf("%d ran, outcome %v", len(ran), o)
			}
			for _, c := range ran[1:] {
				if keyOf(&c) != keyOf(&ran[0]) || c.Amount != ran[0].Amount {
					t.Errorf("sent %+v, then %+v", ran[0], c)
				}
			}
		})
	}
}

// replaying marks the results of all commands but the first as replayed.
func replaying(f *fakeExec) func(ledger.Command) (ledger.Result, error) {
	return func(c ledger.Command) (ledger.Result, error) {
		r := accepted(c)
		r.Replayed = len(f.commands()) > 1
		return r, nil
	}
}

func TestGivingUpSaysThatTheOutcomeIsUnknown(t *testing.T) {
	w := newEnv(t, dropResponses(100))
	c := w.client(t, client.WithMaxAttempts(3))
	_, err := c.Commit(t.Context(), &cofferv1.CommitRequest{OrderId: "o", BenefitKey: "b"})
	var e *client.Error
	if !errors.Is(err, client.ErrOutcomeUnknown) || !errors.As(err, &e) || e.Attempts != 3 || e.Detail != nil {
		t.Errorf("error is %+v", err)
	}
	if n := len(w.exec.commands()); n != 3 {
		t.Errorf("%d ran, want 3", n)
	}
	if _, err := c.GetBudget(t.Context(), "spring"); err == nil || errors.Is(err, client.ErrOutcomeUnknown) {
		t.Errorf("a read's error is %v", err)
	}
}

func TestNoTLSIsNoUnknownOutcome(t *testing.T) {
	w := newEnv(t)
	c := client.New(strings.Replace(w.url, "http:", "https:", 1))
	defer c.Close()
	_, err := c.Reserve(t.Context(), reserveRequest())
	var e *client.Error
	if !errors.As(err, &e) || e.Unknown || e.Attempts != 1 || !errors.Is(err, http.ErrSchemeMismatch) {
		t.Errorf("error is %+v", err)
	}
}

func TestReasonsAndRetries(t *testing.T) {
	cases := []struct {
		code    ledger.Code
		sent    int
		unknown bool
	}{
		{ledger.Overloaded, 3, false},
		{ledger.Draining, 3, false},
		{ledger.Unavailable, 3, false},
		{ledger.OutcomeUnknown, 3, true},
		{ledger.Internal, 1, true},
		{ledger.Corrupt, 1, false},
		{ledger.InsufficientBudget, 1, false},
		{ledger.IllegalState, 1, false},
		{ledger.IdempotencyConflict, 1, false},
		{ledger.BudgetNotFound, 1, false},
	}
	for _, tc := range cases {
		t.Run(string(tc.code), func(t *testing.T) {
			w := newEnv(t)
			w.exec.do = func(ledger.Command) (ledger.Result, error) {
				return ledger.Result{}, &ledger.Rejection{Code: tc.code, Message: "no"}
			}
			_, err := w.client(t, client.WithMaxAttempts(3)).Reserve(t.Context(), reserveRequest())
			e := refusal(t, err)
			if e.Attempts != tc.sent || e.Unknown != tc.unknown || errors.Is(err, client.ErrOutcomeUnknown) != tc.unknown || client.ReasonOf(err) != tc.code {
				t.Errorf("sent %d times, error %+v", e.Attempts, e)
			}
			if !errors.Is(err, &ledger.Rejection{Code: tc.code}) || errors.Is(err, &ledger.Rejection{Code: "OTHER"}) {
				t.Errorf("error %v does not match its reason alone", err)
			}
		})
	}
}

func TestUnknownStaysUnknownUntilTheServerJudges(t *testing.T) {
	for name, tc := range map[string]struct {
		last    ledger.Code
		unknown bool
	}{"then refused": {ledger.IllegalState, false}, "then busy": {ledger.Overloaded, true}} {
		t.Run(name, func(t *testing.T) {
			w := newEnv(t)
			var n atomic.Int32
			w.exec.do = func(ledger.Command) (ledger.Result, error) {
				if n.Add(1) == 1 {
					return ledger.Result{}, &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "lost"}
				}
				return ledger.Result{}, &ledger.Rejection{Code: tc.last, Message: "no"}
			}
			_, err := w.client(t, client.WithMaxAttempts(3)).Reserve(t.Context(), reserveRequest())
			if e := refusal(t, err); e.Unknown != tc.unknown || e.Reason() != tc.last {
				t.Errorf("error is %+v", e)
			}
		})
	}
}

func TestRetryDelayIsHonoured(t *testing.T) {
	w := newEnv(t)
	var n atomic.Int32
	w.exec.do = func(c ledger.Command) (ledger.Result, error) {
		if n.Add(1) == 1 {
			return ledger.Result{}, &ledger.Rejection{Code: ledger.Overloaded, Message: "busy", RetryAfter: 60 * time.Millisecond}
		}
		return accepted(c), nil
	}
	start := time.Now()
	if _, err := w.client(t).Reserve(t.Context(), reserveRequest()); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(start); took < 60*time.Millisecond {
		t.Errorf("came back after %s", took)
	}
}

func TestSlowAttemptIsAbandonedAndSentAgain(t *testing.T) {
	w := newEnv(t)
	release := make(chan struct{})
	var n atomic.Int32
	w.exec.do = func(c ledger.Command) (ledger.Result, error) {
		if n.Add(1) == 1 {
			<-release
		}
		return accepted(c), nil
	}
	defer close(release)
	// On a slow machine, even an attempt that gets a response may time out.
	if _, err := w.client(t, client.WithAttemptTimeout(50*time.Millisecond), client.WithMaxAttempts(1000)).Reserve(t.Context(), reserveRequest()); err != nil {
		t.Fatal(err)
	}
	if n.Load() < 2 {
		t.Error("the first attempt was answered, which nobody did")
	}
}

func TestContextBoundsAllAttempts(t *testing.T) {
	w := newEnv(t)
	w.exec.do = func(ledger.Command) (ledger.Result, error) {
		return ledger.Result{}, &ledger.Rejection{Code: ledger.Overloaded, Message: "busy", RetryAfter: time.Hour}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := w.client(t).Reserve(ctx, reserveRequest())
	if e := refusal(t, err); e.Attempts != 1 || e.Reason() != ledger.Overloaded || ctx.Err() != nil {
		t.Errorf("error is %+v, context %v", e, ctx.Err())
	}
	cancel()
	_, err = w.client(t).Reserve(ctx, reserveRequest())
	var e *client.Error
	if !errors.As(err, &e) || e.Code != connect.CodeCanceled || e.Unknown || e.Attempts != 0 {
		t.Errorf("a call after its end: %+v", err)
	}
}

func TestForTenant(t *testing.T) {
	w := newEnv(t)
	c := w.client(t)
	for _, tenant := range []string{"", "a", "b"} {
		cc := c
		if tenant != "" {
			cc = c.ForTenant(tenant)
		}
		if _, err := cc.Reserve(t.Context(), reserveRequest()); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range []string{"default", "a", "b"} {
		if got := w.exec.commands()[i].Key.Tenant; got != want {
			t.Errorf("call %d had tenant %q, want %q", i, got, want)
		}
	}
}

func TestAuditStream(t *testing.T) {
	for name, p := range protocols {
		t.Run(name, func(t *testing.T) {
			w := newEnv(t)
			var phases []string
			report, err := w.client(t, client.WithProtocol(p)).Audit(t.Context(), func(p *cofferv1.AuditProgress) { phases = append(phases, p.GetPhase()) })
			if err != nil {
				t.Fatal(err)
			}
			// A phase is reported twice if the machine stalls.
			if got := slices.Compact(phases); !slices.Equal(got, []string{"entries", "events"}) {
				t.Errorf("phases are %v", got)
			}
			if !report.GetOk() || report.GetEntries() != 20 || report.GetChecks()[0].GetName() != "balances" || report.GetTotals()[0].GetCurrency() != "AUD" {
				t.Errorf("report is %v", report)
			}
		})
	}
}

// The first message of a phase is sent immediately, and later ones at most once per progressEvery.
func TestProgressIsSpaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p progressThrottle
		for i, step := range []struct {
			after time.Duration
			phase string
			due   bool
		}{
			{0, "entries", true},
			{0, "entries", false},
			{progressEvery - 1, "entries", false},
			{1, "entries", true},
			{progressEvery - 1, "entries", false},
			{0, "events", true},
			{progressEvery, "events", true},
		} {
			time.Sleep(step.after)
			if due := p.due(step.phase); due != step.due {
				t.Errorf("message %d, of %s: due %v, want %v", i, step.phase, due, step.due)
			}
		}
	})
}

func TestAuditStopsWithItsCaller(t *testing.T) {
	w := newEnv(t)
	stopped := make(chan error, 1)
	w.node.audit = func(ctx context.Context, progress func(string, uint64)) (*audit.Report, error) {
		progress("entries", 1)
		<-ctx.Done()
		stopped <- ctx.Err()
		return nil, ctx.Err()
	}
	ctx, cancel := context.WithCancel(t.Context())
	_, err := w.client(t).Audit(ctx, func(*cofferv1.AuditProgress) { cancel() })
	if err == nil {
		t.Error("a cancelled audit gave a report")
	}
	<-stopped // blocks if the audit outlives its caller
}

func TestRebuildExpiryStream(t *testing.T) {
	w := newEnv(t)
	scanned, written, err := w.client(t).RebuildExpiry(t.Context(), nil)
	if err != nil || scanned != 500 || written != 20 {
		t.Errorf("scanned %d, written %d, error %v", scanned, written, err)
	}
	w.node.err = &ledger.Rejection{Code: ledger.Unavailable, Message: "not now"}
	_, _, err = w.client(t).RebuildExpiry(t.Context(), nil)
	if client.ReasonOf(err) != ledger.Unavailable {
		t.Errorf("error is %v", err)
	}
}

func TestRefusalOutOfABatchReadsLikeOneAlone(t *testing.T) {
	w := newEnv(t)
	w.exec.do = func(ledger.Command) (ledger.Result, error) {
		return ledger.Result{}, &ledger.Rejection{Code: ledger.InsufficientBudget, Field: "amount_minor", Value: "5", Limit: "3", Message: "exceeds it"}
	}
	_, together := w.client(t).Reserve(t.Context(), reserveRequest())
	_, alone := w.client(t, client.WithoutBatching()).Reserve(t.Context(), reserveRequest())
	if together.Error() != alone.Error() || refusal(t, together).Detail.GetField() != "amount_minor" || refusal(t, together).Code != refusal(t, alone).Code {
		t.Errorf("in a batch %q, alone %q", together, alone)
	}
	bad := reserveRequest()
	bad.OrderId = "\xff"
	if _, err := w.client(t).Reserve(t.Context(), bad); client.ReasonOf(err) == "" && connect.CodeOf(err) == connect.CodeUnknown {
		t.Errorf("a name that is not UTF-8: %v", err)
	}
}

// A caller's headers, especially the tenant, apply only to its own commands.
func TestCallWithHeadersGoesAlone(t *testing.T) {
	w := newEnv(t)
	c := w.client(t)
	ctx, info := connect.NewClientContext(t.Context())
	info.RequestHeader().Set(client.TenantHeader, "other")
	if _, err := c.Reserve(ctx, reserveRequest()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Execute(ctx, []*cofferv1.Command{commitCommand("o", "p")}); err != nil {
		t.Fatal(err)
	}
	for _, ran := range w.exec.commands() {
		if ran.Key.Tenant != "other" {
			t.Errorf("%s ran as tenant %q", ran.Op, ran.Key.Tenant)
		}
	}
}

// Commands for one benefit run in order. A command rejected because its predecessor was not applied is retried with
// it.
func TestWhatFollowsAnUntakenCommandIsSentAgain(t *testing.T) {
	w := newEnv(t)
	busy := true
	reserved := map[string]bool{}
	w.exec.do = func(c ledger.Command) (ledger.Result, error) { // DoAll runs them one by one
		switch {
		case c.Op == ledger.OpReserve && busy && c.Key.Order == "late":
			busy = false
			return ledger.Result{}, &ledger.Rejection{Code: ledger.Overloaded, Message: "busy"}
		case c.Op == ledger.OpReserve:
			reserved[c.Key.Order] = true
		case !reserved[c.Key.Order]:
			return ledger.Result{}, &ledger.Rejection{Code: ledger.ReservationNotFound, Message: "there is none"}
		}
		return accepted(c), nil
	}
	results, err := w.client(t).Execute(t.Context(), []*cofferv1.Command{
		reserveOn("late"), commitCommand("late", "p"), commitCommand("none", "p"),
	})
	if err != nil {
		t.Fatal(err)
	}
	if results[0].GetError() != nil || results[1].GetError() != nil {
		t.Errorf("the pair ended as %v, %v", results[0], results[1])
	}
	if results[2].GetError().GetDetail().GetReason() != string(ledger.ReservationNotFound) {
		t.Errorf("a commit of nothing ended as %v", results[2])
	}
	if n := len(w.exec.commands()); n != 5 {
		t.Errorf("%d commands ran, want 3 and then 2", n)
	}
}
