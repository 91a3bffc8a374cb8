package blackbox

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// programs maps each language to the executable that it requires.
var programs = map[string]string{"Go": "go", "Python": "python3", "curl": "curl", "TypeScript": "npm"}

// foreign runs a non-Go program in the rpc directory and returns its output. It skips the test if the runtime is not
// installed.
func foreign(t *testing.T, language string, command ...string) string {
	t.Helper()
	if raceDetector {
		t.Skip("runs without the race detector, which says nothing of other programs")
	}
	if _, err := exec.LookPath(programs[language]); err != nil {
		t.Skipf("%s: %v", language, err)
	}
	dir := filepath.Join(repoRoot, "rpc")
	if _, err := os.Stat(filepath.Join(dir, "typescript", "node_modules")); language == "TypeScript" && err != nil {
		t.Skip("the modules of rpc/typescript are not installed: run npm ci there")
	}
	ctx, cancel := context.WithTimeout(t.Context(), programPatience)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return string(out)
}

// The same example shop in four languages agrees with the ledger despite injected faults, holds that never
// arrive, a view and a hold that are refused in a flood, and a return whose responses are always lost. It asks again if
// the price is not the one that it has shown, and does not charge the third shopper, who declines.
func TestShops(t *testing.T) {
	long.Test(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	marketing := newToken(t, file, "promotions", "default", "marketing")
	checkout := newToken(t, file, "web", "default", "checkout")
	server := dev(t, io.Discard, "--temp", "--faults", "7", "--tokens", file).url
	var all sync.WaitGroup
	for language, command := range map[string][]string{
		"Go":         {"go", "run", "./client/shop"},
		"Python":     {"python3", "python/shop.py"},
		"curl":       {"bash", "shop.sh"},
		"TypeScript": {"npm", "--silent", "--prefix", "typescript", "run", "shop"},
	} {
		all.Go(func() { // the shops mostly wait, so run them concurrently regardless of -parallel
			t.Run(language, func(t *testing.T) {
				out := foreign(t, language, append(command, lossy(t, server, marketing, checkout), "12")...)

				const busy = "Many people are checking out. Please try again in a few seconds.\n"
				contains(t, out, busy)
				out = strings.ReplaceAll(out, busy, "")

				const want = `The price has changed from 5500 to 4950. Do you still want to order?
The price has changed from 5175 to 5750. Do you still want to order?
The price has changed from 5400 to 6000. Do you still want to order?
SPRING: reserved 700, committed 1200, refunded 0
WELCOME: reserved 0, committed 2450, refunded 200
`
				if got := regexp.MustCompile(`-.*?:`).ReplaceAllString(out, ":"); got != want {
					t.Errorf("the shop says\n%s, want\n%s", out, want)
				}
			})
		})
	}
	all.Wait()
}

// lossy returns the URL of a proxy that drops a shop's third and fourth hold while it has a code, and all responses to
// returns. Only a sale at the full price and GetOrder can recover from these. It refuses the second cart's view as
// overloaded, and all attempts of the first call for the sixth hold. It adds the marketing token to the calls that set up
// and read a campaign, and the checkout token to all others.
func lossy(t *testing.T, server, marketing, checkout string) string {
	to, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	on := httputil.NewSingleHostReverseProxy(to)
	on.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	second, third, fourth, sixth := regexp.MustCompile(`-2\W`), regexp.MustCompile(`-3\W`), regexp.MustCompile(`-4\W`), regexp.MustCompile(`-6\W`)
	code, refund := regexp.MustCompile("SPRING|WELCOME"), []byte("r-1")
	var sixthAttempts atomic.Int64
	way := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", "Bearer "+checkout)
		if strings.Contains(r.URL.Path, "BudgetService") || strings.HasSuffix(r.URL.Path, "CreateCode") {
			r.Header.Set("Authorization", "Bearer "+marketing)
		}
		body, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		isView, isHold := strings.HasSuffix(r.URL.Path, "PriceCart"), strings.HasSuffix(r.URL.Path, "HoldCart")
		switch {
		case err != nil, isHold && code.Match(body) && (third.Match(body) || fourth.Match(body)):
			panic(http.ErrAbortHandler)
		case third.Match(body) && bytes.Contains(body, []byte("pay-")):
			t.Error("the shop has charged a price that the shopper has declined")
		case isView && second.Match(body), isHold && sixth.Match(body) && sixthAttempts.Add(1) <= client.DefaultMaxAttempts:
			refuseAsOverloaded(t, w)
			return
		case bytes.Contains(body, refund):
			on.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		on.ServeHTTP(w, r)
	}))
	t.Cleanup(way.Close)
	return way.URL
}

// refuseAsOverloaded responds as a flooded node does, but with a short retry delay.
func refuseAsOverloaded(t *testing.T, w http.ResponseWriter) {
	detail, err := proto.Marshal(&cofferv1.ErrorDetail{Reason: "OVERLOADED", RetryAfterMs: 10})
	if err != nil {
		t.Error(err)
	}

	const body = `{"code":"unavailable","message":"busy","reason":"OVERLOADED","retry_after_ms":10,` +
		`"details":[{"type":"coffer.v1.ErrorDetail","value":%q}]}`
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = fmt.Fprintf(w, body, base64.RawStdEncoding.EncodeToString(detail))
}

// A client built from the OpenAPI document by a third-party generator can reserve.
func TestOpenAPIClient(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := serve(t, t.TempDir())
	contains(t, foreign(t, "TypeScript", "npm", "--silent", "--prefix", "typescript", "run", "openapi", s.url), `"valid": true`, "reserved 1250 of OPENAPI-")
}
