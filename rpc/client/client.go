package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// Protocol is the wire protocol of a Client.
type Protocol uint8

// Supported protocols. Connect is the default and the fastest between Go programs.
const (
	ProtocolConnect Protocol = iota
	ProtocolGRPC
	ProtocolGRPCWeb
)

// Default retry settings.
const (
	DefaultMaxAttempts    = 8
	DefaultAttemptTimeout = 5 * time.Second
	// firstDelay is the backoff before the first retry. Later backoffs grow up to maxDelay.
	firstDelay = 20 * time.Millisecond
	maxDelay   = 2 * time.Second
	// idleConnsPerHost is high so that concurrent callers can reuse connections.
	idleConnsPerHost = 256
)

// TenantHeader is the HTTP header that carries a call's tenant.
const TenantHeader = "Coffer-Tenant"

// ResentHeader is "true" in a call that is sent again because a restore has lost it.
const ResentHeader = "Coffer-Resent"

// Client is a client for a Coffer server. It is safe for concurrent use.
//
// A command that gets no response is retried with the same key. A command takes effect at most once for
// its key. Give every call a context with a deadline, which bounds all its attempts together. Without one, a silent
// server blocks a call for about 42 seconds.
//
// Errors have type *[Error]. If the client gives up without knowing whether a command took effect, the error matches
// [ErrOutcomeUnknown]; use [Client.Resolve] to determine the outcome.
type Client struct {
	budgets      cofferv1connect.BudgetServiceClient
	reservations cofferv1connect.ReservationServiceClient
	keys         cofferv1connect.KeyServiceClient
	limits       cofferv1connect.LimitServiceClient
	customers    cofferv1connect.CustomerServiceClient
	credits      cofferv1connect.CreditServiceClient
	ledger       cofferv1connect.LedgerServiceClient
	cases        cofferv1connect.CaseServiceClient
	operator     cofferv1connect.OperatorServiceClient
	queue        cofferv1connect.QueueServiceClient
	facts        cofferv1connect.FactServiceClient
	payments     cofferv1connect.PaymentServiceClient
	events       cofferv1connect.EventServiceClient
	sinks        cofferv1connect.SinkServiceClient
	coupons      cofferv1connect.CouponServiceClient
	sagas        cofferv1connect.SagaServiceClient
	approvals    cofferv1connect.ApprovalServiceClient
	imports      cofferv1connect.ImportServiceClient
	reports      cofferv1connect.ReportServiceClient

	claims  *combiner[*cofferv1.ClaimResult] // nil if batching is disabled
	batcher *batcher                         // nil if batching is disabled
	lanes   [lanes]*batcher                  // the first is batcher

	checks               *checkSharer
	cartViews, cartHolds *cartSharer

	opt  clientOptions
	base string // the server's base URL
}

type clientOptions struct {
	tenant         string
	token          string
	plainToken     bool // the token may be sent unencrypted; see WithPlainToken
	protocol       Protocol
	http           *http.Client
	tls            *tls.Config
	maxAttempts    int
	attemptTimeout time.Duration
	firstDelay     time.Duration // backoff before the first retry
	maxMessage     int           // maximum size of a response, in bytes
	noBatching     bool
	resent         bool
	regions        *regionList // a pointer keeps the options comparable
	throttles      *throttles
}

// Option configures a Client.
type Option func(*clientOptions)

// WithTenant sends the tenant with every call. It is not required with a single-tenant token.
func WithTenant(tenant string) Option { return func(o *clientOptions) { o.tenant = tenant } }

// WithResent marks every call as resent, so that a restored store accepts it while it refuses new spending. The token
// needs the role resender. Use such a client only for the calls that the restore has lost.
func WithResent() Option { return func(o *clientOptions) { o.resent = true } }

// WithProtocol selects the wire protocol.
func WithProtocol(p Protocol) Option { return func(o *clientOptions) { o.protocol = p } }

// WithTLS sets the TLS configuration for an https:// base URL, for example to trust a private certificate authority.
// It is ignored if [WithHTTPClient] is also given.
func WithTLS(c *tls.Config) Option { return func(o *clientOptions) { o.tls = c } }

// WithHTTPClient uses c for all calls, for example to configure a proxy. For gRPC, c must support HTTP/2. c.Timeout
// must be zero; use [WithAttemptTimeout] instead. c must itself notice dead connections, as with
// [http.HTTP2Config.SendPingTimeout].
func WithHTTPClient(c *http.Client) Option { return func(o *clientOptions) { o.http = c } }

// WithMaxAttempts sets the maximum number of attempts per call, including the first. A value of 1 disables retries.
func WithMaxAttempts(n int) Option { return func(o *clientOptions) { o.maxAttempts = max(n, 1) } }

// WithAttemptTimeout sets the timeout of each attempt. The call's context bounds the total time of all attempts.
func WithAttemptTimeout(d time.Duration) Option {
	return func(o *clientOptions) { o.attemptTimeout = d }
}

// WithoutBatching sends each call in its own request.
//
// By default, the client batches concurrent carts, checks, commands and Execute calls of up to 16 commands; a call is
// sent immediately if no batch is in flight. A batch does not use any caller's context, so context values such as trace
// spans do not reach the HTTP client. Use this option if the HTTP client needs such values. Calls that set their own
// headers (connect.NewClientContext) are never batched.
func WithoutBatching() Option { return func(o *clientOptions) { o.noBatching = true } }

// New returns a client for the server at baseURL, such as "http://localhost:7420". It does not connect until the
// first call. If baseURL is invalid, every call fails without being sent.
func New(baseURL string, opts ...Option) *Client {
	o := clientOptions{maxAttempts: DefaultMaxAttempts, attemptTimeout: DefaultAttemptTimeout, firstDelay: firstDelay, maxMessage: 64 << 20}
	for _, opt := range opts {
		opt(&o)
	}

	o.throttles = &throttles{}
	if o.http == nil {
		o.http = newHTTPClient(o.protocol, o.tls)
	}
	if o.token != "" || o.regions != nil {
		o.http = withoutRedirects(o.http)
	}
	return newClient(baseURL, o)
}

// connection returns the transport to a server, and the interceptors of each call.
func connection(baseURL string, o *clientOptions) (connect.Transport, []connect.ClientInterceptor) {
	transportOpts := []connecthttp.Option{connecthttp.WithReadMaxBytes(o.maxMessage)}
	switch o.protocol {
	case ProtocolGRPC:
		transportOpts = append(transportOpts, connecthttp.WithGRPC())
	case ProtocolGRPCWeb:
		transportOpts = append(transportOpts, connecthttp.WithGRPCWeb())
	case ProtocolConnect:
	}
	interceptors := []connect.ClientInterceptor{validateBaseURL(baseURL), stopUnsendable, sendTenant(o.tenant)}
	if o.token != "" {
		interceptors = append(interceptors, sendToken(o, baseURL))
	}
	if o.resent {
		interceptors = append(interceptors, markResent)
	}
	return connecthttp.NewTransport(o.http, baseURL, transportOpts...), interceptors
}

func newClient(baseURL string, o clientOptions) *Client {
	transport, interceptors := connection(baseURL, &o)
	if o.regions != nil {
		interceptors = slices.Insert(interceptors, 0, routeToRegions(o))
	}

	c := connect.NewClient(transport, interceptors...)
	client := &Client{
		budgets:      cofferv1connect.NewBudgetServiceClient(c),
		reservations: cofferv1connect.NewReservationServiceClient(c),
		keys:         cofferv1connect.NewKeyServiceClient(c),
		limits:       cofferv1connect.NewLimitServiceClient(c),
		customers:    cofferv1connect.NewCustomerServiceClient(c),
		credits:      cofferv1connect.NewCreditServiceClient(c),
		ledger:       cofferv1connect.NewLedgerServiceClient(c),
		cases:        cofferv1connect.NewCaseServiceClient(c),
		operator:     cofferv1connect.NewOperatorServiceClient(c),
		queue:        cofferv1connect.NewQueueServiceClient(c),
		facts:        cofferv1connect.NewFactServiceClient(c),
		payments:     cofferv1connect.NewPaymentServiceClient(c),
		events:       cofferv1connect.NewEventServiceClient(c),
		sinks:        cofferv1connect.NewSinkServiceClient(c),
		coupons:      cofferv1connect.NewCouponServiceClient(c),
		sagas:        cofferv1connect.NewSagaServiceClient(c),
		approvals:    cofferv1connect.NewApprovalServiceClient(c),
		imports:      cofferv1connect.NewImportServiceClient(c),
		reports:      cofferv1connect.NewReportServiceClient(c),
		opt:          o, base: baseURL,
	}

	client.checks = newCheckSharer(client.coupons, &o)
	client.cartViews, client.cartHolds = newCartSharers(client.reservations, &o)

	if !o.noBatching {
		newBatcher := func(size int) *batcher {
			return newCombiner(client.reservations.Execute, (*cofferv1.ExecuteResponse).GetResults, size, o.attemptTimeout)
		}
		client.batcher = newBatcher(MaxBatch)
		carts := newBatcher(maxCarts)
		carts.eager = true
		client.lanes = [lanes]*batcher{laneOthers: client.batcher, laneCarts: carts, laneSettling: newBatcher(MaxBatch)}

		client.claims = newCombiner(client.coupons.ClaimCodes, (*cofferv1.ClaimCodesResponse).GetResults, MaxClaims, o.attemptTimeout)
	}
	return client
}

// newHTTPClient returns an HTTP client for p. Without TLS it uses HTTP/1.1 for Connect, which measured faster, and
// HTTP/2 for gRPC, which requires it.
func newHTTPClient(p Protocol, c *tls.Config) *http.Client {
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment, Protocols: new(http.Protocols),
		MaxIdleConnsPerHost: idleConnsPerHost, TLSClientConfig: c.Clone(),
	}
	if p == ProtocolGRPC {
		t.Protocols.SetHTTP2(true)
		t.Protocols.SetUnencryptedHTTP2(true)
	} else {
		t.Protocols.SetHTTP1(true)
		t.Protocols.SetHTTP2(true)
	}
	return &http.Client{Transport: newConnections(t)}
}

// validateBaseURL returns an interceptor that fails all calls if baseURL is invalid. Without this check, the client
// would retry each call and then report an unknown outcome, although nothing was sent.
func validateBaseURL(baseURL string) connect.ClientInterceptor {
	ok := validBaseURL(baseURL)
	return func(next connect.ClientFunc) connect.ClientFunc {
		if ok {
			return next
		}
		return func(context.Context, connect.Spec) (connect.ClientStream, error) {
			return nil, notSent(connect.CodeInvalidArgument, fmt.Errorf(
				"the server's base URL is %.80q (allowed: http:// or https:// with a host, such as http://127.0.0.1:7420)", baseURL))
		}
	}
}

// sendTenant returns an interceptor that sets the tenant header.
func sendTenant(tenant string) connect.ClientInterceptor {
	return func(next connect.ClientFunc) connect.ClientFunc {
		return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
			if tenant != "" {
				if !validHeaderValue(tenant) {
					return nil, notSent(connect.CodeInvalidArgument, fmt.Errorf("tenant %.40q contains a control character and cannot be sent in a header", tenant))
				}
				if info, ok := connect.CallInfoForClientContext(ctx); ok {
					info.RequestHeader().Set(TenantHeader, tenant)
				}
			}
			return next(ctx, spec)
		}
	}
}

func markResent(next connect.ClientFunc) connect.ClientFunc {
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		if info, ok := connect.CallInfoForClientContext(ctx); ok {
			info.RequestHeader().Set(ResentHeader, "true")
		}
		return next(ctx, spec)
	}
}

// ForTenant returns a client for another tenant. It has the same options as c and shares c's connections.
func (c *Client) ForTenant(tenant string) *Client {
	o := c.opt
	o.tenant = tenant
	return newClient(c.base, o)
}

// Close closes idle connections. Calls in flight are not affected.
func (c *Client) Close() { c.opt.http.CloseIdleConnections() }

// The generated clients below do not retry, and return transport errors unwrapped.

// Budgets returns the generated BudgetService client.
func (c *Client) Budgets() cofferv1connect.BudgetServiceClient { return c.budgets }

// Reservations returns the generated ReservationService client.
func (c *Client) Reservations() cofferv1connect.ReservationServiceClient { return c.reservations }

// Ledger returns the generated LedgerService client.
func (c *Client) Ledger() cofferv1connect.LedgerServiceClient { return c.ledger }

// Operator returns the generated OperatorService client.
func (c *Client) Operator() cofferv1connect.OperatorServiceClient { return c.operator }

// Queue returns the generated QueueService client.
func (c *Client) Queue() cofferv1connect.QueueServiceClient { return c.queue }

// Facts returns the generated FactService client.
func (c *Client) Facts() cofferv1connect.FactServiceClient { return c.facts }

// Payments returns the generated PaymentService client.
func (c *Client) Payments() cofferv1connect.PaymentServiceClient { return c.payments }

// Events returns the generated EventService client.
func (c *Client) Events() cofferv1connect.EventServiceClient { return c.events }

// Sinks returns the generated SinkService client.
func (c *Client) Sinks() cofferv1connect.SinkServiceClient { return c.sinks }
