package node

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestRenewedCertificateIsUsed(t *testing.T) {
	t.Parallel()
	cfg := testConfig()
	var old *x509.CertPool
	cfg.TLS.CertFile, cfg.TLS.KeyFile, old = certificate(t)
	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	asClient, err := cfg.TLS.load(zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	uses := func(when string, pool *x509.CertPool) {
		t.Helper()
		c := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}}
		res, err := c.Get(r.url + "/healthz")
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		res.Body.Close()
		cert, _ := asClient.GetClientCertificate(&tls.CertificateRequestInfo{Version: tls.VersionTLS13, SignatureSchemes: []tls.SignatureScheme{tls.ECDSAWithP256AndSHA256}})
		if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: pool}); err != nil {
			t.Errorf("%s, as a client: %v", when, err)
		}
	}
	uses("at the start", old)
	certFile, keyFile, renewed := certificate(t)
	if err := os.Rename(certFile, cfg.TLS.CertFile); err != nil {
		t.Fatal(err)
	}
	uses("before the new key is there", old)
	if err := os.Rename(keyFile, cfg.TLS.KeyFile); err != nil {
		t.Fatal(err)
	}
	uses("after the renewal", renewed)
}

func TestClusterNamesAWrongCertificate(t *testing.T) {
	t.Parallel()
	_, urls, pool := pair(t, func(c *Config) {
		if c.NodeID == "n2" {
			c.TLS.CertFile, c.TLS.KeyFile, _ = certificate(t)
		}
	})
	n1 := client.New(urls[0], client.WithTLS(&tls.Config{RootCAs: pool}))
	defer n1.Close()

	var warnings []string
	until(t, "a warning", func() bool {
		res, _ := n1.GetCluster(t.Context())
		warnings = res.GetWarnings()
		return len(warnings) > 1
	})

	// The test's certificates last for an hour.
	const expires, rejected = "this node's certificate (tls.cert_file) or its CA is valid only until", "the certificate (tls.cert_file) of node n2 is rejected at"
	if len(warnings) != 2 || !strings.HasPrefix(warnings[0], expires) || !strings.HasPrefix(warnings[1], rejected) {
		t.Errorf("the warnings are %q", warnings)
	}
}
