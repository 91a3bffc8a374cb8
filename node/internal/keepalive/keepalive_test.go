package keepalive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log" //nolint:depguard // http.Server.ErrorLog is one
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/internal/singleconn"
)

const idleTimeout, bodyTimeout = time.Minute, 30 * time.Second

// testServer echoes requests. The path /other is not eligible, and some bodies have a special effect.
type testServer struct {
	*Server
	release chan struct{} // ends the request with the body "wait"
	ended   chan error    // receives the state of that request's context

	mu      sync.Mutex
	direct  int // requests served on hijacked connections
	states  []http.ConnState
	conns   map[net.Conn]bool
	enabled bool
}

func newTestServer(enabled bool) *testServer {
	s := &testServer{release: make(chan struct{}), ended: make(chan error, 1), conns: map[net.Conn]bool{}, enabled: enabled}
	s.Server = New(&http.Server{
		Handler: http.HandlerFunc(s.echo), IdleTimeout: idleTimeout, ReadHeaderTimeout: time.Second, ErrorLog: log.New(io.Discard, "", 0),
		ConnContext: func(ctx context.Context, _ net.Conn) context.Context { return ctx },
		ConnState: func(c net.Conn, state http.ConnState) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.conns[c] = true; state != http.StateNew {
				s.states = append(s.states, state)
			}
		},
	}, Config{
		Eligible: func(r *http.Request) bool { return enabled && r.URL.Path != "/other" },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.mu.Lock()
			s.direct++
			s.mu.Unlock()
			s.echo(w, r)
		}),
		BodyTimeout: bodyTimeout,
	})
	return s
}

func (s *testServer) echo(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	w.Header().Set("Content-Type", "text/plain")
	switch string(body) {
	case "panic":
		panic(http.ErrAbortHandler)
	case "fail":
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
	case "close":
		w.Header().Set("Connection", "close")
	case "wait":
		select {
		case <-s.release:
		case <-r.Context().Done():
		}
		s.ended <- r.Context().Err()
	}
	header := r.Header.Clone()
	delete(header, "Content-Length")
	_, _ = fmt.Fprintf(w, "%s %s %s %s tls=%t %.200q %d %.100q %t", r.Method, r.URL, r.Host, r.RemoteAddr, r.TLS != nil, header, r.ContentLength, body, err == nil)
}

func (s *testServer) servedDirectly() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.direct
}

func post(path, headers, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n%s\r\n%s", path, len(body), headers, body)
}

// testClient is the other end of an in-memory connection.
type testClient struct {
	net.Conn
	in *bufio.Reader
}

// connect returns a connection on which a full run has been served, so that it is hijacked if s is enabled.
func (s *testServer) connect(t *testing.T) *testClient {
	t.Helper()
	near, far := net.Pipe()
	t.Cleanup(func() { _ = near.Close() })
	singleconn.Serve(s.Server.Server, far)
	c := &testClient{near, bufio.NewReader(near)}
	for range minRun + 1 {
		c.send(post("/a", "", "run"))
		c.response(t)
	}
	if synctest.Wait(); s.enabled && s.servedDirectly() != 1 {
		t.Fatalf("%d requests were served directly, want 1", s.servedDirectly())
	}
	return c
}

func (c *testClient) send(text string) { _, _ = io.WriteString(c, text) }

func (c *testClient) response(t *testing.T) *http.Response {
	t.Helper()
	res, err := http.ReadResponse(c.in, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, res.Body)
	return res
}

var date = regexp.MustCompile(`Date: [^\r]* GMT\r`)

// transcript sends the parts on a new connection and returns all bytes that the server sends until it closes it.
func transcript(t *testing.T, enabled bool, parts []string) (out string, direct int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(enabled)
		c := s.connect(t)
		go func() {
			for _, p := range parts {
				c.send(p)
			}
		}()
		all, _ := io.ReadAll(c.in)
		time.Sleep(time.Second) // net/http lingers after an error
		synctest.Wait()
		out, direct = date.ReplaceAllString(string(all), "Date\r"), s.servedDirectly()-1
		if len(s.conns) != 1 || slices.Index(s.states, http.StateClosed) != len(s.states)-1 || slices.Contains(s.states, http.StateHijacked) {
			t.Errorf("the hook saw %d connections with the states %v", len(s.conns), s.states)
		}
	})
	return out, direct
}

var (
	usual = []string{
		post("/a", "", "x"), post("/a", "", "a longer body"), post("/b", "X-A: 1\r\nx-a: 2\r\n", "x"), post("/a", "", "fail"), post("/c", "Connection: keep-alive\r\n", "x"),
		post("/a", "X-B: é\xff\r\n", post("/smuggled", "", "x")), post("/d", "", strings.Repeat("x", maxBodyBytes)), strings.Replace(post("/a", "", "x"), "Content-Length", "content-length", 1),
	}
	unusual = []string{
		post("/other", "", "x"), post("/a", "", ""), post("/a", "", "panic"), post("/a", "", strings.Repeat("x", maxBodyBytes+1)), post("/a?q", "", "x"), post("http://b/a", "", "x"), post("/%61", "", "x"),
		post("/a", "Connection: close\r\n", "x"), post("/a", "Expect: 100-continue\r\n", "x"), post("/a", "Expect: x\r\n", "x"), post("/a", "Upgrade: h2c\r\n", "x"),
		post("/a", "Transfer-Encoding: chunked\r\n", "1\r\nx\r\n0\r\n\r\n"), post("/a", "Transfer-Encoding: gzip\r\n", "x"), post("/a", "Transfer-Encoding : chunked\r\n", "x"),
		post("/a", "Content-Length: 1\r\n", "x") + post("/a", "Content-Length: 1\r\n", "xy"), post("/a", "Host: b\r\n", "x"), post("/a", " 1\r\n", "x"), post("/a", "X: 1\r\n 2\r\n", "x"),
		post("/a", "X\r\n", "x"), post("/a", "X: \x00\r\n", "x"), post("/a", "X: 1\n\nY: 2\r\n", "x"), post("/a", "X: "+strings.Repeat("x", maxHeadBytes)+"\r\n", "x"),
		"GET /a HTTP/1.1\r\nHost: h\r\n\r\n", "\x16\x03\x01\r\n\r\n", "POST /a HTT", "\r\n", "\r\n\r\n\r\n",
	}
	// edits are applied to a request that the connection has seen before.
	edits = [][2]string{
		{"Length: 1", "Length: 01"},
		{"Length: 1", "Length: +1"},
		{"Length: 1", "Length: -1"},
		{"Length: 1", "Length: "},
		{"Length: 1", "Length: 1 "},
		{"Length: 1", "Length:1"},
		{"Length: 1", "Length: 1, 1"},
		{"Length: 1", "Length: 18446744073709551617"},
		{"Host: h\r\n", ""},
		{"Host: h", "Host: a b"},
		{"Host: h", "Host:"},
		{"1.1", "1.0"},
		{"1.1", "2.0"},
		{"\r\n", "\n"},
		{"POST", "PUT"},
	}
)

// Whatever a client sends, it receives the same bytes as from net/http alone.
func TestSameResponsesAsNetHTTP(t *testing.T) {
	t.Parallel()
	seed := seeded.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	compare := func(parts ...string) (direct int) {
		got, direct := transcript(t, true, parts)
		if want, _ := transcript(t, false, parts); got != want || got == "" {
			t.Errorf("the responses to %.300q are\n%s\nwant\n%s", parts, got, want)
		}
		return direct
	}
	if direct := compare(slices.Concat(usual, usual)...); direct != 2*len(usual) {
		t.Errorf("%d of %d usual requests were served directly", direct, 2*len(usual))
	}
	if direct := compare(usual[0] + unusual[0] + strings.Repeat(usual[1], minRun+200)); direct < 100 {
		t.Errorf("only %d pipelined requests were served directly", direct)
	}
	odd := slices.Clone(unusual)
	for _, e := range edits {
		odd = append(odd, strings.ReplaceAll(usual[0], e[0], e[1]))
	}
	for _, request := range odd {
		compare(usual[0], request, usual[1])
		text := usual[0] + usual[r.IntN(len(usual))] + request + usual[1]
		cut := r.IntN(len(text))
		compare(text[:cut], text[cut:])
	}
}

// inFlight runs a test with a request that is waiting in the handler on a hijacked connection.
func inFlight(t *testing.T, test func(*testing.T, *testServer, *testClient)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(true)
		c := s.connect(t)
		c.send(post("/a", "", "wait"))
		time.Sleep(2 * watchAfter)
		if s.mu.Lock(); s.states[len(s.states)-1] != http.StateActive {
			t.Errorf("the states are %v, want active last", s.states)
		}
		s.mu.Unlock()
		test(t, s, c)
	})
}

func TestHandlerClosesTheConnection(t *testing.T) {
	t.Parallel()
	got, direct := transcript(t, true, []string{post("/", "", "close"), usual[0]})

	if direct != 1 {
		t.Errorf("%d requests were served directly, want only the first", direct)
	}
	if n := strings.Count(got, "Connection: close"); n != 1 {
		t.Errorf("the responses announce the close %d times, want once:\n%s", n, got)
	}
}

func TestSlowRequest(t *testing.T) {
	t.Parallel()
	inFlight(t, func(t *testing.T, s *testServer, c *testClient) { // a disconnect cancels it
		_ = c.Close()
		if err := <-s.ended; !errors.Is(err, context.Canceled) {
			t.Errorf("the request ended with %v", err)
		}
	})
	for _, pipelined := range []bool{false, true} {
		inFlight(t, func(t *testing.T, s *testServer, c *testClient) { // the connection outlives it
			if pipelined {
				c.send(post("/a", "", "fail"))
			}
			close(s.release)
			if c.response(t); !pipelined {
				c.send(post("/a", "", "fail"))
			}
			if res, err := c.response(t), <-s.ended; res.StatusCode != http.StatusServiceUnavailable || err != nil || s.servedDirectly() != 3 {
				t.Errorf("the request ended with %v, and the next with %s", err, res.Status)
			}
		})
	}
}

func TestShutdown(t *testing.T) {
	t.Parallel()
	inFlight(t, func(t *testing.T, s *testServer, c *testClient) { // waits for the response
		done := make(chan error, 1)
		go func() { done <- s.Shutdown(t.Context()) }()
		if time.Sleep(time.Second); len(done) > 0 {
			t.Error("Shutdown did not wait")
		}
		close(s.release)
		if res, err := c.response(t), errors.Join(<-s.ended, <-done); !res.Close || err != nil {
			t.Errorf("the response has close=%t; %v", res.Close, err)
		}
	})
	inFlight(t, func(t *testing.T, s *testServer, _ *testClient) { // times out, and Close cancels the request
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Shutdown returned %v", err)
		}
		if err, ended := s.Close(), <-s.ended; err != nil || !errors.Is(ended, context.Canceled) {
			t.Errorf("Close returned %v, and the request ended with %v", err, ended)
		}
	})
}

func TestConnectionIsClosed(t *testing.T) {
	t.Parallel()
	for want, act := range map[time.Duration]func(*testServer, *testClient){
		idleTimeout: func(*testServer, *testClient) {},
		bodyTimeout: func(_ *testServer, c *testClient) { c.send(strings.TrimSuffix(post("/a", "", "xy"), "y")) },
		time.Second: func(_ *testServer, c *testClient) { c.send("POST /a HTTP/1.1\r\n") },
		0:           func(s *testServer, _ *testClient) { _ = s.Shutdown(context.Background()) },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(true)
			c, start := s.connect(t), time.Now()
			act(s, c)
			if rest, err := io.ReadAll(c.in); len(rest) > 0 || err != nil || time.Since(start) != want {
				t.Errorf("closed after %s of fake time with %q, %v; want %s", time.Since(start), rest, err, want)
			}
		})
	}
}

// A TLS connection is hijacked, returned and hijacked again, and every request knows that it is encrypted.
func TestTLS(t *testing.T) {
	t.Parallel()
	s := newTestServer(true)
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	ln, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.TLSConfig = certified.TLS.Clone()
	go s.ServeTLS(ln, "", "")
	defer s.Close()
	run := slices.Repeat([]string{"/a"}, minRun+2)
	for _, path := range slices.Concat(run, []string{"/other"}, run) {
		res, err := certified.Client().Post("https://"+ln.Addr().String()+path, "text/plain", strings.NewReader("x"))
		if err != nil {
			t.Fatal(err)
		}
		if body, err := io.ReadAll(res.Body); errors.Join(err, res.Body.Close()) != nil || !strings.Contains(string(body), "tls=true") {
			t.Fatalf("%s returned %q, %v", path, body, err)
		}
	}
	if direct := s.servedDirectly(); direct != 4 {
		t.Errorf("%d requests were served directly, want 4", direct)
	}
}

func TestAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the race detector makes sync.Pool drop items, and http.Header.Write uses one")
	}

	h := parseHead([]byte(usual[0]))
	c := newConn(New(&http.Server{ConnState: func(net.Conn, http.ConnState) {}, ReadHeaderTimeout: time.Second}, Config{Eligible: isSimple}), nil)
	c.heads = append(c.heads, h)
	request, contentType := []byte(usual[1]), []string{"text/plain"}
	got := testing.AllocsPerRun(20, func() {
		c.unread = request
		c.response.Header()["Content-Type"] = contentType
		_, _ = c.response.Write(request)
		if c.nextRequest(nil) != h.request || c.response.send(io.Discard, false) != nil {
			t.Error("the request was not served")
		}
	})
	if got > 0 {
		t.Errorf("reading a known head and writing a response allocates %v times", got)
	}
}

func TestDateFollowsTheClock(t *testing.T) {
	var d dateText
	start := time.Date(2027, time.January, 9, 23, 59, 59, 0, time.FixedZone("", 3600))

	for _, after := range []time.Duration{0, time.Millisecond, time.Second, -time.Hour} {
		now := start.Add(after)
		if got, want := string(d.at(now)), now.UTC().Format(http.TimeFormat); got != want {
			t.Errorf("the date is %s, want %s", got, want)
		}
	}
}
