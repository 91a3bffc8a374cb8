package console

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/server"
)

const (
	// cookieName names the cookie that holds the browser's secret. Login replaces that secret with the session's.
	cookieName = "coffer"
	// secretLen is the length of a secret.
	secretLen = 26
	// maxFormBytes limits a request body, in bytes.
	maxFormBytes = 64 << 10
)

// public wraps a handler that needs no session. It sets the security headers and, if the server requires no tokens,
// rejects remote requests.
func (c *Console) public(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; "+
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "same-origin")
		header.Set("Cache-Control", "no-store")
		limit := int64(maxFormBytes)
		if r.URL.Path == importPath {
			limit = maxImportFormBytes
		}
		r.Body = http.MaxBytesReader(w, r.Body, limit)
		if !c.server.AsksForTokens() && !isLocal(r) {
			c.renderPublicError(w, http.StatusForbidden, "The console is available only on this machine",
				"This server requires no tokens, so anyone who opens the console has full access. Open it on the server as http://localhost, or create tokens with coffer token new and configure the tokens setting.")
			return
		}
		h(w, r)
	}
}

// isLocal reports whether a request has arrived on a loopback address, and shows no sign of a proxy or of DNS rebinding.
func isLocal(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return local != nil && server.IsLoopback(local.String()) && server.ForeignHeader(r) == ""
}

// authenticated wraps a handler that requires a session.
func (c *Console) authenticated(h func(*visit)) http.HandlerFunc {
	return c.public(func(w http.ResponseWriter, r *http.Request) {
		secret := secretOf(r)
		person, loggedIn, err := c.server.Person(r.Context(), secret)
		if err != nil {
			c.log.Error().Err(err).Msg("session cannot be read")
			c.renderPublicError(w, http.StatusServiceUnavailable, "The store is unavailable", "Your session cannot be verified without it. Try again in a moment.")
			return
		}
		if !loggedIn {
			to := strings.TrimPrefix(r.URL.RequestURI(), "/")
			if r.Method != http.MethodGet {
				to = ""
			}
			c.write(w, http.StatusUnauthorized, "redirect", "login?to="+url.QueryEscape(to))
			return
		}
		if secret == "" {
			secret = c.setCookie(w, r, rand.Text())
		}
		h(c.visit(w, r, person, secret))
	})
}

// secretOf returns the secret in the request's cookie, or "".
func secretOf(r *http.Request) string {
	if cookie, err := r.Cookie(cookieName); err == nil && len(cookie.Value) == secretLen {
		return cookie.Value
	}
	return ""
}

// setCookie stores secret in the browser. The cookie has no Path attribute, so the browser scopes it to the console's
// directory, including any proxy prefix.
func (c *Console) setCookie(w http.ResponseWriter, r *http.Request, secret string) string {
	http.SetCookie(w, &http.Cookie{
		Name: cookieName, Value: secret, HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: isSecure(r),
	})
	return secret
}

// isSecure reports whether the browser uses HTTPS.
func isSecure(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}

// formToken returns a CSRF token, which consists of the form's key and the HMAC of that key under the browser's secret.
func formToken(secret, key string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	_, _ = mac.Write([]byte(key))
	return hex.EncodeToString(mac.Sum(nil)) + "." + key
}

// formKey returns the key in a form token, and reports whether the token is valid for secret.
func formKey(secret, token string) (string, bool) {
	_, key, _ := strings.Cut(token, ".")
	return key, key != "" && secret != "" && hmac.Equal([]byte(token), []byte(formToken(secret, key)))
}

// loginData is the template data of the login page.
type loginData struct {
	Form  string // CSRF token
	To    string // URL to open after login
	Error string
	// Provider is set if people can log in at an identity provider.
	Provider bool
}

func (c *Console) loginPage(w http.ResponseWriter, r *http.Request) {
	secret, to := secretOf(r), safeRedirect(r.FormValue("to"))
	if _, loggedIn, _ := c.server.Person(r.Context(), secret); loggedIn {
		seeOther(w, to)
		return
	}
	if secret == "" {
		secret = c.setCookie(w, r, rand.Text())
	}
	c.write(w, http.StatusOK, "login", loginData{Form: formToken(secret, rand.Text()), To: to, Provider: c.server.Provider() != nil})
}

func (c *Console) login(w http.ResponseWriter, r *http.Request) {
	data := loginData{To: safeRedirect(r.FormValue("to")), Provider: c.server.Provider() != nil}
	oldSecret := secretOf(r)
	if _, ok := formKey(oldSecret, r.FormValue("form")); !ok || !c.server.AsksForTokens() {
		seeOther(w, "login?to="+url.QueryEscape(data.To))
		return
	}
	secret, loggedIn, err := c.server.Login(r.Context(), strings.TrimSpace(r.FormValue("token")))
	status := http.StatusUnauthorized
	switch {
	case err != nil:
		c.log.Error().Err(err).Msg("session cannot be opened")
		status, data.Error = http.StatusServiceUnavailable, "The store is unavailable. Try again in a moment."
	case !loggedIn:
		data.Error = "The token is invalid or has expired. A token starts with coffer_."
	default:
		c.setCookie(w, r, secret)
		seeOther(w, data.To)
		return
	}
	data.Form = formToken(oldSecret, rand.Text())
	c.write(w, status, "login", data)
}

func (c *Console) logout(w http.ResponseWriter, r *http.Request) {
	secret := secretOf(r)
	if _, ok := formKey(secret, r.FormValue("form")); ok && c.server.AsksForTokens() {
		if err := c.server.Logout(r.Context(), secret); err != nil {
			c.log.Error().Err(err).Msg("session cannot be closed")
			c.renderPublicError(w, http.StatusServiceUnavailable, "The store is unavailable", "You are still logged in. Try again in a moment.")
			return
		}
		c.setCookie(w, r, rand.Text())
	}
	seeOther(w, "login")
}

// safeRedirect returns target if it is the relative URL of a console page. Otherwise it returns the URL of the
// overview.
func safeRedirect(target string) string {
	if strings.HasPrefix(target, "./?") { // the overview, with its tenant
		target = strings.TrimPrefix(target, "./")
	}

	u, err := url.Parse(target)
	if err != nil || u.IsAbs() || u.Host != "" || strings.ContainsAny(u.Path, `/\:`) {
		return "./"
	}
	if _, isAction := actions[u.Path]; u.Path == "" || !isAction && views[u.Path] == nil {
		u.Path = "./"
	}
	return u.String()
}

// seeOther redirects to a relative URL. http.Redirect would make it absolute and lose a proxy's path prefix.
func seeOther(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}
