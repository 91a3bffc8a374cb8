package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// down stands for an outage among the failures of a meterServer.
const down ledger.Code = "down"

// meterServer records a meter's requests with the second of their arrival, as in "10 running 7".
type meterServer struct {
	cofferv1connect.CreditServiceHandler
	start time.Time

	mu       sync.Mutex
	requests []string
	failures map[string]ledger.Code // by the beginning of a request, without its time
}

func (s *meterServer) Hold(context.Context, *cofferv1.HoldRequest) (*cofferv1.HoldResponse, error) {
	return &cofferv1.HoldResponse{}, s.record("hold")
}

func (s *meterServer) ReleaseHold(context.Context, *cofferv1.ReleaseHoldRequest) (*cofferv1.ReleaseHoldResponse, error) {
	return &cofferv1.ReleaseHoldResponse{}, s.record("release")
}

func (s *meterServer) Settle(_ context.Context, m *cofferv1.SettleRequest) (*cofferv1.SettleResponse, error) {
	stage := strings.ToLower(strings.TrimPrefix(m.GetStage().String(), "CHARGE_STAGE_"))
	request := fmt.Sprint(stage, " ", m.GetAmountMinor())
	if m.GetUsage() != nil {
		request += fmt.Sprint(" ", m.GetUsage().GetModel(), " ", m.GetUsage().GetOutputTokens())
	}
	return &cofferv1.SettleResponse{}, s.record(request)
}

// extender keeps the methods of the two services apart.
type extender struct {
	cofferv1connect.ReservationServiceHandler
	server *meterServer
}

func (e extender) Extend(_ context.Context, m *cofferv1.ExtendRequest) (*cofferv1.ExtendResponse, error) {
	return &cofferv1.ExtendResponse{}, e.server.record(fmt.Sprint("extend ", m.GetTtl().AsDuration()))
}

func (s *meterServer) record(request string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, fmt.Sprint(int(time.Since(s.start).Seconds()), " ", request))

	for prefix, reason := range s.failures {
		if !strings.HasPrefix(request, prefix) {
			continue
		}
		if reason == down {
			return connect.NewError(connect.CodeUnavailable, "no response")
		}
		return refused(connect.CodeFailedPrecondition, reason)
	}
	return nil
}

func (s *meterServer) RoundTrip(r *http.Request) (*http.Response, error) {
	api, mux, w := connect.NewServer(), http.NewServeMux(), httptest.NewRecorder()
	cofferv1connect.RegisterCreditServiceHandler(api, s)
	cofferv1connect.RegisterReservationServiceHandler(api, extender{server: s})
	connecthttp.Mount(mux, api)

	mux.ServeHTTP(w, r)
	return w.Result(), r.Body.Close()
}

// fail replaces the server's failures with one. Without a reason, all requests succeed.
func (s *meterServer) fail(prefix string, reason ledger.Code) {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()

	s.failures = map[string]ledger.Code{}
	if reason != "" {
		s.failures[prefix] = reason
	}
}

// want checks the requests since its last call, without those that contain one of the ignored words.
func (s *meterServer) want(t *testing.T, want string, ignored ...string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, word := range ignored {
		s.requests = slices.DeleteFunc(s.requests, func(request string) bool { return strings.Contains(request, word) })
	}
	if got := strings.Join(s.requests, "; "); got != want {
		t.Errorf("the requests are %q, want %q", got, want)
	}
	s.requests = nil
}

func meterTest(t *testing.T, test func(*testing.T, *Meter, *meterServer)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &meterServer{start: time.Now()}
		c := New("http://coffer.test", WithHTTPClient(&http.Client{Transport: s}), WithoutBatching(), WithMaxAttempts(1))
		defer c.Close()

		m := c.NewMeter("CREDIT", WithMeterObserver(func(string, error) {}))
		test(t, m, s)
		if err := m.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func mustCharge(t *testing.T, m *Meter, ttl time.Duration, work func(*MeteredCharge) error) {
	t.Helper()
	if err := m.Charge(t.Context(), MeteredCall{Wallet: "acme", AtMost: 200, TTL: ttl}, work); err != nil {
		t.Fatal(err)
	}
}

func mustState(t *testing.T, m *Meter, id string, costs ...int64) {
	t.Helper()
	for _, cost := range costs {
		if err := m.SetFinalCost(id, cost, nil); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
	}
}

func TestAShortCallTakesTwoRequests(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		mustCharge(t, m, 0, func(c *MeteredCharge) error {
			time.Sleep(9 * time.Second)
			return errors.Join(c.Add(100), c.Add(20))
		})
		s.want(t, "0 hold; 9 ended 120")

		mustCharge(t, m, 0, func(c *MeteredCharge) error {
			return errors.Join(c.Add(7), m.SetFinalCost(c.ID(), 90, nil), c.Add(7))
		})
		s.want(t, "9 hold; 9 final 90")

		mustCharge(t, m, 0, func(*MeteredCharge) error { return nil })
		s.want(t, "9 hold; 9 release")
	})
}

func TestALongCallSendsRunningTotals(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		work := func(c *MeteredCharge) error {
			time.Sleep(15 * time.Second)
			err := c.Add(300)
			time.Sleep(10 * time.Second)
			return err
		}

		mustCharge(t, m, 0, work)
		s.want(t, "0 hold; 10 running 0; 20 running 300; 25 ended 300")

		mustCharge(t, m, 24*time.Second, work)
		s.want(t, "25 hold; 33 running 0; 41 running 300; 49 running 300; 50 ended 300")
	})
}

func TestACancelledOrPanickingCallIsBilled(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		ctx, cancel := context.WithCancel(t.Context())
		call := MeteredCall{Wallet: "acme", AtMost: 200, Attributes: map[string]string{"model": "small"}}

		err := m.Charge(ctx, call, func(c *MeteredCharge) error {
			cancel()
			return errors.Join(c.SetCount(40, &cofferv1.ModelUsage{OutputTokens: 7}), ctx.Err())
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Charge returns %v, want the error of its work", err)
		}
		s.want(t, "0 hold; 0 ended 40 small 7")

		func() {
			defer func() { _ = recover() }()
			mustCharge(t, m, 0, func(c *MeteredCharge) error { panic(c.Add(8)) })
		}()
		s.want(t, "0 hold; 0 ended 8")
	})
}

func TestAnUnsentBillIsRepeated(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		s.fail("ended", down)
		mustCharge(t, m, 0, func(c *MeteredCharge) error { return c.Add(7) })
		time.Sleep(100 * time.Second)
		s.want(t, "0 hold; 0 ended 7; 1 ended 7; 3 ended 7; 7 ended 7; 15 ended 7; 31 ended 7; 61 ended 7; 91 ended 7")

		for range 2 {
			if err := m.Flush(t.Context()); !errors.Is(err, ErrOutcomeUnknown) {
				t.Errorf("Flush returns %v, want the bill's error", err)
			}
		}
		if got := slices.Collect(maps.Values(m.Unsettled())); !slices.Equal(got, []int64{7}) {
			t.Errorf("the unsettled costs are %v, want 7", got)
		}

		s.fail("", "")
		if err := m.Flush(t.Context()); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Hour)
		s.want(t, "100 ended 7; 100 ended 7; 100 ended 7")
	})
}

func TestEachFinalCostIsSentInItsOrder(t *testing.T) {
	for _, reason := range []ledger.Code{down, ledger.UpgradeRequired} {
		meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
			s.fail("final", reason)
			mustState(t, m, "video", 40, 0, 50, 40)
			s.want(t, "", "final 40")

			s.fail("", "")
			time.Sleep(time.Minute)
			s.want(t, "1 final 40; 1 final 0; 1 final 50")
		})
	}
}

func TestARejectedBillFailsOneFlushAndCanBeWrittenOff(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		s.fail("final", ledger.ReservationNotFound)
		mustState(t, m, "unknown", 5)

		first, second := m.Flush(t.Context()), m.Flush(t.Context())
		if ReasonOf(first) != ledger.ReservationNotFound || second != nil {
			t.Errorf("two flushes return %v and %v, want one rejection", first, second)
		}

		mustState(t, m, "unknown", 0)
		s.want(t, "0 final 0", "final 5")
	})
}

func TestALongCallExtendsItsHoldBeforeTheRaise(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		s.fail("running", ledger.UpgradeRequired)
		mustCharge(t, m, time.Minute, func(c *MeteredCharge) error {
			time.Sleep(275 * time.Second)
			return c.Add(7)
		})
		s.want(t, "0 hold; 40 extend 1m0s; 80 extend 1m20s; 140 extend 2m20s; 260 extend 4m20s; 275 ended 7", "running")
	})
}

func TestAFailedHoldIsReleasedOnlyIfItsOutcomeIsUnknown(t *testing.T) {
	for reason, want := range map[ledger.Code]string{ledger.InsufficientBudget: "0 hold", down: "0 hold; 0 release"} {
		meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
			s.fail("hold", reason)
			err := m.Charge(t.Context(), MeteredCall{Wallet: "acme", AtMost: 200}, func(*MeteredCharge) error { return nil })
			if err == nil {
				t.Error("the call has started")
			}

			synctest.Wait()
			s.want(t, want)
		})
	}
}

func TestAnUnsentBillMakesRoomForTheNextCall(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		s.fail("ended", down)
		mustCharge(t, m, 0, func(c *MeteredCharge) error { return c.Add(20) })

		s.fail("hold", ledger.InsufficientBudget)
		_ = m.Charge(t.Context(), MeteredCall{Wallet: "acme", AtMost: 620}, func(*MeteredCharge) error { return nil })
		s.want(t, "0 hold; 0 ended 20; 0 hold; 0 ended 20; 0 hold")
	})
}

func TestAKeptHoldSendsNothing(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		mustCharge(t, m, 0, func(c *MeteredCharge) error {
			err := c.KeepHold()
			time.Sleep(time.Minute)
			if c.Add(1) == nil {
				t.Error("a kept call counts")
			}
			return err
		})
		s.want(t, "0 hold")
	})
}

func TestCloseBillsARunningCall(t *testing.T) {
	meterTest(t, func(t *testing.T, m *Meter, s *meterServer) {
		mustCharge(t, m, 0, func(c *MeteredCharge) error {
			if c.Add(-1) == nil {
				t.Error("a negative cost counts")
			}
			return errors.Join(c.Add(7), m.Close(t.Context()))
		})
		s.want(t, "0 hold; 0 ended 7")

		if err := m.SetFinalCost("late", 5, nil); !errors.Is(err, ErrMeterClosed) {
			t.Errorf("SetFinalCost returns %v, want ErrMeterClosed", err)
		}
	})
}
