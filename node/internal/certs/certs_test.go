package certs

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func year(y int) time.Time { return time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC) }

// sign returns a self-signed certificate if ca is nil.
func sign(t *testing.T, template *x509.Certificate, ca *tls.Certificate) *tls.Certificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if ca == nil {
		ca = &tls.Certificate{Leaf: template, PrivateKey: key}
	}

	der, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, public, ca.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

func authority(t *testing.T, until int) (*tls.Certificate, *x509.CertPool) {
	t.Helper()
	ca := sign(t, &x509.Certificate{Subject: pkix.Name{CommonName: "CA"}, NotAfter: year(until), IsCA: true, BasicConstraintsValid: true}, nil)
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	return ca, roots
}

func TestCheck(t *testing.T) {
	ca, roots := authority(t, 2200)
	otherCA, _ := authority(t, 2200)
	config := &tls.Config{RootCAs: roots, ClientCAs: roots}

	for want, c := range map[string]struct {
		ca     *tls.Certificate
		change func(*x509.Certificate)
	}{
		"":                                     {ca, func(*x509.Certificate) {}},
		"cluster.ca_file is wrong":             {otherCA, func(*x509.Certificate) {}},
		"valid for 127.0.0.9, not 127.0.0.1":   {ca, func(c *x509.Certificate) { c.IPAddresses[0] = net.IPv4(127, 0, 0, 9) }},
		"has expired":                          {ca, func(c *x509.Certificate) { c.NotAfter = year(2001) }},
		"does not allow client authentication": {ca, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }},
	} {
		t.Run(want, func(t *testing.T) {
			template := &x509.Certificate{NotAfter: year(2100), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
			c.change(template)

			node := httptest.NewUnstartedServer(nil)
			node.TLS = &tls.Config{Certificates: []tls.Certificate{*sign(t, template, c.ca)}}
			node.StartTLS()
			defer node.Close()

			var checker Checker
			var logged bytes.Buffer
			check := func() string {
				checker.Check(t.Context(), config, map[string][]string{"n1": {node.Listener.Addr().String()}}, zerolog.New(&logged))
				return strings.Join(checker.Problems(), "")
			}

			check()
			if got := check(); !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("the problem is %q, want %q", got, want)
			}
			if got, want := strings.Count(logged.String(), "of node n1"), min(len(want), 1); got != want {
				t.Errorf("%d log entries, want %d", got, want)
			}

			node.Close()
			if got := check(); got != "" {
				t.Errorf("a stopped node has the problem %q", got)
			}
		})
	}
}

func TestExpiry(t *testing.T) {
	ca, roots := authority(t, 2200)
	for _, c := range []struct {
		own   int
		roots *x509.CertPool
		want  int
	}{{2100, roots, 2100}, {2300, roots, 2200}, {2300, nil, 2300}, {2001, roots, 2001}} {
		got, err := Expiry(sign(t, &x509.Certificate{NotAfter: year(c.own)}, ca), c.roots)
		if err != nil || got.Year() != c.want {
			t.Errorf("a certificate until %d expires in %d (%v), want %d", c.own, got.Year(), err, c.want)
		}
	}
}

func TestExpiryStaysInThePastWithTheCA(t *testing.T) {
	ca, roots := authority(t, 2002)
	got, err := Expiry(sign(t, &x509.Certificate{NotBefore: year(2001), NotAfter: year(2100)}, ca), roots)
	if err != nil || got.Year() != 2002 {
		t.Errorf("it expires in %d (%v), want 2002", got.Year(), err)
	}
}
