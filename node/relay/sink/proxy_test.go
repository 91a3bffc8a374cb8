package sink

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

// fakeProxy is an in-memory network in which every address is a proxy. It responds to CONNECT and then acts as the
// TLS receiver. Nothing is really resolved or dialed.
type fakeProxy struct {
	tls    *tls.Config
	status string
	mu     sync.Mutex
	log    []string
}

func (p *fakeProxy) note(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log = append(p.log, line)
}

func (p *fakeProxy) dial(_ context.Context, _, address string) (net.Conn, error) {
	p.note("dial " + address)
	if !strings.HasPrefix(address, "proxy.") {
		return nil, errors.New("no route")
	}
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		req, err := http.ReadRequest(bufio.NewReader(far))
		if err != nil {
			return
		}
		p.note(req.Method + " " + req.Host + " " + req.Header.Get("Proxy-Authorization"))
		io.WriteString(far, "HTTP/1.1 "+p.status+"\r\n\r\n")
		inner := tls.Server(far, p.tls)
		if req, err = http.ReadRequest(bufio.NewReader(inner)); err != nil {
			return
		}
		io.Copy(io.Discard, req.Body)
		p.note(req.Method + " " + req.Host)
		io.WriteString(inner, "HTTP/1.1 204 No Content\r\n\r\n")
		io.Copy(io.Discard, inner)
	}()
	return near, nil
}

func TestWebhookThroughAProxy(t *testing.T) {
	t.Parallel()
	certified := httptest.NewTLSServer(nil) // only for its certificate, which is valid for example.com
	certified.Close()
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certified.Certificate().Raw}))
	const toProxy, login = "dial proxy.internal:3128", " Basic dTpwdw=="
	for name, tc := range map[string]struct {
		url, resolves, status string
		private, exempt       bool
		want                  []string
		problem               string
	}{
		"the checked address is tunneled": {resolves: "10.0.0.7 203.0.113.9", want: []string{toProxy, "CONNECT 203.0.113.9:443" + login, "POST example.com"}},
		"a private address is refused":    {resolves: "10.0.0.7 ::ffff:127.0.0.1 fe80::1", problem: outbound.ErrPrivate.Error()},
		"the name, without the guard":     {private: true, want: []string{toProxy, "CONNECT example.com:443" + login, "POST example.com"}},
		"the proxy refuses": {
			resolves: "203.0.113.9", status: "403 Forbidden", want: []string{toProxy, "CONNECT 203.0.113.9:443" + login},
			problem: `proxy proxy.internal:3128: CONNECT 203.0.113.9:443 returned "403 Forbidden"`,
		},
		"an exempt host is direct": {exempt: true, want: []string{"dial example.com:443"}, problem: "no route"},
		"plain HTTP is direct":     {url: "http://example.com/hook", want: []string{"dial example.com:80"}, problem: "no route"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &fakeProxy{tls: certified.TLS, status: cmp.Or(tc.status, "200 OK")}
			deps := outbound.Deps{Private: tc.private, Dial: p.dial, Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: "proxy.internal:3128", User: url.UserPassword("u", "pw")})}
			if tc.exempt {
				deps.Proxy = http.ProxyURL(nil)
			}
			deps.Lookup = func(context.Context, string, string) (addrs []netip.Addr, _ error) {
				for a := range strings.FieldsSeq(tc.resolves) {
					addrs = append(addrs, netip.MustParseAddr(a))
				}
				return addrs, nil
			}
			s, err := Open(Config{Kind: KindWebhook, Webhook: &Webhook{
				URL: cmp.Or(tc.url, "https://example.com/hook"), Insecure: true, Keys: []Key{{ID: "k", Secret: secretOne}}, TLS: TLS{CA: ca},
			}}, deps)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			err = s.Deliver(t.Context(), story(1, 1)[0])
			if (err == nil) != (tc.problem == "") || err != nil && !strings.HasSuffix(err.Error(), tc.problem) {
				t.Errorf("got %v, want %q", err, tc.problem)
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			if !slices.Equal(p.log, tc.want) {
				t.Errorf("the network saw %q, want %q", p.log, tc.want)
			}
		})
	}
}
