package sink

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// Limits on a receiver's response.
const (
	maxResponseBytes       = 64 << 10
	maxResponseHeaderBytes = 16 << 10
	userAgent              = "coffer-webhook/1"
	// MaxRetryAfter caps the delay that a receiver may request.
	MaxRetryAfter = time.Hour
)

// PingType is the event type used to test a webhook. It has no data, so any receiver that acknowledges unknown types
// passes.
const PingType = "coffer.sink.ping.v1"

// webhook posts each event as a structured JSON CloudEvent, signed as described in rpc/receiver. Responses map to
// outcomes as follows:
//
//	2xx                                   delivered
//	401 403 404 405 407 408 421 425 426   Trouble: retried later
//	429, 3xx, 5xx, no response            Trouble: retried later
//	410                                   Trouble with ErrGone: the relay pauses the sink
//	other 4xx                             Refused
//
// Redirects are not followed. A status cannot show whether one event or the whole receiver is failing; the relay
// infers that from other deliveries.
type webhook struct {
	url     string
	source  string // CloudEvents source of pings
	keys    []receiver.Key
	timeout time.Duration
	limits  Limits
	client  *http.Client
	now     func() time.Time
}

func newWebhook(w *Webhook, d Deps) (*webhook, error) {
	keys := make([]receiver.Key, len(w.Keys))
	for i, k := range w.Keys {
		var err error
		if keys[i], err = receiver.ParseKey(k.ID, string(k.Secret)); err != nil {
			return nil, err
		}
	}
	tlsConfig, err := w.TLS.config()
	if err != nil {
		return nil, err
	}
	s := &webhook{
		url: w.URL, source: cmp.Or(d.Source, event.DefaultSource), keys: keys, timeout: durationOr(w.Timeout, DefaultTimeout),
		limits: Limits{AtOnce: cmp.Or(w.Concurrency, DefaultConcurrency), Failures: w.Circuit.Failures, Rest: time.Duration(w.Circuit.Open)},
		now:    d.Now,
	}
	if s.now == nil {
		s.now = time.Now
	}
	s.client = d.client(tlsConfig, s.limits.AtOnce, s.limits.AtOnce)
	return s, nil
}

// Deliver posts the event.
func (s *webhook) Deliver(ctx context.Context, e *event.Event) error {
	body, err := e.MarshalJSON()
	if err != nil {
		return err
	}
	a, err := s.post(ctx, e.ID(), body)
	if err != nil {
		return &Trouble{Err: err}
	}
	return a.err()
}

// Limits returns the configured limits.
func (s *webhook) Limits() Limits { return s.limits }

// response is a receiver's HTTP response.
type response struct {
	status  int
	after   time.Duration
	body    string
	readErr error // set if body is incomplete
}

func (a *response) refused() bool {
	switch a.status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusMisdirectedRequest, http.StatusTooEarly, http.StatusUpgradeRequired, http.StatusTooManyRequests:
		return false
	default:
		return a.status >= 400 && a.status < 500
	}
}

func (a *response) err() error {
	msg := fmt.Sprintf("status %d", a.status)
	if a.body != "" {
		msg += ": " + quoteReason(a.body)
	}
	switch {
	case a.status >= 200 && a.status < 300:
		return nil
	case a.status == http.StatusGone:
		return &Trouble{Err: fmt.Errorf("%w: %s", ErrGone, msg), After: a.after}
	case a.refused():
		return &Refused{Reason: msg}
	case a.status >= 300 && a.status < 400:
		return &Trouble{Err: fmt.Errorf("the receiver redirects (status %d), which is not followed: set the new URL", a.status), After: a.after}
	default:
		return &Trouble{Err: errors.New("the receiver answered with " + msg), After: a.after}
	}
}

func (s *webhook) post(ctx context.Context, id string, body []byte) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	a, err := post(ctx, s.client, message{to: s.url, contentType: event.ContentType, keys: s.keys, id: id, body: body, at: s.now()})
	if err != nil {
		return nil, fmt.Errorf("webhook: %w", err)
	}
	return a, nil
}

// retryAfter parses a Retry-After header, capped at MaxRetryAfter. It returns 0 if the header is invalid.
func retryAfter(s string, now time.Time) time.Duration {
	d := time.Duration(0)
	if sec, err := strconv.ParseUint(s, 10, 31); err == nil {
		d = time.Duration(sec) * time.Second
	} else if at, err := http.ParseTime(s); err == nil {
		d = at.Sub(now)
	}
	return min(max(d, 0), MaxRetryAfter)
}

// Ping posts an event of PingType, signed like any other.
func (s *webhook) Ping(ctx context.Context) error {
	id := "ping-" + strings.ToLower(rand.Text())
	body, err := json.Marshal(map[string]string{
		"specversion": "1.0", "id": id, "source": s.source, "type": PingType, "time": s.now().UTC().Format(time.RFC3339),
	})
	if err != nil {
		return err
	}
	a, err := s.post(ctx, id, body)
	if err != nil {
		return &Trouble{Err: err}
	}
	return a.err()
}

// Close closes idle connections.
func (s *webhook) Close() error {
	s.client.CloseIdleConnections()
	return nil
}
