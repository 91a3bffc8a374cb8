package h2filter

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

const (
	refusalBody  = `{"code":"unavailable","flood":true}`
	headerLimit  = 64 << 10
	largeAnswer  = 100 << 10
	floodCallers = 16
)

// shop refuses the holds of the tenant "hot" while it is flooded. Any other request gets its own ID back.
type shop struct {
	*httptest.Server
	client *http.Client

	flooded     atomic.Bool
	seenRefused atomic.Int64
	connections atomic.Int64
	// entered and resume pause a request for the path /slow.
	entered, resume chan struct{}
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/hold" && r.Header.Get("Tenant") == "hot" && s.flooded.Load() {
		s.seenRefused.Add(1)
		Repeat(r.Context(), "/hold", func(bool) bool { return s.flooded.Load() })

		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, refusalBody)
		w.Header().Set(http.TrailerPrefix+"Status", "14")
		return
	}
	if r.URL.Path == "/batch" { // one of its items is refused
		Repeat(r.Context(), "/hold", func(bool) bool { return true })
	}
	if r.URL.Path == "/slow" {
		s.entered <- struct{}{}
		<-s.resume
	}

	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s %d %t ", r.Header.Get("Request-Id"), len(body), r.TLS != nil)
	if r.URL.Path == "/large" {
		io.WriteString(w, strings.Repeat("x", largeAnswer))
	}
}

// newShop returns a shop with one HTTP/2 connection, whose caller grants the given window.
func newShop(t *testing.T, encrypts bool, window int) *shop {
	t.Helper()
	s := &shop{entered: make(chan struct{}), resume: make(chan struct{})}
	cfg := &Config{Headers: []string{"tenant"}, MaxHeaderBytes: headerLimit, IsBehind: func(net.Conn) bool { return false }}

	s.Server = httptest.NewUnstartedServer(Handler(s))
	s.Config.ConnContext = WithConn
	s.Config.ConnState = func(net.Conn, http.ConnState) {}

	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerConnection: window}}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		s.connections.Add(1)
		return new(net.Dialer).DialContext(ctx, network, address)
	}

	if encrypts {
		ServeAfterTLS(s.Config, cfg)
		s.TLS = &tls.Config{NextProtos: []string{"h2"}}
		s.StartTLS()
		transport.TLSClientConfig = s.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	} else {
		s.Config.Protocols = new(http.Protocols)
		s.Config.Protocols.SetHTTP1(true)
		s.Config.Protocols.SetUnencryptedHTTP2(true)
		s.Listener = Listen(s.Listener, cfg)
		s.Start()
	}

	s.client = &http.Client{Transport: transport}
	t.Cleanup(s.Close)
	t.Cleanup(transport.CloseIdleConnections)

	s.wantServed(t, "/hold", "hot", "first")
	return s
}

// post returns a response's status, body and trailer.
func (s *shop) post(path, tenant, id string) string {
	req, _ := http.NewRequest(http.MethodPost, s.URL+path, strings.NewReader(strings.Repeat("b", 1000)))
	req.Header.Set("Tenant", tenant)
	req.Header.Set("Request-Id", id)

	res, err := s.client.Do(req)
	if err != nil {
		return err.Error()
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(res.StatusCode, " ", string(body), res.Trailer.Get("Status"))
}

func (s *shop) wantServed(t *testing.T, path, tenant, id string) {
	t.Helper()
	want := fmt.Sprintf("200 %s 1000 %t ", id, s.TLS != nil)
	if path == "/large" {
		want += strings.Repeat("x", largeAnswer)
	}

	if got := s.post(path, tenant, id); got != want {
		t.Errorf("%s of %s gets %.100q, want %.100q", path, tenant, got, want)
	}
}

func (s *shop) wantRefused(t *testing.T, id string) {
	t.Helper()
	if got, want := s.post("/hold", "hot", id), "503 "+refusalBody+"14"; got != want {
		t.Errorf("a hold gets %q, want %q", got, want)
	}
}

func onEachTransport(t *testing.T, window int, test func(*testing.T, *shop)) {
	for name, encrypts := range map[string]bool{"TLS": true, "plain": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newShop(t, encrypts, window))
		})
	}
}

// The bodies of the refused requests exceed the server's window, and each ID enters the table of headers.
func TestRefusalsBypassTheHandler(t *testing.T) {
	onEachTransport(t, 0, func(t *testing.T, s *shop) {
		s.flooded.Store(true)
		s.wantRefused(t, "starts the recording")
		s.wantRefused(t, "is recorded")

		var all sync.WaitGroup
		for caller := range floodCallers {
			all.Go(func() {
				for n := range 200 {
					id := fmt.Sprint(caller, "-", n)
					s.wantRefused(t, id)
					if n%10 == 0 {
						s.wantServed(t, "/commit", "hot", id)
						s.wantServed(t, "/hold", "quiet", id)
					}
				}
			})
		}
		all.Wait()

		if seen := s.seenRefused.Load(); seen != 2 {
			t.Errorf("the handler has refused %d requests, want 2", seen)
		}

		s.flooded.Store(false)
		s.wantServed(t, "/hold", "hot", "after the flood")
		if n := s.connections.Load(); n != 1 {
			t.Errorf("the caller has needed %d connections, want 1", n)
		}
	})
}

// The caller ends its connection if the filter and net/http together exceed its window, or mix their frames.
func TestRefusalsShareASmallWindow(t *testing.T) {
	onEachTransport(t, 64<<10, func(t *testing.T, s *shop) {
		s.flooded.Store(true)

		var all sync.WaitGroup
		for caller := range floodCallers {
			all.Go(func() {
				for n := range 300 {
					s.wantRefused(t, fmt.Sprint(caller, "-", n))
					if n%50 == 0 {
						s.wantServed(t, "/large", "hot", "large")
					}
				}
			})
		}
		all.Wait()

		if seen := s.seenRefused.Load(); seen > floodCallers*300/2 {
			t.Errorf("the handler has refused %d of %d requests", seen, floodCallers*300)
		}
		if n := s.connections.Load(); n != 1 {
			t.Errorf("the caller has needed %d connections, want 1", n)
		}
	})
}

func TestBatchIsNeverRepeated(t *testing.T) {
	s := newShop(t, false, 0)
	for n := range 5 {
		s.wantServed(t, "/batch", "hot", fmt.Sprint("batch-", n))
	}
}

func TestLargeHeaders(t *testing.T) {
	onEachTransport(t, 0, func(t *testing.T, s *shop) {
		s.wantServed(t, "/commit", "hot", strings.Repeat("~", headerLimit-1000)) // in four frames

		if got := s.post("/commit", "hot", strings.Repeat("~", headerLimit)); strings.HasPrefix(got, "200") {
			t.Errorf("headers above the limit get %.20q", got)
		}
	})
}

func TestOtherProtocolsPass(t *testing.T) {
	s := newShop(t, false, 0)
	s.client = s.Client()
	s.flooded.Store(true)

	for range 3 {
		if got := s.post("/hold", "hot", "over HTTP/1.1"); !strings.HasPrefix(got, "503 "+refusalBody) {
			t.Errorf("a hold gets %q", got)
		}
	}
	if seen := s.seenRefused.Load(); seen != 3 {
		t.Errorf("the handler has refused %d requests, want 3", seen)
	}
}

func TestShutdownWaitsForRequests(t *testing.T) {
	onEachTransport(t, 0, func(t *testing.T, s *shop) {
		began := make(chan struct{})
		s.Config.RegisterOnShutdown(func() { close(began) })

		var all sync.WaitGroup
		all.Go(func() { s.wantServed(t, "/slow", "hot", "slow") })
		<-s.entered

		var resumed atomic.Bool
		all.Go(func() {
			if err := s.Config.Shutdown(t.Context()); err != nil || !resumed.Load() {
				t.Errorf("Shutdown returns %v, and the request has ended: %t", err, resumed.Load())
			}
		})

		<-began
		resumed.Store(true)
		close(s.resume)
		all.Wait()
	})
}
