package console

import (
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// loginCookie holds the secret of a login at the identity provider, and the page to open afterwards.
	loginCookie = "coffer_login"
	// loginSeconds is how long such a login may take.
	loginSeconds = 600
)

// setLoginCookie sets a cookie that, unlike the session's, arrives with the provider's redirect.
func setLoginCookie(w http.ResponseWriter, r *http.Request, value string, seconds int) {
	http.SetCookie(w, &http.Cookie{
		Name: loginCookie, Value: value, MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: isSecure(r),
	})
}

// beginLogin sends the browser to the identity provider.
func (c *Console) beginLogin(w http.ResponseWriter, r *http.Request) {
	secret, to := rand.Text(), safeRedirect(r.FormValue("to"))
	page, err := c.server.Provider().LoginURL(r.Context(), secret)
	if err != nil {
		c.renderLoginFailure(w, to, err)
		return
	}
	setLoginCookie(w, r, secret+"."+url.QueryEscape(to), loginSeconds)
	seeOther(w, page)
}

// finishLogin opens a session when the identity provider sends the browser back.
func (c *Console) finishLogin(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Referrer-Policy", "no-referrer") // the URL holds the code
	if terminal := c.terminalOf(r); terminal != "" {
		seeOther(w, terminal)
		return
	}

	var secret, to string
	if cookie, err := r.Cookie(loginCookie); err == nil {
		secret, to, _ = strings.Cut(cookie.Value, ".")
		to, _ = url.QueryUnescape(to)
	}
	to = safeRedirect(to)
	setLoginCookie(w, r, "", -1)
	session, err := c.server.LoginByProvider(r.Context(), secret, r.URL.Query())
	if err != nil {
		c.renderLoginFailure(w, to, err)
		return
	}
	c.setCookie(w, r, session)
	// An HTTP redirect would still count as cross-site, and arrive without the session's cookie.
	c.write(w, http.StatusOK, "redirect", to)
}

// terminalOf returns the address of the "coffer login" that waits for the provider's redirect, or "".
func (c *Console) terminalOf(r *http.Request) string {
	provider := c.server.Provider()
	if provider == nil {
		return ""
	}
	return provider.TerminalRedirect(r.URL.Query())
}

func (c *Console) renderLoginFailure(w http.ResponseWriter, to string, err error) {
	status, text, cause := http.StatusServiceUnavailable, "the identity provider is unavailable", err
	if r, ok := errors.AsType[*ledger.Rejection](err); ok {
		text, cause = r.Message, errors.Join(r, r.Cause)
		switch r.Code {
		case ledger.Unauthenticated:
			status = http.StatusUnauthorized
		case ledger.PermissionDenied:
			status = http.StatusForbidden
		}
	}
	if status == http.StatusServiceUnavailable {
		c.log.Warn().Err(cause).Msg("login failed")
	}
	c.write(w, status, "login", loginData{To: to, Provider: true, Error: "The login failed: " + text + "."})
}
