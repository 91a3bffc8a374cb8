package node

import (
	"crypto/tls"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// startWithTLS starts a node, and returns its URL and what its callers trust.
func startWithTLS(t *testing.T, cfg Config) (url string, trust *tls.Config) {
	t.Helper()
	trust = &tls.Config{CurvePreferences: []tls.CurveID{tls.X25519}}
	cfg.TLS.CertFile, cfg.TLS.KeyFile, trust.RootCAs = certificate(t)

	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	return start(t, n, nil).url, trust
}

// isServed reports whether a call on a new connection succeeds at its first attempt.
func isServed(url string, trust *tls.Config) bool {
	caller := http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
	res, err := caller.Get(url + "/healthz")
	if err != nil {
		return false
	}
	defer res.Body.Close()
	return res.StatusCode == http.StatusOK
}

func TestThousandNewConnectionsAreAllServed(t *testing.T) {
	cfg := testConfig()
	cfg.HTTP.ReadHeaderTimeout = time.Minute // it includes the wait for a turn
	url, trust := startWithTLS(t, cfg)

	var callers sync.WaitGroup
	var served atomic.Int64
	for range 1000 {
		callers.Go(func() {
			if isServed(url, trust) {
				served.Add(1)
			}
		})
	}

	callers.Wait()
	if served.Load() != 1000 {
		t.Errorf("%d callers were served, want 1000", served.Load())
	}
}

// Neither a caller who is silent nor one who stops in the middle of a handshake keeps a turn.
func TestStalledHandshakesKeepNobodyOut(t *testing.T) {
	url, trust := startWithTLS(t, testConfig())
	address := strings.TrimPrefix(url, "https://")

	var callers, answered sync.WaitGroup
	goOn := make(chan struct{})
	stalling := trust.Clone()
	stalling.ServerName = "127.0.0.1"
	stalling.VerifyConnection = func(tls.ConnectionState) error {
		answered.Done()
		<-goOn
		return nil
	}

	stalled := 64 + runtime.GOMAXPROCS(0)
	var failed atomic.Int64
	for range stalled {
		dial(t, address)

		conn := tls.Client(dial(t, address), stalling)
		answered.Add(1)
		callers.Go(func() {
			if status, _ := sendRequest(conn, "/healthz", ""); status != http.StatusOK {
				failed.Add(1)
			}
		})
	}
	answered.Wait()

	if !isServed(url, trust) {
		t.Error("the next caller was not served")
	}

	// Had the others waited for a turn, the first of these would have timed out by now.
	close(goOn)
	callers.Wait()
	if failed.Load() != 0 {
		t.Errorf("%d of %d stalled callers were not served in the end", failed.Load(), stalled)
	}
}
