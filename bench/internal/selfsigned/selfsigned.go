// Package selfsigned writes a TLS certificate that is its own authority, for nodes that last as long as one run.
package selfsigned

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

// lifetime outlasts the longest run.
const lifetime = 30 * 24 * time.Hour

// A Certificate identifies all nodes of a run, to their callers and to each other.
type Certificate struct {
	File, KeyFile string
	// Trust is the callers' configuration.
	Trust *tls.Config
}

// Write creates a certificate for the given IP addresses, and writes it and its key into dir.
func Write(dir string, ips ...string) (*Certificate, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "bench"}, NotBefore: time.Now(), NotAfter: time.Now().Add(lifetime),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, ip := range ips {
		template.IPAddresses = append(template.IPAddresses, net.ParseIP(ip))
	}

	certPEM, keyPEM, err := sign(template)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certPEM)
	c := &Certificate{File: filepath.Join(dir, "cert.pem"), KeyFile: filepath.Join(dir, "key.pem"), Trust: &tls.Config{RootCAs: roots}}

	if err := errors.Join(os.WriteFile(c.File, certPEM, 0o600), os.WriteFile(c.KeyFile, keyPEM, 0o600)); err != nil {
		return nil, fmt.Errorf("write certificate: %w", err)
	}
	return c, nil
}

// sign signs a template with a new key.
func sign(template *x509.Certificate) (certPEM, keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}

	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, err
	}

	certDER, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, err
	}

	certPEM = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	keyPEM = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	return certPEM, keyPEM, nil
}

// NodeEnv returns the settings that make a node serve with the certificate.
func (c *Certificate) NodeEnv() []string {
	return []string{"COFFER_TLS_CERT_FILE=" + c.File, "COFFER_TLS_KEY_FILE=" + c.KeyFile}
}

// PeerSetting returns the setting that makes the nodes of a cluster trust each other.
func (c *Certificate) PeerSetting() string { return "COFFER_CLUSTER_CA_FILE=" + c.File }
