package outbound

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

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// Client returns an HTTP client for tenant-supplied URLs. It does not follow redirects.
func (d Deps) Client(tlsConfig *tls.Config, maxIdleConns, maxIdleConnsPerHost int) *http.Client {
	return &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext: d.httpDialer(), TLSClientConfig: tlsConfig, TLSHandshakeTimeout: DialTimeout,
			MaxIdleConns: maxIdleConns, MaxIdleConnsPerHost: maxIdleConnsPerHost, IdleConnTimeout: keepAlive,
			MaxResponseHeaderBytes: maxResponseHeaderBytes, DisableCompression: true,
		},
	}
}

// Message is an HTTP POST request. It is signed with each of Keys, using the timestamp At.
type Message struct {
	To          string // URL
	ContentType string
	Keys        []receiver.Key
	ID          string
	Body        []byte
	At          time.Time
}

// Deliver posts m. It returns nil for a 2xx status, a *RejectedError for a permanent rejection and otherwise a
// *TransientError.
func Deliver(ctx context.Context, client *http.Client, m Message) error {
	res, err := post(ctx, client, m)
	if err != nil {
		return &TransientError{Err: fmt.Errorf("webhook: %w", err)}
	}
	return res.err()
}

func post(ctx context.Context, client *http.Client, m Message) (*response, error) {
	req, err := http.NewRequestWithContext(context.WithValue(ctx, targetKey{}, m.To), http.MethodPost, m.To, bytes.NewReader(m.Body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", m.ContentType)
	req.Header.Set("User-Agent", userAgent)
	m.Keys[0].Sign(req.Header, m.ID, m.At, m.Body)
	for _, k := range m.Keys[1:] {
		k.Cosign(req.Header, m.Body)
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
	raw, readErr := io.ReadAll(io.LimitReader(res.Body, MaxResponseBytes))
	_ = res.Body.Close()

	body := strings.TrimSpace(string(raw))
	if res.StatusCode >= http.StatusMultipleChoices { // the body becomes the text of an error
		body = redact.Echo(body, m.To)
	}
	return &response{status: res.StatusCode, retryAfter: retryAfter(res.Header.Get("Retry-After"), m.At), body: body, readErr: readErr}, nil
}

// Caller posts signed messages to tenant-supplied services. It uses the webhook rules for allowed addresses,
// signatures and response handling. It is safe for concurrent use.
type Caller struct {
	client *http.Client
	now    func() time.Time
}

// NewCaller returns a Caller. It does not connect until the first call.
func NewCaller(d Deps) *Caller {
	c := &Caller{client: d.Client(&tls.Config{MinVersion: tls.VersionTLS12}, callerIdle, callerIdlePerHost), now: d.Now}
	if c.now == nil {
		c.now = time.Now
	}
	return c
}

// Limits on a Caller's idle connections.
const (
	callerIdle        = 1024
	callerIdlePerHost = 64
)

// ErrNotSent means that a message never left this node.
var ErrNotSent = errors.New("not sent")

// Call posts JSON and returns the response body. Only status 409 or 422 yields a *RejectedError: proxies do not
// generate these statuses, so the rejection certainly comes from the service. ErrNotSent means that the service
// received nothing. After any other error the outcome is unknown. Callers should wait for RetryAfter(err) before
// retrying.
func (c *Caller) Call(ctx context.Context, targetURL string, key receiver.Key, id string, body []byte) (string, error) {
	res, err := post(ctx, c.client, Message{To: targetURL, ContentType: "application/json", Keys: []receiver.Key{key}, ID: id, Body: body, At: c.now()})
	var op *net.OpError
	switch {
	case errors.As(err, &op) && op.Op == "dial", errors.Is(err, ErrPrivate):
		return "", fmt.Errorf("%w: %w", ErrNotSent, err)
	case err != nil:
		return "", err
	}
	err = res.err()
	var refused *RejectedError
	switch {
	case err == nil && res.readErr != nil:
		return "", fmt.Errorf("the response was truncated: %w", res.readErr)
	case errors.As(err, &refused) && res.status != http.StatusConflict && res.status != http.StatusUnprocessableEntity:
		return "", &TransientError{Err: errors.New("the service returned " + refused.Reason), After: res.retryAfter}
	}
	return res.body, err
}

// Close closes idle connections.
func (c *Caller) Close() { c.client.CloseIdleConnections() }
