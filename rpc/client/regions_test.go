package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// regionNaming returns a server whose releases name the given region, and the tokens that it has seen.
func regionNaming(t *testing.T, region string) (url string, tokens *[]string) {
	t.Helper()
	tokens = new([]string)
	body, err := proto.Marshal(&cofferv1.ReleaseOrderResponse{Order: &cofferv1.Order{Region: region}})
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
		ctx          context.Context //nolint:containedctx // an input of the case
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
