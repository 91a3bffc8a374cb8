package sink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

const (
	clientName    = "coffer"
	reconnectWait = time.Second
	// maxPending limits unacknowledged messages, for both NATS and Kafka.
	maxPending = 4096
)

// natsSink publishes to JetStream, as CloudEvents in the binary mode of the NATS
// binding. Within the stream's duplicate window the server drops a message whose
// Nats-Msg-Id it has seen; see msgID.
type natsSink struct {
	servers string
	subject string
	tenant  string
	timeout time.Duration
	options []nats.Option

	// Close cancels ctx.
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.Mutex
	conn    *nats.Conn
	js      jetstream.JetStream
	attempt *attempt // connection attempt in progress, if any
}

func newNATS(n *NATS, d outbound.Deps) (*natsSink, error) {
	s := &natsSink{servers: strings.Join(n.Servers, ","), subject: n.Subject, tenant: cmp.Or(d.Tenant, "ping"), timeout: durationOr(n.Timeout, DefaultTimeout)}
	if s.subject == "" {
		s.subject = DefaultSubject
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.options = []nats.Option{
		nats.Name(clientName), nats.Timeout(min(s.timeout, outbound.DialTimeout)), nats.MaxReconnects(-1), nats.ReconnectWait(reconnectWait),
		// Disable the reconnect buffer, which would send messages that were already reported as failed.
		nats.ReconnectBufSize(-1),
		// Leave name resolution to the dialer, which applies a timeout to it.
		nats.SetCustomDialer(natsDialer{s.ctx, d.Dialer()}), nats.SkipHostLookup(),
	}
	switch {
	case n.User != "":
		s.options = append(s.options, nats.UserInfo(n.User, string(n.Password)))
	case n.Token != "":
		s.options = append(s.options, nats.Token(string(n.Token)))
	case n.NKeySeed != "":
		pair, err := nkeys.FromSeed([]byte(n.NKeySeed))
		if err != nil {
			return nil, fmt.Errorf("nats.nkey_seed: %w", err)
		}
		public, err := pair.PublicKey()
		if err != nil {
			return nil, fmt.Errorf("nats.nkey_seed: %w", err)
		}
		s.options = append(s.options, nats.Nkey(public, pair.Sign))
	}
	if n.TLS != (TLS{}) {
		c, err := n.TLS.config()
		if err != nil {
			return nil, err
		}
		s.options = append(s.options, nats.Secure(c))
	}
	return s, nil
}

// natsDialer adapts the node's dialer to nats.CustomDialer.
type natsDialer struct {
	ctx  context.Context
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Dial connects within outbound.DialTimeout.
func (d natsDialer) Dial(network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(d.ctx, outbound.DialTimeout)
	defer cancel()
	return d.dial(ctx, network, address)
}

// attempt is one connection attempt. Its result is valid once done is closed.
type attempt struct {
	done chan struct{}
	js   jetstream.JetStream
	err  error
}

var errClosed = errors.New("nats: the sink is closed")

// stream returns the JetStream client, connecting on first use. It waits for the connection until ctx is done. Once
// connected, the client reconnects automatically.
func (s *natsSink) stream(ctx context.Context) (jetstream.JetStream, error) {
	s.mu.Lock()
	if s.ctx.Err() != nil || s.js != nil {
		defer s.mu.Unlock()
		if s.ctx.Err() != nil {
			return nil, errClosed
		}
		return s.js, nil
	}
	a := s.attempt
	if a == nil {
		a = &attempt{done: make(chan struct{})}
		s.attempt = a
		go s.connect(a)
	}
	s.mu.Unlock()
	select {
	case <-a.done:
		return a.js, a.err
	case <-ctx.Done():
		return nil, fmt.Errorf("nats: connect: %w", ctx.Err())
	}
}

func (s *natsSink) connect(a *attempt) {
	defer close(a.done)
	conn, err := nats.Connect(s.servers, s.options...)
	var js jetstream.JetStream
	if err == nil {
		js, err = jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(maxPending), jetstream.WithPublishAsyncTimeout(s.timeout))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempt = nil
	if err == nil && s.ctx.Err() != nil {
		err = errClosed
	}
	if err != nil {
		if conn != nil {
			conn.Close()
		}
		a.err = fmt.Errorf("nats: connect: %w", err)
		return
	}
	s.conn, s.js, a.js = conn, js, js
}

// Deliver publishes and waits for the ack.
func (s *natsSink) Deliver(ctx context.Context, e *event.Event) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	js, err := s.stream(ctx)
	if err != nil {
		return &outbound.TransientError{Err: err}
	}
	msg, err := s.message(e)
	if err != nil {
		return err
	}
	ack, err := js.PublishMsgAsync(msg, jetstream.WithMsgID(msgID(ctx, e)))
	if err != nil {
		return natsError(withCause(err, js.Conn()), msg.Subject)
	}
	select {
	case <-ack.Ok():
		return nil
	case err := <-ack.Err():
		return natsError(err, msg.Subject)
	case <-ctx.Done():
		return &outbound.TransientError{Err: fmt.Errorf("nats: no ack: %w", ctx.Err())}
	}
}

// withCause adds to an error why the connection is down, if it is. The client itself reports only that its buffer is full
// or that it is closed.
func withCause(err error, conn *nats.Conn) error {
	if conn.IsConnected() {
		return err
	}
	return fmt.Errorf("the connection is lost: %w", cmp.Or(conn.LastError(), err))
}

// Limits returns the client's limit on unacknowledged messages.
func (*natsSink) Limits() Limits { return Limits{AtOnce: maxPending} }

func natsError(err error, subject string) error {
	var api jetstream.JetStreamError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, nats.ErrMaxPayload),
		errors.As(err, &api) && api.APIError() != nil && api.APIError().ErrorCode == jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return &outbound.RejectedError{Reason: outbound.QuoteReason(err.Error())}
	case errors.Is(err, jetstream.ErrNoStreamResponse), errors.Is(err, nats.ErrNoResponders):
		return &outbound.TransientError{Err: noStream(subject, err)}
	default:
		return &outbound.TransientError{Err: fmt.Errorf("nats: publish: %w", err)}
	}
}

// noStream returns the error for a subject without a stream. Sinks never create streams, because the stream's
// owner must choose its retention policy.
func noStream(subject string, err error) error {
	return fmt.Errorf("nats: no stream matches the subject %s; create one, or correct nats.subject: %w", subject, err)
}

func (s *natsSink) message(e *event.Event) (*nats.Msg, error) {
	attrs, data, err := e.Attributes()
	if err != nil {
		return nil, err
	}
	msg := nats.NewMsg(subjectOf(s.subject, e.Bucket.Budget.Tenant, e.Type()))
	msg.Data = data
	for _, a := range attrs {
		msg.Header.Set(HeaderPrefix+a.Name, escapeHeader(a.Value))
	}
	msg.Header.Set(HeaderPrefix+"datacontenttype", event.DataContentType)
	return msg, nil
}

// msgID returns the id by which the server deduplicates: [SOURCE/]EVENT[/SCOPE]. Without SOURCE and SCOPE, the server
// would mistake an event for a duplicate when several installations or sinks share a stream, or when a sink is rewound.
func msgID(ctx context.Context, e *event.Event) string {
	id := e.ID()
	if e.Source != "" {
		id = e.Source + "/" + id
	}
	if scope, ok := ctx.Value(scopeKey{}).(string); ok {
		id += "/" + escapeHeader(scope)
	}
	return id
}

// HeaderPrefix is the prefix of NATS headers that carry CloudEvents attributes. Values are percent-encoded as in the
// HTTP binding.
const HeaderPrefix = "ce-"

func escapeHeader(s string) string {
	plain := func(c byte) bool { return c > ' ' && c <= '~' && c != '"' && c != '%' }
	var b strings.Builder
	for i := range len(s) {
		if plain(s[i]) {
			_ = b.WriteByte(s[i])
		} else {
			_, _ = fmt.Fprintf(&b, "%%%02X", s[i])
		}
	}
	return b.String()
}

// subjectOf expands a subject template. It escapes the tenant into a single token.
func subjectOf(template, tenant, typ string) string {
	token := strings.NewReplacer(".", "%2E", "*", "%2A").Replace(url.PathEscape(tenant))
	return strings.NewReplacer("{tenant}", token, "{type}", strings.TrimPrefix(typ, "coffer.")).Replace(template)
}

// Ping connects and checks that a stream covers the tenant's ping subject. It does not publish a test message, because
// consumers would receive that message.
func (s *natsSink) Ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	js, err := s.stream(ctx)
	if err != nil {
		return &outbound.TransientError{Err: err}
	}
	subject := subjectOf(s.subject, s.tenant, PingType)
	_, err = js.StreamNameBySubject(ctx, subject)
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return &outbound.TransientError{Err: noStream(subject, err)}
	case err != nil:
		return &outbound.TransientError{Err: fmt.Errorf("nats: stream of subject %s: %w", subject, err)}
	}
	return nil
}

func (s *natsSink) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel()
	if s.conn != nil {
		s.conn.Close()
	}
	return nil
}
