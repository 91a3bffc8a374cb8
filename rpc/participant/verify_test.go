package participant_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/rpc/participant"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// broken returns the descriptions of the requirements that h violates.
func broken(t *testing.T, h http.Handler) (out []string) {
	t.Helper()
	srv := httptest.NewServer(h)
	defer srv.Close()
	found, err := participant.Verify(t.Context(), participant.Service{URL: srv.URL, Key: participanttest.Key(), Confirms: true})
	if err != nil || len(found) != 8 {
		t.Fatalf("%v, %v", found, err)
	}
	for _, f := range found {
		if f.Err != nil {
			out = append(out, f.Promise)
		}
	}
	return out
}

// Verify passes a conforming service and detects each common violation.
func TestVerify(t *testing.T) {
	if got := broken(t, &participanttest.Service{}); got != nil {
		t.Errorf("a good service breaks %q", got)
	}
	var mu sync.Mutex // guards seen; some messages arrive concurrently
	seen := map[string]bool{}
	for name, tc := range map[string]struct {
		fault func(saga.Body) int
		want  string
	}{
		"an empty cancel is an error": {func(b saga.Body) int {
			if b.Message == saga.Cancel && !seen[b.Key] {
				return http.StatusNotFound
			}
			seen[b.Key] = true
			return 0
		}, "a cancel without a try is accepted"},
		"a late try takes effect": {func(b saga.Body) int {
			if b.Message == saga.Try {
				return http.StatusOK
			}
			return 0
		}, "a try after its cancel is rejected"},
		"a second cancel is an error": {func(b saga.Body) int {
			if b.Message == saga.Cancel && seen["c"+b.Key] {
				return http.StatusGone
			}
			seen["c"+b.Key] = b.Message == saga.Cancel
			return 0
		}, "a cancel is accepted, even if repeated"},
	} {
		fault := func(b saga.Body) int {
			mu.Lock()
			defer mu.Unlock()
			return tc.fault(b)
		}
		if got := broken(t, &participanttest.Service{Before: fault}); !slices.Contains(got, tc.want) {
			t.Errorf("%s: found is %q, want %q", name, got, tc.want)
		}
	}
	good := &participanttest.Service{}
	moved := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			http.Redirect(w, r, "/new", http.StatusTemporaryRedirect)
			return
		}
		good.ServeHTTP(w, r)
	})
	if got := broken(t, moved); len(got) != 8 {
		t.Errorf("a service that redirects, which no node follows, breaks %q alone", got)
	}
	unsigned := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	if got := strings.Join(broken(t, unsigned), "; "); !strings.Contains(got, "wrong signature") || !strings.Contains(got, "after its cancel") {
		t.Errorf("a service that takes everything breaks %q", got)
	}
}
