package main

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

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// server is a client connection for one tenant.
type server struct {
	*client.Client
	url, ca    string
	currencies map[string]string
	// knownCurrency is the currency of the command's target, once it has been looked up. keepMinor leaves amounts in
	// errors in minor units, for --json.
	knownCurrency string
	keepMinor     bool
	timeout       time.Duration
	withFlagHint  func(error, *cofferv1.ErrorDetail) error
}

// defaultTenant is used if neither a flag nor a token specifies a tenant.
const defaultTenant = "default"

// tenantName describes the tenant for messages. Call it after dial, which sets the default.
func (c *cli) tenantName() string {
	if c.Tenant == "" {
		return "the token's tenant (default, if it is for all)"
	}
	return "tenant " + c.Tenant
}

// dial returns a client for the server. It does not connect yet.
func (c *cli) dial(opts ...client.Option) (*server, error) {
	u, err := url.Parse(c.Server)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, usagef("--server is %.80q (allowed: a URL such as http://%s)", c.Server, node.DefaultListen)
	}
	token, err := c.token()
	if err != nil {
		return nil, err
	}
	switch {
	case token == "" && c.Insecure:
		return nil, unusedFlagError("insecure", "with a token")
	case token != "" && !c.Insecure && client.PlainToken(c.Server):
		return nil, usagef("--server is %.80q and there is a token, which would be sent in plain text (allowed: https://, this machine, or --insecure if the connection is otherwise encrypted)", c.Server)
	case token != "":
		opts = append(opts, client.WithToken(token), client.WithPlainToken())
	case c.Tenant == "":
		c.Tenant = defaultTenant
	}
	tlsConfig, err := c.caFlag.config(c, c.Server)
	if err != nil {
		return nil, err
	}
	opts = append([]client.Option{client.WithTenant(c.Tenant), client.WithTLS(tlsConfig)}, opts...)
	return &server{Client: client.New(c.Server, opts...), url: c.Server, ca: c.CA, currencies: map[string]string{}, keepMinor: c.JSON, timeout: c.Timeout, withFlagHint: c.withFlagHint}, nil
}

// explain adds advice to connection errors and converts the amounts in server errors to major units.
func (s *server) explain(err error) error {
	var e *client.Error
	var op *net.OpError
	untrusted := s.explainCertError(err)
	switch {
	case err == nil:
		return nil
	case untrusted != nil:
		return untrusted
	case !errors.As(err, &e):
		return err
	case e.Detail != nil:
		return s.withFlagHint(s.inMajor(err, e.Detail), e.Detail)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("the server at %s does not use TLS: %w; name it with http://", s.url, http.ErrSchemeMismatch)
	case strings.HasPrefix(s.url, "http:") && strings.Contains(err.Error(), "400 Bad Request"): // a Go TLS server's response to plain HTTP
		return fmt.Errorf("%s: %w; if that server uses TLS, name it with https://", s.url, err)
	case errors.As(err, &op) && op.Op == "dial":
		msg := fmt.Sprintf("no server answers at %s: %v; start one with \"coffer dev\" or \"coffer serve\", or name another with --server", s.url, op)
		if e.Unknown { // an earlier attempt reached the server
			msg += "; " + client.ErrOutcomeUnknown.Error()
		}
		return rewordedError{err, msg}
	case e.Code == connect.CodeDeadlineExceeded && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: no response in %s; try a longer --timeout: %w", s.url, s.timeout, err)
	case e.Code == connect.CodeUnimplemented:
		return fmt.Errorf("%s: %w; check that --server is the base URL of an up-to-date Coffer server, such as http://%s", s.url, err, node.DefaultListen)
	}
	return fmt.Errorf("%s: %w", s.url, err)
}

// explainUnsent explains the failure of a lookup that precedes a command. If the failure is ambiguous, the error
// states that the command was not sent, so the user knows that there is no outcome to resolve.
func (s *server) explainUnsent(what string, err error) error {
	explained := s.explain(err)
	var e *client.Error
	var op *net.OpError
	if (errors.As(err, &e) && e.Detail != nil) || (errors.As(err, &op) && op.Op == "dial") {
		return explained // a server error or a failed dial is already clear
	}
	return fmt.Errorf("the command was not sent, since %s could not be read: %w", what, explained)
}

// callContext returns a context that is limited by --timeout.
func (c *cli) callContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(c.ctx, c.Timeout)
}

// withServer dials the server and calls run with a context that is limited by --timeout.
func (c *cli) withServer(run func(context.Context, *server) error) error {
	s, err := c.dial()
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel := c.callContext()
	defer cancel()
	return run(ctx, s)
}

// onServer makes one call and passes its error through explain.
func onServer[T any](c *cli, call func(context.Context, *server) (T, error)) (res T, err error) {
	err = c.withServer(func(ctx context.Context, s *server) error {
		res, err = call(ctx, s)
		return s.explain(err)
	})
	return res, err
}

// currency returns a budget's currency for display, or "" if the lookup fails. Results are cached.
func (s *server) currency(ctx context.Context, budget string) string {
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

// minorOf converts an amount to minor units of the reservation's currency.
func (s *server) minorOf(ctx context.Context, b benefitArgs, in amountFlags) (int64, error) {
	if in.Amount == "" {
		return in.minor("")
	}
	a, err := s.attempt(ctx, b)
	if err != nil {
		return 0, s.explainUnsent(b.reservation(), err)
	}
	switch {
	case a == nil:
		return 0, b.errNoAttempt()
	case a.GetCurrency() == "":
		return 0, fmt.Errorf("attempt %d of benefit %s of order %s is %s and has no currency; give the amount with --minor, or check the attempt",
			b.Attempt, b.Benefit, b.Order, stateName(a.GetState()))
	}
	return in.minor(a.GetCurrency())
}

// attempt returns the reservation for b's attempt, or nil if there is none.
func (s *server) attempt(ctx context.Context, b benefitArgs) (*cofferv1.Reservation, error) {
	res, err := s.GetReservation(ctx, b.Order, b.Benefit)
	if err != nil {
		return nil, err
	}
	for _, a := range res {
		if a.Attempt == b.Attempt {
			s.knownCurrency = a.Currency
			return a, nil
		}
	}
	return nil, nil
}

// explainOrderError explains the error of an order command. It looks up the reservation's currency if the error
// contains amounts.
func (s *server) explainOrderError(ctx context.Context, b benefitArgs, err error) error {
	var e *client.Error
	if errors.As(err, &e) && s.knownCurrency == "" && !s.keepMinor && e.Detail.GetCurrency() == "" && hasAmounts(e.Detail) {
		_, _ = s.attempt(ctx, b) // on failure, amounts stay in minor units
	}
	return s.explain(err)
}

// inMajor converts the amounts in a server error to major units, if the currency is known.
func (s *server) inMajor(err error, d *cofferv1.ErrorDetail) error {
	if s.keepMinor {
		return err
	}
	return rewordedError{err, terminal.Reword(err.Error(), cmp.Or(d.GetCurrency(), s.knownCurrency))}
}

// hasAmounts reports whether an error detail contains amounts in minor units.
func hasAmounts(d *cofferv1.ErrorDetail) bool {
	return strings.HasSuffix(d.GetField(), "_minor") || d.GetSpent() != nil || (d.GetReason() == string(ledger.InsufficientBudget) && d.GetLimit() != "")
}

// rewordedError wraps an error and replaces its message.
type rewordedError struct {
	error
	text string
}

// Error returns the replacement message.
func (e rewordedError) Error() string { return e.text }

// Unwrap returns the original error.
func (e rewordedError) Unwrap() error { return e.error }
