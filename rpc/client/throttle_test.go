package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// refuser stands in for a server. It answers with its refusal, or succeeds if that is nil.
type refuser struct {
	refusal *cofferv1.ErrorDetail
	sent    int
}

func refusalOf(field string, retryAfter time.Duration) *cofferv1.ErrorDetail {
	return &cofferv1.ErrorDetail{Reason: string(ledger.Overloaded), Field: field, RetryAfterMs: uint32(retryAfter.Milliseconds())}
}

func floodRefusal() *cofferv1.ErrorDetail {
	refusal := refusalOf("queue", 6*time.Second)
	refusal.Flood = true
	return refusal
}

func floodedServer() *refuser { return &refuser{refusal: floodRefusal()} }

func (s *refuser) answer(context.Context, any) (*struct{}, error) {
	s.sent++
	if s.refusal == nil {
		return &struct{}{}, nil
	}
	return nil, rejectionError(&cofferv1.CommandError{Code: "unavailable", Detail: s.refusal})
}

// offer makes calls one after another, and returns how many attempts have reached the server.
func (s *refuser) offer(ctx context.Context, c *Client, req any, calls int) int {
	before := s.sent
	for range calls {
		_, _ = call(ctx, c, kindCommand, s.answer, req)
	}
	return s.sent - before
}

func wantSent(t *testing.T, what string, got, want int) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %d attempts were sent, want %d", what, got, want)
	}
}

var cart = &cofferv1.HoldCartRequest{}

// inFlood runs a test with a client whose carts have just been refused ten times.
func inFlood(t *testing.T, test func(*testing.T, *Client, *refuser), opts ...Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New("http://127.0.0.1", append(opts, WithTenant("shop"), WithMaxAttempts(1))...)
		s := floodedServer()

		wantSent(t, "the first carts of a flood", s.offer(t.Context(), c, cart, 100), 10)
		test(t, c, s)
	})
}

func TestOnlyNewWorkIsThrottled(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		for name, tc := range map[string]struct {
			req  any
			want int
		}{
			"HoldOrder":          {&cofferv1.HoldOrderRequest{}, 0},
			"Reserve":            {&cofferv1.ReserveRequest{}, 0},
			"Hold":               {&cofferv1.HoldRequest{}, 0},
			"Charge":             {&cofferv1.ChargeRequest{}, 0},
			"a combined hold":    {&encodedCommands{opensWork: true}, 0},
			"CheckCode":          {&cofferv1.CheckCodeRequest{}, 10}, // until its own throttle engages
			"a combined commit":  {&encodedCommands{}, 20},
			"CommitOrder":        {&cofferv1.CommitOrderRequest{}, 20},
			"ReleaseOrder":       {&cofferv1.ReleaseOrderRequest{}, 20},
			"RefundOrder":        {&cofferv1.RefundOrderRequest{}, 20},
			"Settle":             {&cofferv1.SettleRequest{}, 20},
			"Execute":            {&cofferv1.ExecuteRequest{}, 20},
			"a read of an order": {&cofferv1.GetOrderRequest{}, 20},
		} {
			wantSent(t, name, s.offer(t.Context(), c, tc.req, 20), tc.want)
		}
	})
}

// floodedTransport refuses every request as a flooded node does, and counts them by method.
type floodedTransport struct{ sent map[string]int }

func (f *floodedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	f.sent[path.Base(r.URL.Path)]++

	detail, err := proto.Marshal(floodRefusal())
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = fmt.Fprintf(w, `{"code":"unavailable","details":[{"type":"coffer.v1.ErrorDetail","value":%q}]}`, base64.RawStdEncoding.EncodeToString(detail))
	return w.Result(), err
}

func TestRefusedViewsThrottleNoHolds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := &floodedTransport{sent: map[string]int{}}
		orders := New("http://127.0.0.1", WithHTTPClient(&http.Client{Transport: server}), WithMaxAttempts(1)).Orders()

		for range 100 {
			_, _ = orders.PriceCart(t.Context(), cart)
		}
		wantSent(t, "the first views of a flood", server.sent["PriceCart"], 10)

		for range 5 {
			_, _ = orders.HoldCart(t.Context(), cart)
		}
		wantSent(t, "the holds after them", server.sent["HoldCart"], 5)
	})
}

func TestThrottleKeepsToItsTenantAndRegion(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		s.refusal = nil
		wantSent(t, "the same tenant", s.offer(t.Context(), c.ForTenant("shop"), cart, 20), 0)
		wantSent(t, "another tenant", s.offer(t.Context(), c.ForTenant("other"), cart, 20), 20)

		inUS, _ := c.toRegion(t.Context(), "us")
		wantSent(t, "another region", s.offer(inUS, c, cart, 20), 20)

		for tenant, want := range map[string]int{"shop": 0, "other": 20} {
			ctx, info := connect.NewClientContext(t.Context())
			info.RequestHeader().Set(TenantHeader, tenant)
			wantSent(t, "the header of tenant "+tenant, s.offer(ctx, c.ForTenant(""), cart, 20), want)
		}
	}, WithRegion("us", "http://127.0.0.2", ""))
}

func TestResentCallsAreNotThrottled(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		marked, info := connect.NewClientContext(t.Context())
		info.RequestHeader().Set(ResentHeader, "true")
		wantSent(t, "marked by a header", s.offer(marked, c, cart, 20), 20)

		resender := New("http://127.0.0.1", WithResent(), WithMaxAttempts(1))
		wantSent(t, "marked by the client", s.offer(t.Context(), resender, cart, 20), 20)
	})
}

func TestThrottledCallFailsLikeARefusedOne(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, _ *refuser) {
		_, err := c.HoldCart(t.Context(), cart)
		e, _ := errors.AsType[*Error](err)

		if !errors.Is(err, &ledger.Rejection{Code: ledger.Overloaded}) {
			t.Fatalf("the error is %v, want OVERLOADED", err)
		}
		if e.Code != connect.CodeUnavailable {
			t.Errorf("the status is %s, want unavailable", e.Code)
		}
		if got := e.Detail.GetRetryAfterMs(); got != 6000 {
			t.Errorf("the retry delay is %d ms, want the server's 6000", got)
		}
		if !e.Detail.GetFlood() {
			t.Error("the refusal does not say that it is a flood's")
		}
		if e.Attempts != 0 {
			t.Errorf("it was sent %d times, want 0", e.Attempts)
		}
		if e.Unknown {
			t.Error("the outcome is unknown")
		}
	})
}

func TestThrottleKeepsALostAttemptUnknown(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, _ *refuser) {
		time.Sleep(500 * time.Millisecond) // gains one attempt
		c.opt.maxAttempts = 2

		lose := func(context.Context, any) (*struct{}, error) { return nil, errors.New("the connection broke") }
		_, err := call[any](t.Context(), c, kindCommand, lose, cart)

		if got := ReasonOf(err); got != ledger.Overloaded {
			t.Errorf("the reason is %q, want OVERLOADED", got)
		}
		if !errors.Is(err, ErrOutcomeUnknown) {
			t.Errorf("the outcome is known: %v", err)
		}
	})
}

func TestThrottleProbesAndEnds(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		for range 10 {
			time.Sleep(time.Second)
			wantSent(t, "a second in which all is refused", s.offer(t.Context(), c, cart, 100), 2)
		}

		time.Sleep(forgetAfter)
		wantSent(t, "the next flood", s.offer(t.Context(), c, cart, 100), 10)
	})
}

func TestTimeoutsOnlyProlongAThrottle(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		timeOut := func(context.Context, any) (*struct{}, error) { return nil, context.DeadlineExceeded }
		other := c.ForTenant("other")

		for range 20 {
			time.Sleep(500 * time.Millisecond) // gains one attempt
			_, _ = call[any](t.Context(), c, kindCommand, timeOut, cart)
			_, _ = call[any](t.Context(), other, kindCommand, timeOut, cart)
		}

		s.refusal = nil
		wantSent(t, "after refusals and timeouts", s.offer(t.Context(), c, cart, 20), 0)
		wantSent(t, "after timeouts alone", s.offer(t.Context(), other, cart, 20), 20)
	})
}

func TestAcceptedCallsPayForMore(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, s *refuser) {
		time.Sleep(500 * time.Millisecond) // gains one attempt
		refusal := s.refusal

		s.refusal = nil
		wantSent(t, "successes", s.offer(t.Context(), c, cart, 50), 50)
		s.refusal = &cofferv1.ErrorDetail{Reason: string(ledger.InsufficientBudget)}
		wantSent(t, "other rejections", s.offer(t.Context(), c, cart, 50), 50)

		s.refusal = refusal
		wantSent(t, "refusals after 100 acceptances", s.offer(t.Context(), c, cart, 100), 1+10)
	})
}

func TestRetriesHaveABudget(t *testing.T) {
	inFlood(t, func(t *testing.T, c *Client, _ *refuser) {
		throttle := c.throttleOf(t.Context(), kindCommand, cart)
		admitted := func(isRetry bool) (n int) {
			for throttle.admit(isRetry) == nil {
				n++
			}
			return n
		}

		for range 100 {
			throttle.accepted()
		}
		wantSent(t, "retries", admitted(true), 10)
		wantSent(t, "first attempts", admitted(false), 100)
	})
}

func TestWhichRefusalsThrottle(t *testing.T) {
	for name, tc := range map[string]struct {
		refusal *cofferv1.ErrorDetail
		isLast  bool
		// between is the number of acceptances after each refusal.
		between int
		engages bool
	}{
		"a flood's":                   {refusal: floodRefusal(), engages: true},
		"a burst's that is retried":   {refusal: refusalOf("queue", 5*time.Second)},
		"another with a long delay":   {refusal: refusalOf("queue", time.Minute)},
		"a burst's that ends a call":  {refusal: refusalOf("queue", time.Second), isLast: true, engages: true},
		"a key's rate limit":          {refusal: refusalOf("key", time.Second), isLast: true},
		"a tenant's rate limit":       {refusal: refusalOf("rate", time.Second), isLast: true},
		"one among ten acceptances":   {refusal: floodRefusal(), between: 10},
		"one among eight acceptances": {refusal: floodRefusal(), between: 8, engages: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			throttle := New("http://127.0.0.1").throttleOf(t.Context(), kindCommand, cart)
			for range 100 {
				throttle.failed(&Error{Detail: tc.refusal}, tc.isLast)
				for range tc.between {
					throttle.accepted()
				}
			}

			engaged := false
			for range 1000 {
				engaged = engaged || throttle.admit(false) != nil
			}
			if engaged != tc.engages {
				t.Errorf("%s: the throttle is engaged: %t, want %t", name, engaged, tc.engages)
			}
		})
	}
}
