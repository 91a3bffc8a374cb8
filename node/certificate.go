package node

import (
	"crypto/tls"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/node/internal/certs"
)

// keyPair is the node's certificate and key. Each handshake checks the two files and reads them again if
// they changed, so a renewal needs no restart. It is safe for concurrent use.
type keyPair struct {
	files TLS
	log   zerolog.Logger

	mu     sync.Mutex
	cert   *tls.Certificate
	loaded [2]os.FileInfo // the certificate file and the key file, as they were when cert was read
	logged string         // the last error logged, so that it is not logged again
}

// load returns a TLS configuration that presents the node's current certificate, as a server and as a client.
func (t TLS) load(log zerolog.Logger) (*tls.Config, error) {
	p := &keyPair{files: t, log: log}
	if err := p.refresh(); err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.current(), nil },
		GetClientCertificate: func(req *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if cert := p.current(); req.SupportsCertificate(cert) == nil {
				return cert, nil
			}
			return &tls.Certificate{}, nil // the server would reject our certificate, so send none and rely on a token
		},
	}, nil
}

// current returns the latest valid certificate. A partly written renewal leaves the old one in use.
func (p *keyPair) current() *tls.Certificate {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.refresh(); err == nil {
		p.logged = ""
	} else if err.Error() != p.logged {
		p.logged = err.Error()
		p.log.Error().Err(err).Msg("could not reload the certificate; keeping the previous one")
	}
	return p.cert
}

// refresh rereads the certificate and key if either file has changed. A pipe is read only once, since a second
// read would block.
func (p *keyPair) refresh() error {
	var infos [2]os.FileInfo
	changed := p.cert == nil
	for i, name := range []string{p.files.CertFile, p.files.KeyFile} {
		info, err := os.Stat(name)
		if err == nil && p.cert != nil && !info.Mode().IsRegular() {
			return nil
		}
		prev := p.loaded[i]
		infos[i] = info
		changed = changed || err != nil || !os.SameFile(prev, info) || !prev.ModTime().Equal(info.ModTime()) || prev.Size() != info.Size()
	}
	if !changed {
		return nil
	}
	cert, err := tls.LoadX509KeyPair(p.files.CertFile, p.files.KeyFile)
	if err != nil {
		return fmt.Errorf("load tls certificate %s and key %s: %w", p.files.CertFile, p.files.KeyFile, err)
	}
	if p.cert != nil {
		p.log.Info().Str("file", p.files.CertFile).Msg("renewed certificate loaded")
	}
	p.cert, p.loaded = &cert, infos
	return nil
}

// expiryOf returns when the node's certificate expires, or the cluster's CA if that is earlier.
func expiryOf(config *tls.Config) (time.Time, error) {
	cert, _ := config.GetCertificate(nil) // keyPair always has one
	return certs.Expiry(cert, config.ClientCAs)
}
