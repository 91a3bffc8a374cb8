package node

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/rs/zerolog"
)

// dial opens a raw connection for the test.
func dial(t *testing.T, url string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// sendRequest sends a request on c and returns the response status.
func sendRequest(c net.Conn, path, header string) (status int, err error) {
	if _, err = fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", path, header); err != nil {
		return 0, err
	}
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(io.Discard, res.Body)
	return res.StatusCode, err
}

// waitClosed waits until the server has closed c.
func waitClosed(t *testing.T, c net.Conn) {
	t.Helper()
	if n, err := c.Read(make([]byte, 1)); n != 0 || err == nil {
		t.Errorf("the connection is open: read %d, %v", n, err)
	}
}

// limitedServer serves h with a connection limit.
func limitedServer(t *testing.T, limit int, h http.Handler) (url string, c *limitListener, reg *prometheus.Registry) {
	t.Helper()
	n := &Node{cfg: testConfig(), log: zerolog.Nop()}
	reg = prometheus.NewRegistry()
	c = newLimitListener("listen", limit, reg)
	srv, err := n.server(h, c)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := listen(t.Context(), "127.0.0.1:0", "--listen")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- n.serveHTTP(srv, ln) }()
	t.Cleanup(func() {
		if err := errors.Join(srv.Close(), <-done); err != nil {
			t.Error(err)
		}
	})
	return n.url(ln), c, reg
}

// At the limit, a new connection evicts the longest-waiting one, preferring those that never sent a request.
func TestIdleConnectionsMakeRoom(t *testing.T) {
	begun, hold := make(chan struct{}), make(chan struct{})
	url, conns, reg := limitedServer(t, 3, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/long" {
			begun <- struct{}{}
			<-hold
		}
	}))
	call := func(c net.Conn) {
		t.Helper()
		if status, err := sendRequest(c, "/", ""); status != http.StatusOK || err != nil {
			t.Errorf("status %d, %v", status, err)
		}
		until(t, "the server to see that the call has ended", func() bool {
			conns.mu.Lock()
			defer conns.mu.Unlock()
			return conns.untrusted.Len()+conns.idle.Len() == conns.open
		})
	}
	caller := dial(t, url)
	call(caller)
	strangers := []net.Conn{dial(t, url), dial(t, url)}
	for range 5 { // far more than the limit
		strangers = append(strangers, dial(t, url))
		waitClosed(t, strangers[0])
		strangers = strangers[1:]
	}
	call(caller)
	next := dial(t, url)
	call(next)
	waitClosed(t, strangers[0])
	last := dial(t, url)
	call(last)
	waitClosed(t, strangers[1])
	call(next)
	fourth := dial(t, url)
	call(fourth)
	waitClosed(t, caller) // idle the longest
	for _, c := range []net.Conn{next, last, fourth} {
		go sendRequest(c, "/long", "")
		<-begun
	}
	waitClosed(t, dial(t, url)) // all other connections have requests in flight
	want := `
# HELP coffer_connections_closed_total Connections closed because the limit was reached.
# TYPE coffer_connections_closed_total counter
coffer_connections_closed_total{address="listen"} 9
# HELP coffer_connections_limit Maximum open connections.
# TYPE coffer_connections_limit gauge
coffer_connections_limit{address="listen"} 3
# HELP coffer_connections_open Open connections.
# TYPE coffer_connections_open gauge
coffer_connections_open{address="listen"} 3
`
	if err := testutil.GatherAndCompare(reg, strings.NewReader(want)); err != nil {
		t.Error(err)
	}
	close(hold)
}

func TestHeadersAreBounded(t *testing.T) {
	url, _, _ := limitedServer(t, 3, http.NotFoundHandler())
	for size, want := range map[int]int{maxHeaderBytes - 1024: http.StatusNotFound, maxHeaderBytes + 8192: http.StatusRequestHeaderFieldsTooLarge} {
		if status, err := sendRequest(dial(t, url), "/", "X: "+strings.Repeat("a", size)+"\r\n"); status != want {
			t.Errorf("a header of %d bytes: status %d, %v, want %d", size, status, err, want)
		}
	}
}

// A connection that failed authentication is evicted before an older one, unless it has since presented a valid
// token.
func TestStrangersMakeRoomFirst(t *testing.T) {
	ln, err := listen(t.Context(), "127.0.0.1:0", "--listen")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	c := newLimitListener("listen", 3, nil)
	c.wrap(ln)
	come := func() (here, there net.Conn) {
		there = dial(t, ln.Addr().String())
		here, err := c.Accept()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = here.Close() })
		return here, there
	}
	call := func(k net.Conn, good bool) {
		c.onStateChange(k, http.StateActive)
		recordAuth(withConnection(t.Context(), k), good)
		c.onStateChange(k, http.StateIdle)
	}
	caller, _ := come()
	late, _ := come()
	stranger, strangers := come()
	call(caller, true)
	call(late, false)
	call(late, true)
	call(stranger, false)
	come()
	waitClosed(t, strangers)
	if c.idle.Len() != 2 || c.untrusted.Len() != 1 {
		t.Errorf("%d callers and %d strangers are left, want 2 and 1", c.idle.Len(), c.untrusted.Len())
	}
}

// An unauthenticated connection is read one request at a time, with a growing delay after each failure. A valid token
// ends the throttling.
func TestStrangersAreReadCallByCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLimitListener("listen", 10, nil)
		k := &connection{listener: c}
		ctx := withConnection(t.Context(), k)
		held := func(when string, want time.Duration) {
			t.Helper()
			start := time.Now()
			if !k.authenticated.Load() {
				k.throttle()
			}
			if got := time.Since(start); got != want {
				t.Errorf("%s: read after %s, want %s", when, got, want)
			}
		}
		held("new", 0)
		c.onStateChange(k, http.StateActive)
		held("its call waits for more", maxResponseWait)
		time.AfterFunc(time.Millisecond, func() { c.onStateChange(k, http.StateIdle) })
		held("its call is answered", time.Millisecond)
		c.onStateChange(k, http.StateActive)
		time.AfterFunc(time.Millisecond, func() { recordAuth(ctx, true) })
		held("its call shows a good token", time.Millisecond)
		held("known", 0)
		c.onStateChange(k, http.StateIdle)
		for n, want := range map[int]time.Duration{1: 100 * time.Microsecond, 10: 10 * time.Millisecond, maxAuthFailures: maxReadDelay, 10 * maxAuthFailures: maxReadDelay} {
			recordAuth(ctx, true)
			for range n {
				recordAuth(ctx, false)
			}
			held(fmt.Sprint("after refused calls: ", n), want)
		}
		recordAuth(ctx, true)
		held("known again", 0)
	})
}

// A connection that keeps failing authentication is closed after a final response.
func TestRefusedConnectionsClose(t *testing.T) {
	k := &connection{listener: newLimitListener("listen", 10, nil)}
	ctx := withConnection(t.Context(), k)
	h := closeUnwanted(http.NotFoundHandler())
	answer := func(when, want string) {
		t.Helper()
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
		if got := w.Header().Get("Connection"); got != want || w.Code != http.StatusNotFound {
			t.Errorf("%s: status %d, Connection %q, want %q", when, w.Code, got, want)
		}
	}
	for range maxAuthFailures - 1 {
		recordAuth(ctx, false)
	}
	answer("one call before the last", "")
	recordAuth(ctx, false)
	answer("the last call", "close")
	recordAuth(ctx, true)
	answer("with a good token", "")
}

// The operator address responds while the main address is saturated, and until the drain ends.
func TestOperatorsHaveConnectionsOfTheirOwn(t *testing.T) {
	cfg := testConfig()
	cfg.HTTP.MaxConnections = 1
	free, err := listen(t.Context(), "127.0.0.1:0", "")
	if err != nil {
		t.Fatal(err)
	}
	cfg.OperatorListen = free.Addr().String()
	_ = free.Close()
	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	taken := dial(t, r.url)
	if _, err := io.WriteString(taken, "POST /coffer.v1.ReservationService/Reserve HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{"); err != nil {
		t.Fatal(err)
	}
	until(t, "the call to have the only connection", func() bool {
		_, metrics := get(t, "http://"+cfg.OperatorListen+"/metrics")
		return strings.Contains(metrics, "coffer_rpc_in_flight 1\n")
	})
	waitClosed(t, dial(t, r.url))
	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		if code, body := get(t, "http://"+cfg.OperatorListen+path); code != http.StatusOK {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
}

// When idle connections fill the limit, simultaneous new connections evict those and not each other.
func TestNewConnectionsDoNotCloseEachOther(t *testing.T) {
	url, _, _ := limitedServer(t, 8, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for range 8 {
		if status, err := sendRequest(dial(t, url), "/", ""); status != http.StatusOK || err != nil {
			t.Fatalf("status %d, %v", status, err)
		}
	}
	first, second := dial(t, url), dial(t, url) // as with TLS, the first request is delayed
	for i, c := range []net.Conn{second, first} {
		if status, err := sendRequest(c, "/", ""); status != http.StatusOK || err != nil {
			t.Errorf("call %d: status %d, %v", i, status, err)
		}
	}
}
