package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"connectrpc.com/connect/v2"
)

// ErrPlainToken indicates that a call was not sent because its token would have left the machine unencrypted.
var ErrPlainToken = errors.New("refusing to send the token unencrypted to a remote host: use https://, or allow plain text if the connection is otherwise encrypted")

// WithToken sends a bearer token with every call. Surrounding whitespace, as in a token file, is trimmed. With a
// token, the client does not follow redirects, and it uses http:// only for loopback addresses unless
// [WithPlainToken] is also given.
func WithToken(token string) Option {
	return func(o *clientOptions) { o.token = strings.TrimSpace(token) }
}

// WithPlainToken allows sending the token to other machines over http://. Use it only if the network is encrypted by
// other means.
func WithPlainToken() Option { return func(o *clientOptions) { o.plainToken = true } }

// PlainToken reports whether a token sent to baseURL would leave this machine unencrypted.
func PlainToken(baseURL string) bool {
	u, err := url.Parse(baseURL)
	if err != nil {
		return true
	}
	host := u.Hostname()
	ip := net.ParseIP(host)
	return u.Scheme != "https" && !strings.EqualFold(host, "localhost") && (ip == nil || !ip.IsLoopback())
}

// errRedirected indicates that the server responded with a redirect.
var errRedirected = errors.New("a client with a token does not follow redirects: use that address as the server")

// withoutRedirects returns a copy of c that treats redirects as errors. A redirect from https:// to http:// would
// expose the token.
func withoutRedirects(c *http.Client) *http.Client {
	clone := *c
	clone.CheckRedirect = func(to *http.Request, _ []*http.Request) error {
		return fmt.Errorf("the server redirects to %s://%s, and %w", to.URL.Scheme, to.URL.Host, errRedirected)
	}
	return &clone
}

// sendToken returns an interceptor that sets the Authorization header, or fails the call if the token must not be
// sent to baseURL.
func sendToken(o *clientOptions, baseURL string) connect.ClientInterceptor {
	value := "Bearer " + o.token
	var tokenErr error
	switch {
	case !o.plainToken && PlainToken(baseURL):
		tokenErr = ErrPlainToken
	case !validHeaderValue(o.token):
		tokenErr = errors.New("the token contains a line break or another control character and cannot be sent in a header")
	}
	return func(next connect.ClientFunc) connect.ClientFunc {
		return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
			if tokenErr != nil {
				return nil, notSent(connect.CodeUnauthenticated, tokenErr)
			}
			if info, ok := connect.CallInfoForClientContext(ctx); ok {
				info.RequestHeader().Set("Authorization", value)
			}
			return next(ctx, spec)
		}
	}
}

// notSent returns the error for a call that the client refuses to send.
func notSent(code connect.Code, cause error) error {
	return connect.NewError(code, cause.Error()).WithCause(fmt.Errorf("%w: %w", errNotSent, cause))
}

// validHeaderValue reports whether value is allowed in an HTTP header.
func validHeaderValue(value string) bool {
	return !strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f })
}
