// Package certs finds the certificates that keep the nodes of a cluster from working together.
//
// Such a cluster looks healthy: its nodes serve calls, see each other's heartbeats in the store, and find a leader there.
// Only Raft and forwarding fail, and they cannot tell a rejected certificate from a node that is down.
package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const handshakeTimeout = 3 * time.Second

// Checker remembers the problems of its last check. Its zero value has none.
type Checker struct {
	mu       sync.Mutex
	problems map[string]string // by node
}

// Check connects to the addresses of each node as a peer would, and logs the nodes that have a new problem. A node that
// does not answer has none.
func (c *Checker) Check(ctx context.Context, config *tls.Config, addresses map[string][]string, log zerolog.Logger) {
	nodes := slices.Sorted(maps.Keys(addresses))
	errs := make([]error, len(nodes))

	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() { errs[i] = firstProblem(ctx, config, addresses[node]) })
	}
	wg.Wait()

	c.mu.Lock()
	defer c.mu.Unlock()

	problems := map[string]string{}
	for i, node := range nodes {
		if errs[i] == nil {
			continue
		}

		problems[node] = fmt.Sprintf("the certificate (tls.cert_file) of node %s %v", node, errs[i])
		if c.problems[node] != problems[node] {
			log.Error().Str("problem", problems[node]).Msg("a wrong certificate keeps a node from voting and from sharing buckets")
		}
	}
	c.problems = problems
}

// Problems returns one sentence for each node whose certificate was wrong.
func (c *Checker) Problems() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Values(c.problems))
}

func firstProblem(ctx context.Context, config *tls.Config, addresses []string) error {
	for _, address := range addresses {
		if err := problemAt(ctx, config, address); err != nil {
			return err
		}
	}
	return nil
}

func problemAt(ctx context.Context, config *tls.Config, address string) error {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()

	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if rejected, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("is rejected at %s: %w", address, explain(rejected.Err))
	}
	secured, connected := conn.(*tls.Conn)
	if !connected {
		return nil
	}
	defer secured.Close() //nolint:errcheck // nothing was sent

	// The node presents the same certificate when it calls its peers.
	if _, err := verify(secured.ConnectionState().PeerCertificates, config.ClientCAs, x509.ExtKeyUsageClientAuth, time.Now()); err != nil {
		return fmt.Errorf("does not allow client authentication: %w", err)
	}
	return nil
}

// explain adds that the CA may be what is wrong. Its text has no current time, so that a problem is logged once.
func explain(err error) error {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		cert := invalid.Cert
		return fmt.Errorf("it or its CA has expired or is not valid yet: %q is valid from %s to %s",
			cert.Subject, cert.NotBefore.Format(time.RFC3339), cert.NotAfter.Format(time.RFC3339))
	}
	if errors.As(err, &x509.UnknownAuthorityError{}) {
		return fmt.Errorf("either it or this node's cluster.ca_file is wrong: %w", err)
	}
	return err
}

func verify(presented []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage, at time.Time) ([][]*x509.Certificate, error) {
	intermediates := x509.NewCertPool()
	for _, cert := range presented[1:] {
		intermediates.AddCert(cert)
	}
	return presented[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{usage}, CurrentTime: at})
}

// Expiry returns when a certificate stops being valid, which is earlier if its CA expires first. roots may be nil.
func Expiry(cert *tls.Certificate, roots *x509.CertPool) (time.Time, error) {
	chain, err := x509.ParseCertificates(slices.Concat(cert.Certificate...))
	if err != nil {
		return time.Time{}, err
	}

	// A CA that has expired is found only by an earlier time.
	for _, at := range []time.Time{time.Now(), chain[0].NotBefore} {
		if verified, err := verify(chain, cmp.Or(roots, x509.NewCertPool()), x509.ExtKeyUsageAny, at); err == nil {
			chain = verified[0]
			break
		}
	}
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter, nil
}
