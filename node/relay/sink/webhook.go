package sink

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// PingType is the event type used to test a webhook. The event has no data, so any receiver that acknowledges unknown
// event types passes the test.
const PingType = "coffer.sink.ping.v1"

// webhook posts each event as a structured JSON CloudEvent, signed as described in rpc/receiver. Responses map to
// outcomes as follows:
//
//	2xx                                   delivered
//	401 403 404 405 407 408 421 425 426   outbound.TransientError: retried later
//	429, 3xx, 5xx, no response            outbound.TransientError: retried later
//	410                                   outbound.TransientError with outbound.ErrGone: the relay pauses the sink
//	other 4xx                             outbound.RejectedError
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

func newWebhook(w *Webhook, d outbound.Deps) (*webhook, error) {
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
	s.client = d.Client(tlsConfig, s.limits.AtOnce, s.limits.AtOnce)
	return s, nil
}

// Deliver posts the event.
func (s *webhook) Deliver(ctx context.Context, e *event.Event) error {
	body, err := e.MarshalJSON()
	if err != nil {
		return err
	}
	return s.post(ctx, e.ID(), body)
}

// Limits returns the configured limits.
func (s *webhook) Limits() Limits { return s.limits }

func (s *webhook) post(ctx context.Context, id string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	return outbound.Deliver(ctx, s.client, outbound.Message{To: s.url, ContentType: event.ContentType, Keys: s.keys, ID: id, Body: body, At: s.now()})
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
	return s.post(ctx, id, body)
}

// Close closes idle connections.
func (s *webhook) Close() error {
	s.client.CloseIdleConnections()
	return nil
}
