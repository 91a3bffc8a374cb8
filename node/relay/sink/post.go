package sink

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// client returns an HTTP client for tenant-supplied URLs. It does not follow redirects.
func (d Deps) client(tlsConfig *tls.Config, idle, idlePerHost int) *http.Client {
	return &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext: d.httpDialer(), TLSClientConfig: tlsConfig, TLSHandshakeTimeout: dialTimeout,
			MaxIdleConns: idle, MaxIdleConnsPerHost: idlePerHost, IdleConnTimeout: keepAlive,
			MaxResponseHeaderBytes: maxResponseHeaderBytes, DisableCompression: true,
		},
	}
}

// message is a signed request.
type message struct {
	to, contentType string
	keys            []receiver.Key
	id              string
	body            []byte
	at              time.Time
}

func post(ctx context.Context, client *http.Client, m message) (*response, error) {
	req, err := http.NewRequestWithContext(context.WithValue(ctx, targetKey{}, m.to), http.MethodPost, m.to, bytes.NewReader(m.body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", m.contentType)
	req.Header.Set("User-Agent", userAgent)
	m.keys[0].Sign(req.Header, m.id, m.at, m.body)
	for _, k := range m.keys[1:] {
		k.Cosign(req.Header, m.body)
	}
	res, err := client.Do(req)
	var urlErr *url.Error
	if errors.As(err, &urlErr) {
		err = urlErr.Err // drop the URL, which may contain a token
	}
	if err != nil {
		return nil, err
	}
	// The status decides the outcome. Read a bounded body for error messages, and so that the connection can be
	// reused.
	raw, readErr := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	_ = res.Body.Close()
	return &response{status: res.StatusCode, after: retryAfter(res.Header.Get("Retry-After"), m.at), body: strings.TrimSpace(string(raw)), readErr: readErr}, nil
}

// Caller posts signed messages to tenant-supplied services. It uses the webhook rules for allowed addresses,
// signatures and response handling. It is safe for concurrent use.
type Caller struct {
	client *http.Client
	now    func() time.Time
}

// NewCaller returns a Caller. It does not connect until the first call.
func NewCaller(d Deps) *Caller {
	c := &Caller{client: d.client(&tls.Config{MinVersion: tls.VersionTLS12}, callerIdle, MaxConcurrency), now: d.Now}
	if c.now == nil {
		c.now = time.Now
	}
	return c
}

// callerIdle limits a Caller's idle connections across all hosts.
const callerIdle = 1024

// ErrNotSent means that a message never left this node.
var ErrNotSent = errors.New("not sent")

// Call posts JSON and returns the response body. A *Refused error is a definite rejection: status 409 or 422, which
// intermediaries do not generate. After any other error except ErrNotSent the outcome is unknown. Wait for RetryAfter
// before retrying.
func (c *Caller) Call(ctx context.Context, to string, key receiver.Key, id string, body []byte) (string, error) {
	a, err := post(ctx, c.client, message{to: to, contentType: "application/json", keys: []receiver.Key{key}, id: id, body: body, at: c.now()})
	var op *net.OpError
	switch {
	case errors.As(err, &op) && op.Op == "dial", errors.Is(err, errPrivate):
		return "", fmt.Errorf("%w: %w", ErrNotSent, err)
	case err != nil:
		return "", err
	}
	err = a.err()
	var refused *Refused
	switch {
	case err == nil && a.readErr != nil:
		return "", fmt.Errorf("the answer broke off: %w", a.readErr)
	case errors.As(err, &refused) && a.status != http.StatusConflict && a.status != http.StatusUnprocessableEntity:
		return "", &Trouble{Err: errors.New("the service answered with " + refused.Reason), After: a.after}
	}
	return a.body, err
}

// Close closes idle connections.
func (c *Caller) Close() { c.client.CloseIdleConnections() }
