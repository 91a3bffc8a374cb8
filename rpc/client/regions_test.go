package client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// regionNaming returns a server whose releases name the given region, and the tokens that it has seen.
func regionNaming(t *testing.T, region string) (url string, tokens *[]string) {
	t.Helper()
	return regionAnswering(t, &cofferv1.ReleaseOrderResponse{Order: &cofferv1.Order{Region: region}})
}

// regionAnswering returns a server that always gives this response, and the tokens that it has seen.
func regionAnswering(t *testing.T, response proto.Message) (url string, tokens *[]string) {
	t.Helper()
	tokens = new([]string)
	body, err := proto.Marshal(response)
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*tokens = append(*tokens, r.Header.Get("Authorization"))
		w.Header().Set("Content-Type", "application/proto")
		w.Write(body)
	}))
	t.Cleanup(server.Close)
	return server.URL, tokens
}

func TestFollowsOnceWithTheRegionsOwnToken(t *testing.T) {
	t.Parallel()
	withHeaders, _ := connect.NewClientContext(t.Context())

	for name, c := range map[string]struct {
		ctx          context.Context // an input of the case
		named, token string
		want         []string
	}{
		"a known region":   {t.Context(), "eu", "of-eu", []string{"Bearer of-eu"}},
		"without a token":  {t.Context(), "eu", "", []string{""}},
		"an unknown one":   {t.Context(), "asia", "of-eu", nil},
		"with own headers": {withHeaders, "eu", "of-eu", nil},
	} {
		us, _ := regionNaming(t, c.named)
		eu, seen := regionNaming(t, "eu")
		shop := New(us, WithToken("of-us"), WithRegion("eu", eu, c.token), WithoutBatching(), WithAttemptTimeout(0))

		if _, err := shop.ReleaseOrder(c.ctx, &cofferv1.ReleaseOrderRequest{OrderId: "o-1"}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if !slices.Equal(*seen, c.want) {
			t.Errorf("%s: eu has seen the tokens %q, want %q", name, *seen, c.want)
		}
		shop.Close()
	}
}

func TestCartReachesItsRegion(t *testing.T) {
	t.Parallel()
	t.Run("PriceCart", func(t *testing.T) { testCartReachesItsRegion(t, Orders.PriceCart) })
	t.Run("HoldCart", func(t *testing.T) { testCartReachesItsRegion(t, Orders.HoldCart) })
}

func testCartReachesItsRegion(t *testing.T, send func(Orders, context.Context, *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error)) {
	// With a deadline of its own, a call outlasts a busy machine.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	for name, c := range map[string]struct {
		home, named string
		want        string
		callsOfUS   int
	}{
		"home is elsewhere":     {"eu", "", "EUR", 0},
		"home is here":          {"us", "", "USD", 1},
		"the response names it": {"", "eu", "EUR", 1},
	} {
		us, seen := regionAnswering(t, &cofferv1.HoldCartResponse{Currency: "USD", Region: c.named})
		eu, _ := regionAnswering(t, &cofferv1.HoldCartResponse{Currency: "EUR"})
		shop := New(us, WithRegion("eu", eu, ""), WithAttemptTimeout(0))

		cart, err := send(shop.Orders(), ctx, &cofferv1.HoldCartRequest{OrderId: "o-1", Attributes: map[string]string{"home": c.home}})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if cart.GetCurrency() != c.want {
			t.Errorf("%s: the cart is in %q, want %q", name, cart.GetCurrency(), c.want)
		}
		if len(*seen) != c.callsOfUS {
			t.Errorf("%s: us has had %d calls, want %d", name, len(*seen), c.callsOfUS)
		}
		shop.Close()
	}
}

// factRegion returns a server that takes a fact's source for its region, and the number of facts in each of its requests.
func factRegion(t *testing.T, name string) (url string, sizes *[]int) {
	t.Helper()
	sizes = new([]int)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		req, res := &cofferv1.SubmitFactsRequest{}, &cofferv1.SubmitFactsResponse{}
		if err := proto.Unmarshal(body, req); err != nil {
			t.Error(err)
		}
		*sizes = append(*sizes, len(req.GetFacts()))

		for _, f := range req.GetFacts() {
			result := &cofferv1.SubmitFactsResult{Result: &cofferv1.SubmitFactsResult_Fact{Fact: &cofferv1.Fact{Reason: f.GetEventId() + " in " + name}}}
			if f.GetSource() != name {
				result.Region = f.GetSource()
			}
			res.Results = append(res.Results, result)
		}

		body, _ = proto.Marshal(res)
		w.Header().Set("Content-Type", "application/proto")
		w.Write(body)
	}))
	t.Cleanup(server.Close)
	return server.URL, sizes
}

func TestFactsFollowInOneRequestForEachRegion(t *testing.T) {
	t.Parallel()
	us, _ := factRegion(t, "us")
	br, _ := factRegion(t, "br")
	eu, sizes := factRegion(t, "eu")
	shop := New(us, WithRegion("eu", eu, ""), WithRegion("br", br, ""), WithAttemptTimeout(0))
	defer shop.Close()

	results, err := shop.SubmitFacts(t.Context(),
		&cofferv1.NewFact{EventId: "a", Source: "eu"},
		&cofferv1.NewFact{EventId: "b", Source: "us"},
		&cofferv1.NewFact{EventId: "c", Source: "br"},
		&cofferv1.NewFact{EventId: "d", Source: "eu"},
		&cofferv1.NewFact{EventId: "e", Source: "unknown"},
	)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, r := range results {
		got = append(got, r.GetFact().GetReason())
	}
	if want := []string{"a in eu", "b in us", "c in br", "d in eu", "e in us"}; !slices.Equal(got, want) {
		t.Errorf("the results are %q, want %q", got, want)
	}
	if want := []int{2}; !slices.Equal(*sizes, want) {
		t.Errorf("eu has had requests with %v facts, want %v", *sizes, want)
	}
}
