package cli

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// maxCAFileBytes is the maximum size of a --ca file.
const maxCAFileBytes = 1 << 20

// CAFlag holds the certificate authority that the client trusts.
type CAFlag struct {
	CA string `help:"PEM file of the CA that signed the server's certificate; replaces the system roots (env COFFER_CA)." name:"ca" placeholder:"FILE" empty:"specify a file, or omit the flag to use COFFER_CA or the system's list"`
}

// TLSConfig returns the TLS configuration for the server at url, or nil for Go's defaults. For a non-TLS URL, COFFER_CA
// is ignored but an explicit --ca is an error.
func (t *CAFlag) TLSConfig(c *Context, url string) (*tls.Config, error) {
	if t.CA == "" {
		return nil, nil
	}
	if !strings.HasPrefix(strings.ToLower(url), "https://") {
		if env, _ := c.LookupEnv(FlagEnv["ca"]); env != t.CA {
			return nil, UnusedFlagError("ca", "with an https:// URL in --server")
		}
		return nil, nil
	}
	pool, err := loadCertPool(t.CA)
	if err != nil {
		return nil, Usagef("--ca: %w; specify the PEM file of the CA that signed the server's certificate", err)
	}
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}, nil
}

// loadCertPool reads a PEM file of certificates. It fails if the file is empty or contains a malformed certificate or
// another kind of block.
func loadCertPool(path string) (*x509.CertPool, error) {
	rest, err := ReadBounded(path, maxCAFileBytes)
	if err != nil {
		return nil, err
	}
	pool, numBlocks := x509.NewCertPool(), bytes.Count(rest, []byte("-----BEGIN "))
	for n := 0; ; n++ {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			switch {
			case n == 0:
				return nil, fmt.Errorf("%s contains no certificate (allowed: PEM, which begins with -----BEGIN CERTIFICATE-----)", path)
			case n < numBlocks: // pem.Decode skips malformed blocks
				return nil, fmt.Errorf("%s contains %d certificates, but only %d can be read", path, numBlocks, n)
			}
			return pool, nil
		}
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("%s contains a PEM block of type %.40q (allowed: certificates)", path, block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d of %s cannot be read: %w", n+1, path, err)
		}
		pool.AddCert(cert)
	}
}

// explainCertError adds advice to a certificate verification error. It returns nil for any other error.
func (s *Server) explainCertError(err error) error {
	var cert *tls.CertificateVerificationError
	if !errors.As(err, &cert) {
		return nil
	}
	var unknownCA x509.UnknownAuthorityError
	var wrongHost x509.HostnameError
	advice := "check the server's certificate (tls.cert_file)"
	switch {
	case errors.As(err, &unknownCA) && s.ca == "":
		advice = "specify the CA's certificate file with --ca or COFFER_CA"
	case errors.As(err, &unknownCA):
		advice = "it is not signed by any certificate in " + s.ca
	case errors.As(err, &wrongHost):
		advice = "use a host name that is listed in the server's certificate"
	}
	return fmt.Errorf("%s: nothing was sent: %w; %s", s.url, cert, advice)
}
