package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Server is a client connection for one tenant.
type Server struct {
	*client.Client
	url, ca    string            // values of --server and --ca
	currencies map[string]string // cache for CurrencyOf, keyed by budget
	// KnownCurrency is the currency of the budget or wallet that the command acts on, once it has been looked up.
	KnownCurrency string
	// KeepMinor leaves the amounts in error messages in minor units. It is set with --json.
	KeepMinor    bool
	timeout      time.Duration
	withFlagHint func(error, *cofferv1.ErrorDetail) error
}

// defaultTenant is used if neither a flag nor a token specifies a tenant.
const defaultTenant = "default"

// TenantName describes the tenant for messages. Call it after Dial, which fills in the default tenant.
func (c *Context) TenantName() string {
	if c.Tenant == "" {
		return "the token's tenant (default, if the token covers all tenants)"
	}
	return "tenant " + c.Tenant
}

// Dial returns a client for the server. It does not connect yet.
func (c *Context) Dial(opts ...client.Option) (*Server, error) {
	if err := c.checkServerURL(); err != nil {
		return nil, err
	}
	token, err := c.AccessToken()
	if err != nil {
		return nil, err
	}
	switch {
	case token == "" && c.Insecure:
		return nil, UnusedFlagError("insecure", "with a token")
	case token != "":
		if err := c.checkEncrypted(); err != nil {
			return nil, err
		}
		opts = append(opts, client.WithToken(token), client.WithPlainToken())
	case c.Tenant == "":
		c.Tenant = defaultTenant
	}
	tlsConfig, err := c.CAFlag.TLSConfig(c, c.Server)
	if err != nil {
		return nil, err
	}
	opts = append([]client.Option{client.WithTenant(c.Tenant), client.WithTLS(tlsConfig)}, opts...)
	if c.Resent {
		opts = append(opts, client.WithResent())
	}
	opts = append(opts, c.ClientOptions...)
	return &Server{Client: client.New(c.Server, opts...), url: c.Server, ca: c.CA, currencies: map[string]string{}, KeepMinor: c.JSON, timeout: c.Timeout, withFlagHint: c.WithFlagHint}, nil
}

func (c *Context) checkServerURL() error {
	u, err := url.Parse(c.Server)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return Usagef("--server is %.80q (allowed: a URL such as http://%s)", c.Server, node.DefaultListen)
	}
	return nil
}

// checkEncrypted returns an error unless a token may be sent to the server.
func (c *Context) checkEncrypted() error {
	if !c.Insecure && client.PlainToken(c.Server) {
		return Usagef("--server is %.80q and the token would be sent in plain text (allowed: https://, this machine, or --insecure if the connection is otherwise encrypted)", c.Server)
	}
	return nil
}

// ExplainError adds advice to connection errors and converts the amounts in server errors to major units.
func (s *Server) ExplainError(err error) error {
	var e *client.Error
	var op *net.OpError
	certErr := s.explainCertError(err)
	switch {
	case err == nil:
		return nil
	case certErr != nil:
		return certErr
	case !errors.As(err, &e):
		return err
	case e.Detail != nil:
		return s.withFlagHint(s.withMajorUnits(err, e.Detail), e.Detail)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("the server at %s does not use TLS: %w; use http://", s.url, http.ErrSchemeMismatch)
	case strings.HasPrefix(s.url, "http:") && strings.Contains(err.Error(), "400 Bad Request"): // a Go TLS server's response to plain HTTP
		return fmt.Errorf("%s: %w; if that server uses TLS, use https://", s.url, err)
	case errors.As(err, &op) && op.Op == "dial":
		msg := fmt.Sprintf("no server responds at %s: %v; start one with \"coffer dev\" or \"coffer serve\", or specify another with --server", s.url, op)
		if e.Unknown { // an earlier attempt reached the server
			msg += "; " + client.ErrOutcomeUnknown.Error()
		}
		return Reworded(err, msg)
	case e.Code == connect.CodeDeadlineExceeded && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: no response in %s; try a longer --timeout: %w", s.url, s.timeout, err)
	case e.Code == connect.CodeUnimplemented:
		return fmt.Errorf("%s: %w; check that --server is the base URL of an up-to-date Coffer server, such as http://%s", s.url, err, node.DefaultListen)
	}
	return fmt.Errorf("%s: %w", s.url, err)
}

// ExplainUnsent is like ExplainError, for a failed lookup that precedes a command. The subject describes what was
// looked up. Unless the server rejected the lookup or could not be dialed, the message says that the command was not
// sent.
func (s *Server) ExplainUnsent(subject string, err error) error {
	explained := s.ExplainError(err)
	var e *client.Error
	var op *net.OpError
	if client.ReasonOf(err) == ledger.PermissionDenied && strings.HasPrefix(subject, "the currency") {
		return fmt.Errorf("state %s in the command, because it could not be read: %w", subject, explained)
	}
	if (errors.As(err, &e) && e.Detail != nil) || (errors.As(err, &op) && op.Op == "dial") {
		return explained // a server error or a failed dial is already clear
	}
	return fmt.Errorf("the command was not sent because %s could not be read: %w", subject, explained)
}

// CallContext returns a context that is limited by --timeout.
func (c *Context) CallContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(c.Ctx, c.Timeout)
}

// WithServer dials the server and calls fn with a context that is limited by --timeout.
func (c *Context) WithServer(fn func(context.Context, *Server) error) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel := c.CallContext()
	defer cancel()
	return fn(ctx, s)
}

// OnServer dials the server, makes one call and passes its error through ExplainError.
func OnServer[T any](c *Context, call func(context.Context, *Server) (T, error)) (res T, err error) {
	err = c.WithServer(func(ctx context.Context, s *Server) error {
		res, err = call(ctx, s)
		return s.ExplainError(err)
	})
	return res, err
}

// Call makes one call on an open connection and passes its error through ExplainError. Each call gets the full
// --timeout, which suits commands that make many calls.
func Call[Req, Res any](c *Context, s *Server, call func(context.Context, Req) (Res, error), req Req) (Res, error) {
	ctx, cancel := c.CallContext()
	defer cancel()
	res, err := call(ctx, req)
	return res, s.ExplainError(err)
}

// CurrencyOf returns a budget's currency for display, or "" if the lookup fails. Results are cached.
func (s *Server) CurrencyOf(ctx context.Context, budget string) string {
	if cur, ok := s.currencies[budget]; ok {
		return cur
	}
	res, err := s.GetBudget(ctx, budget)
	if err != nil {
		return ""
	}
	cur := res.Budget.GetCurrency()
	s.currencies[budget] = cur
	return cur
}

// withMajorUnits converts the amounts in a server error to major units, if the currency is known.
func (s *Server) withMajorUnits(err error, d *cofferv1.ErrorDetail) error {
	if s.KeepMinor {
		return err
	}
	return Reworded(err, terminal.InMajorUnits(err.Error(), cmp.Or(d.GetCurrency(), s.KnownCurrency)))
}

// HasAmounts reports whether an error detail contains amounts in minor units.
func HasAmounts(d *cofferv1.ErrorDetail) bool {
	return strings.HasSuffix(d.GetField(), "_minor") || d.GetSpent() != nil || (d.GetReason() == string(ledger.InsufficientBudget) && d.GetLimit() != "")
}
