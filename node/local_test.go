package node

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// proxied is a transport that changes one header of each request, as a proxy on the node's machine does.
type proxied struct {
	header, value string
	next          http.RoundTripper
}

func (p proxied) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if p.header == "Host" {
		r.Host = p.value
	} else {
		r.Header.Set(p.header, p.value)
	}
	return p.next.RoundTrip(r)
}

func proxiedClient(t *testing.T, protocol client.Protocol, header, value string) *http.Client {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetHTTP1(protocol != client.ProtocolGRPC)
	transport.Protocols.SetUnencryptedHTTP2(protocol == client.ProtocolGRPC)
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: proxied{header, value, transport}}
}

func startWith(t *testing.T, change func(*Config)) *running {
	t.Helper()
	cfg := testConfig()
	change(&cfg)
	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	return start(t, n, nil)
}

func sellCard(t *testing.T, url, key string, options ...client.Option) error {
	c := client.New(url, append(options, client.WithAttemptTimeout(waitTimeout))...)
	defer c.Close()
	_, err := c.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{IdempotencyKey: key, AmountMinor: 500000, Currency: "USD"})
	return err
}

func namesBothRemedies(text string) bool {
	return strings.Contains(text, "tokens") && strings.Contains(text, "insecure: true")
}

func TestNodeWithoutTokensRefusesProxiedCalls(t *testing.T) {
	t.Parallel()
	r := startWith(t, func(*Config) {})

	for _, c := range []struct {
		header, value string
		served        bool
	}{
		{"Host", "localhost:7420", true},
		{"Host", "LOCALHOST", true},
		{"Host", "[::1]:7420", true},
		{"Host", "127.0.0.2", true},
		{"Host", "coffer.shop.example", false},
		{"Host", "127.0.0.1.shop.example", false},
		{"Host", "192.0.2.7:7420", false},
		{"Forwarded", "for=192.0.2.7", false},
		{"X-Forwarded-For", "192.0.2.7", false},
		{"X-Forwarded-Host", "coffer.shop.example", false},
		{"X-Real-Ip", "192.0.2.7", false},
		{"X-Envoy-External-Address", "192.0.2.7", false},
		{"Via", "1.1 proxy", false},
	} {
		for _, protocol := range []client.Protocol{client.ProtocolConnect, client.ProtocolGRPC} {
			web := proxiedClient(t, protocol, c.header, c.value)
			err := sellCard(t, r.url, "sale", client.WithHTTPClient(web), client.WithProtocol(protocol))

			refused := client.ReasonOf(err) == ledger.PermissionDenied && namesBothRemedies(err.Error())
			if c.served && err != nil || !c.served && !refused {
				t.Errorf("%s: %s in protocol %v: %v", c.header, c.value, protocol, err)
			}
		}
	}
}

// Only health checks answer a proxied request.
func TestProxiedRequestsToOtherEndpoints(t *testing.T) {
	t.Parallel()
	r := startWith(t, func(c *Config) { c.Debug.Pprof = true })
	web := proxiedClient(t, client.ProtocolConnect, "X-Forwarded-For", "192.0.2.7")

	for request, want := range map[string]int{
		"GET /healthz":                      http.StatusOK,
		"GET /readyz":                       http.StatusOK,
		"GET /docs":                         http.StatusForbidden,
		"POST /grpc.health.v1.Health/Check": http.StatusOK,
		"GET /metrics":                      http.StatusForbidden,
		"GET /debug/pprof/":                 http.StatusForbidden,
		"GET /budgets":                      http.StatusForbidden,
	} {
		method, path, _ := strings.Cut(request, " ")
		req, _ := http.NewRequestWithContext(t.Context(), method, r.url+path, strings.NewReader("{}"))
		req.Header.Set("Content-Type", "application/json")
		res, err := web.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(res.Body)
		res.Body.Close()
		if res.StatusCode != want {
			t.Errorf("%s: status %d, want %d: %.200s", request, res.StatusCode, want, body)
		}
	}
}

func TestEitherRemedyAdmitsProxiedCalls(t *testing.T) {
	t.Parallel()
	file, token := tokensFile(t, access.Operator)
	web := client.WithHTTPClient(proxiedClient(t, client.ProtocolConnect, "Host", "coffer.shop.example"))

	withTokens := startWith(t, func(c *Config) { c.Tokens = file })
	if err := sellCard(t, withTokens.url, "sale", web, client.WithToken(token)); err != nil {
		t.Errorf("with tokens: %v", err)
	}

	insecure := startWith(t, func(c *Config) { c.Insecure = true })
	if err := sellCard(t, insecure.url, "sale", web); err != nil {
		t.Errorf("with insecure: %v", err)
	}

	// The console stays on the local machine.
	res, err := proxiedClient(t, client.ProtocolConnect, "X-Forwarded-For", "192.0.2.7").Get(insecure.url + "/budgets")
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != http.StatusForbidden {
		t.Errorf("the console with insecure: status %d", res.StatusCode)
	}
}
