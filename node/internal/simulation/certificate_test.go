package simulation

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// certificate identifies all clustered nodes, which may forward beside tokens only with mutual TLS. It is its own authority.
type certificate struct {
	certFile, keyFile string
	client            *tls.Config
}

func newCertificate(t *testing.T) certificate {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = "nodes"
	certDER, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)

	dir := t.TempDir()
	c := certificate{certFile: filepath.Join(dir, "cert.pem"), keyFile: filepath.Join(dir, "key.pem")}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	err := errors.Join(certErr, keyErr, os.WriteFile(c.certFile, certPEM, 0o600), os.WriteFile(c.keyFile, keyPEM, 0o600))
	if err != nil {
		t.Fatal(err)
	}

	c.client = &tls.Config{
		ServerName: "127.0.0.1", RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519},
		Certificates: []tls.Certificate{{Certificate: [][]byte{certDER}, PrivateKey: key}},
	}
	c.client.RootCAs.AppendCertsFromPEM(certPEM)
	return c
}

// secured is a connection that closes without a farewell, which would block on a pipe that nobody reads.
type secured struct{ *tls.Conn }

func (c secured) Close() error { return c.NetConn().Close() }
