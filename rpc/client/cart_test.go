package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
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

// cartServer answers each cart with its order's ID, after a millisecond. In a shared request, an ID that begins with a
// reason gets that rejection.
type cartServer struct {
	cofferv1connect.ReservationServiceHandler
	refusesShared bool // as a node does that does not know carts in Execute

	mu       sync.Mutex
	requests map[string]int // by host and method
}

func (s *cartServer) HoldCart(_ context.Context, m *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	return &cofferv1.HoldCartResponse{OrderId: m.GetOrderId()}, nil
}

func (s *cartServer) Execute(_ context.Context, m *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	if s.refusesShared {
		return nil, connect.NewError(connect.CodeInvalidArgument, "commands 0 must not be empty")
	}

	res := &cofferv1.ExecuteResponse{}
	for _, cart := range m.GetHoldCarts() {
		result := &cofferv1.CartResult{Result: &cofferv1.CartResult_Cart{Cart: &cofferv1.HoldCartResponse{OrderId: cart.GetOrderId()}}}
		if reason, isRejected := strings.CutSuffix(cart.GetOrderId(), "!"); isRejected {
			detail := &cofferv1.ErrorDetail{Reason: reason, Region: "eu"}
			result.Result = &cofferv1.CartResult_Error{Error: &cofferv1.CommandError{Code: "failed_precondition", Detail: detail}}
		}
		res.CartResults = append(res.CartResults, result)
	}
	return res, nil
}

func (s *cartServer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	s.requests[r.URL.Host+" "+path.Base(r.URL.Path)]++
	s.mu.Unlock()
	time.Sleep(time.Millisecond)

	api, mux, w := connect.NewServer(), http.NewServeMux(), httptest.NewRecorder()
	cofferv1connect.RegisterReservationServiceHandler(api, s)
	connecthttp.Mount(mux, api)

	mux.ServeHTTP(w, r)
	return w.Result(), r.Body.Close()
}

// holdBehindOthers holds carts while the client has all its batches in flight. It returns each cart's order or reason.
func (s *cartServer) holdBehindOthers(carts []*cofferv1.HoldCartRequest, opts ...Option) []string {
	s.requests = map[string]int{}
	c := New("http://us", append(opts, WithHTTPClient(&http.Client{Transport: s}))...)

	carts = append(cartsOf("1", "2", "3"), carts...)
	answers := make([]string, len(carts))

	var all sync.WaitGroup
	for i, cart := range carts {
		all.Go(func() {
			res, err := c.HoldCart(context.Background(), cart)
			answers[i] = res.GetOrderId() + string(ReasonOf(err))
			if errors.Is(err, ErrOutcomeUnknown) {
				answers[i] += "?"
			}
		})
		synctest.Wait()
	}

	all.Wait()
	s.requests["us HoldCart"] -= maxBatches
	return answers[maxBatches:]
}

func cartsOf(orders ...string) (carts []*cofferv1.HoldCartRequest) {
	for _, order := range orders {
		carts = append(carts, &cofferv1.HoldCartRequest{OrderId: order})
	}
	return carts
}

func TestSharedCarts(t *testing.T) {
	t.Parallel()
	large := &cofferv1.HoldCartRequest{OrderId: "large", Lines: slices.Repeat([]*cofferv1.CartLine{{LineId: strings.Repeat("x", 40)}}, 200)}
	abroad := &cofferv1.HoldCartRequest{OrderId: "abroad", Attributes: map[string]string{ledger.HomeAttribute: "eu"}}
	eu := WithRegion("eu", "http://eu", "")

	for name, tc := range map[string]struct {
		carts             []*cofferv1.HoldCartRequest
		options           []Option
		refusesShared     bool
		answers, requests string
	}{
		"a rejection is only its own": {
			carts: cartsOf("a", "ORDER_PAID!", "b"), answers: "[a ORDER_PAID b]", requests: "map[us Execute:1 us HoldCart:0]",
		},
		"an unknown outcome is only its own": {
			carts: cartsOf("a", "OUTCOME_UNKNOWN!"), options: []Option{WithMaxAttempts(1)},
			answers: "[a OUTCOME_UNKNOWN?]", requests: "map[us Execute:1 us HoldCart:0]",
		},
		"only the refused cart is retried": {
			carts: cartsOf("a", "OVERLOADED!"), answers: "[a OVERLOADED!]", requests: "map[us Execute:1 us HoldCart:1]",
		},
		"a cart follows its redirect, or goes home at once": {
			carts: append(cartsOf("a", "WRONG_REGION!"), abroad), options: []Option{eu},
			answers: "[a WRONG_REGION! abroad]", requests: "map[eu HoldCart:2 us Execute:1 us HoldCart:0]",
		},
		"a large cart goes alone": {
			carts: append(cartsOf("a", "b"), large), answers: "[a b large]", requests: "map[us Execute:1 us HoldCart:1]",
		},
		"a cart that cannot be encoded is not sent": {
			carts: cartsOf("a", "\xff"), answers: "[a INVALID_ARGUMENT]", requests: "map[us Execute:1 us HoldCart:0]",
		},
		"the carts of a rejected request go alone": {
			carts: cartsOf("a", "b"), refusesShared: true, options: []Option{WithMaxAttempts(1)},
			answers: "[a b]", requests: "map[us Execute:1 us HoldCart:2]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &cartServer{refusesShared: tc.refusesShared}
				if got := fmt.Sprint(server.holdBehindOthers(tc.carts, tc.options...)); got != tc.answers {
					t.Errorf("the answers are %s, want %s", got, tc.answers)
				}
				if got := fmt.Sprint(server.requests); got != tc.requests {
					t.Errorf("the requests are %s, want %s", got, tc.requests)
				}
			})
		})
	}
}
