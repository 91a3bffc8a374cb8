package auth

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// maxTerminalForm bounds the body of a request of "coffer login".
	maxTerminalForm = 64 << 10
	// minLoginSecret is the length of 128 random bits in base 32.
	minLoginSecret = 26
)

// terminalLogins serves "coffer login" and "coffer logout". The command line uses the console's client at the provider,
// so that a person has one name in both, and the client's secret stays on the server. Its token is a session like the
// console's. The server keeps neither pending logins nor refresh tokens.
type terminalLogins struct {
	sessions *Sessions
	provider access.Provider
}

// terminalAnswer is the response to each step.
type terminalAnswer struct {
	URL     string `json:"url,omitempty"`
	Console string `json:"console,omitempty"`

	Person       string    `json:"person,omitempty"`
	Token        string    `json:"token,omitempty"`
	RefreshToken string    `json:"refresh_token,omitempty"`
	Expires      time.Time `json:"expire_time,omitzero"`

	Error string `json:"error,omitempty"`
}

// MountTerminalLogins adds the handlers of "coffer login" and "coffer logout", if there is an identity provider.
func (s *Sessions) MountTerminalLogins(mux connecthttp.ServeMux) {
	if s.Provider() == nil {
		return
	}

	t := terminalLogins{sessions: s, provider: s.Provider()}
	mux.Handle("POST /cli/begin", t.handler(t.begin))
	mux.Handle("POST /cli/finish", t.handler(t.finish))
	mux.Handle("POST /cli/refresh", t.handler(t.refresh))
	mux.Handle("POST /cli/logout", t.handler(t.logout))
}

func (t terminalLogins) handler(step func(context.Context, url.Values) (terminalAnswer, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxTerminalForm)
		if err := r.ParseForm(); err != nil {
			http.Error(w, "the form is malformed or too large", http.StatusBadRequest)
			return
		}

		status := http.StatusOK
		answer, err := step(r.Context(), r.PostForm)
		if err != nil {
			status, answer = t.failure(err)
		}

		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(answer) // the caller has left
	}
}

// failure returns the response to an error. The caller is anonymous, so the cause of an outage goes only to the log.
func (t terminalLogins) failure(err error) (int, terminalAnswer) {
	text := "the store is unavailable"
	r, isRejection := errors.AsType[*ledger.Rejection](err)
	switch {
	case isRejection && (r.Code == ledger.Unauthenticated || r.Code == ledger.PermissionDenied):
		return http.StatusForbidden, terminalAnswer{Error: r.Message}
	case isRejection:
		text, err = r.Message, errors.Join(r, r.Cause)
	case errors.Is(err, access.ErrProviderUnavailable):
		text = access.ErrProviderUnavailable.Error()
	}

	t.sessions.gate.log.Warn().Err(err).Msg("login failed")
	return http.StatusServiceUnavailable, terminalAnswer{Error: text}
}

// begin returns the page on which the person logs in.
func (t terminalLogins) begin(ctx context.Context, form url.Values) (terminalAnswer, error) {
	port, err := strconv.ParseUint(form.Get("port"), 10, 16)
	if err != nil || len(form.Get("secret")) < minLoginSecret {
		return terminalAnswer{}, &ledger.Rejection{Code: ledger.Unauthenticated, Message: "a login needs a port and a random secret"}
	}

	page, console, err := t.provider.TerminalURL(ctx, form.Get("secret"), uint16(port))
	return terminalAnswer{URL: page, Console: console}, err
}

// finish opens a session, given the login's secret and the parameters of the provider's redirect.
func (t terminalLogins) finish(ctx context.Context, form url.Values) (terminalAnswer, error) {
	id, err := t.provider.Exchange(ctx, form.Get("secret"), form)
	secret, err := t.sessions.loginAs(ctx, id, err)
	if err != nil {
		return terminalAnswer{}, err
	}
	return t.granted(id, secret), nil
}

// refresh asks the provider for the person's current groups. It extends their session if that is still open, so that
// running commands continue and one logout ends them all. Otherwise it opens another.
func (t terminalLogins) refresh(ctx context.Context, form url.Values) (terminalAnswer, error) {
	secret, _ := sessionSecret(form.Get("token"))
	old, r := t.sessions.gate.fromSession(ctx, &callSession{secret: secret})
	if r != nil && r.Code == ledger.Unavailable {
		return terminalAnswer{}, r
	}

	id, err := t.provider.Refresh(ctx, form.Get("refresh_token"))
	isOpen := r == nil && old.ID == id.Person
	if err == nil && isOpen {
		err = t.extend(ctx, secret, id)
	} else {
		secret, err = t.sessions.loginAs(ctx, id, err)
	}
	if err != nil {
		return terminalAnswer{}, err
	}
	return t.granted(id, secret), nil
}

// extend gives a session a new lifetime and the person's current groups, even if they have none left.
func (t terminalLogins) extend(ctx context.Context, secret string, id access.Identity) error {
	if err := t.sessions.gate.aliases.record(ctx, id); err != nil {
		return err
	}
	return t.sessions.storeSession(ctx, secret, sessionOf(id))
}

func (t terminalLogins) granted(id access.Identity, secret string) terminalAnswer {
	return terminalAnswer{
		Person: id.Person, Token: sessionPrefix + secret, RefreshToken: id.RefreshToken, Expires: t.sessions.sessionEnd(),
	}
}

// logout ends a session, and revokes its refresh token.
func (t terminalLogins) logout(ctx context.Context, form url.Values) (terminalAnswer, error) {
	secret, _ := sessionSecret(form.Get("token"))
	if err := t.sessions.Logout(ctx, secret); err != nil {
		return terminalAnswer{}, err
	}
	return terminalAnswer{}, t.provider.Revoke(ctx, form.Get("refresh_token"))
}
