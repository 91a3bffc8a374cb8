package blackbox

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// behindTLS also serves s over TLS, and returns the URL and the CA file that clients need.
func behindTLS(t *testing.T, s *served) (base, file string) {
	t.Helper()
	to, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}

	// It adds no forwarding header, which a node without tokens would refuse.
	front := httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }})
	t.Cleanup(front.Close)
	return front.URL, pemFile(t, "CERTIFICATE", front.Certificate().Raw)
}

func pemFile(t *testing.T, kind string, der []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// authority returns the certificate of an unrelated CA.
func authority(t *testing.T) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// A private CA works through the flag, through the environment variable and in benchmarks.
func TestCA(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	base, ca := behindTLS(t, s)
	contains(t, must(t, "campaign", "fund", "B", "--amount", "5", "--server", base, "--ca", ca), "5.00 BRL")
	if code, out, errs := cofferEnv(t, []string{"COFFER_CA=" + ca, "COFFER_SERVER=" + base}, "campaign", "list"); code != exitOK || !strings.Contains(out, "5.00") {
		t.Errorf("with COFFER_CA: exit code %d\n%s%s", code, out, errs)
	}
	// For a non-TLS server the variable is ignored, but the flag is rejected as misleading.
	if code, _, errs := cofferEnv(t, []string{"COFFER_CA=nowhere.pem", "COFFER_SERVER=" + s.url}, "campaign", "list"); code != exitOK {
		t.Errorf("COFFER_CA without TLS: exit code %d\n%s", code, errs)
	}
	fails(t, exitUsage, "--ca has no effect here (allowed: with an https:// URL in --server)", "campaign", "list", "--server", s.url, "--ca", ca)

	must(t, "bench", "--target", "server", "--server", base, "--ca", ca, "--workload", "hot", "--tasks", "50", "--warmup", "0s", "--callers", "4")
	fails(t, exitUsage, "--ca has no effect here (allowed: with the target server)", "bench", "--ca", ca)
}

func TestServerNotBelieved(t *testing.T) {
	t.Parallel()
	base, ca := behindTLS(t, serve(t, t.TempDir()))
	other := pemFile(t, "CERTIFICATE", authority(t))
	create := func(more ...string) []string {
		return append([]string{"campaign", "create", "B", "--currency", "BRL"}, more...)
	}
	code, _, errs := coffer(t, create("--server", base)...)
	contains(t, errs, base+": nothing was sent: tls: failed to verify certificate", "specify the CA's certificate file with --ca or COFFER_CA")
	if code != exitFailed || strings.Contains(errs, "sent 8 times") || strings.Contains(errs, "unknown:") {
		t.Errorf("exit code %d, %s", code, errs)
	}
	fails(t, exitFailed, "it is not signed by any certificate in "+other, create("--server", base, "--ca", other)...)
	byName := strings.Replace(base, "127.0.0.1", "localhost", 1)
	fails(t, exitFailed, "use a host name that is listed in the server's certificate", create("--server", byName, "--ca", ca)...)
	fails(t, exitFailed, "if that server uses TLS, use https://", "campaign", "list", "--server", strings.Replace(base, "https:", "http:", 1))
}

func TestBadCA(t *testing.T) {
	t.Parallel()
	empty := filepath.Join(t.TempDir(), "empty.pem")
	if err := os.WriteFile(empty, []byte("certificate\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, words := range map[string]string{
		"nowhere.pem":                           "--ca: open nowhere.pem: no such file or directory; specify the PEM file",
		t.TempDir():                             "is a directory",
		empty:                                   empty + " contains no certificate (allowed: PEM, which begins with -----BEGIN CERTIFICATE-----)",
		pemFile(t, "EC PRIVATE KEY", []byte{1}): `contains a PEM block of type "EC PRIVATE KEY" (allowed: certificates)`,
		pemFile(t, "CERTIFICATE", []byte("broken")): "certificate 1 of ",
	} {
		fails(t, exitUsage, words, "campaign", "list", "--server", "https://"+nowhere(), "--ca", path)
	}
	// A truncated certificate, at the end or in the middle of the file, is not skipped silently.
	good := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: authority(t)})
	half := append(append([]byte{}, good[:len(good)/2]...), '\n')
	for _, parts := range [][][]byte{{good, half}, {half, good}} {
		file := filepath.Join(t.TempDir(), "half.pem")
		if err := os.WriteFile(file, bytes.Join(parts, nil), 0o600); err != nil {
			t.Fatal(err)
		}
		fails(t, exitUsage, "contains 2 certificates, but only 1 can be read", "campaign", "list", "--server", "https://"+nowhere(), "--ca", file)
	}
	fails(t, exitUsage, "--ca is empty; specify a file, or omit the flag", "campaign", "list", "--ca", "")
}
