package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// maxLoginBytes bounds a login, in the server's response and in its file.
const maxLoginBytes = 64 << 10

// errLoginRefused means that repeating a step of a login cannot help.
var errLoginRefused = errors.New("the login was refused")

// LoginStep sends one step of a login to the server, and decodes the response into answer.
func (c *Context) LoginStep(step string, form url.Values, answer any) error {
	if err := c.checkServerURL(); err != nil {
		return err
	}
	if err := c.checkEncrypted(); err != nil {
		return err
	}
	tlsConfig, err := c.CAFlag.TLSConfig(c, c.Server)
	if err != nil {
		return err
	}

	ctx, cancel := c.CallContext()
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, canonicalServer(c.Server)+"/cli/"+step, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	// Unlike a client, a transport follows no redirect, which would take the credentials to another server.
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsConfig, DisableKeepAlives: true}
	res, err := transport.RoundTrip(req)
	if err != nil {
		server := Server{url: c.Server, ca: c.CA}
		return server.ExplainError(fmt.Errorf("no server responds at %s: %w", c.Server, err))
	}
	defer res.Body.Close() //nolint:errcheck // only read

	return c.decodeLoginStep(res, answer)
}

func (c *Context) decodeLoginStep(res *http.Response, answer any) error {
	body := json.NewDecoder(io.LimitReader(res.Body, maxLoginBytes))
	if res.StatusCode == http.StatusOK {
		return body.Decode(answer)
	}

	var failure struct{ Error string }
	_ = body.Decode(&failure) // a proxy's response has only a status
	switch {
	case res.StatusCode == http.StatusNotFound || res.StatusCode == http.StatusMethodNotAllowed:
		return fmt.Errorf("%s offers no login; it needs the setting oidc.issuer", c.Server)
	case failure.Error == "":
		return fmt.Errorf("%s: %s", c.Server, res.Status)
	case res.StatusCode == http.StatusForbidden:
		return fmt.Errorf("%w: %s", errLoginRefused, failure.Error)
	}
	return fmt.Errorf("%s: %s", c.Server, failure.Error)
}

// SaveLogin stores the login for --server, and ends the session that it replaces.
func (c *Context) SaveLogin(l Login) error {
	file := c.loginFile()
	unlock, err := file.lock()
	if err != nil {
		return err
	}
	defer unlock()

	// The old refresh token is only forgotten, because some providers would revoke the new one with it.
	old, err := file.read()
	if err == nil {
		_ = c.LoginStep("logout", url.Values{"token": {old.Token}}, new(struct{})) // otherwise it expires
	}
	return file.write(l)
}

// Logout ends the login for --server, and reports whether there was one. It removes the file even if the server fails.
func (c *Context) Logout() (found bool, err error) {
	file := c.loginFile()
	if !file.exists() {
		return false, nil
	}
	if err := c.checkEncrypted(); err != nil {
		return true, err
	}
	unlock, err := file.lock()
	if err != nil {
		return true, err
	}
	defer unlock()

	l, endErr := file.read()
	if endErr == nil {
		endErr = c.LoginStep("logout", l.form(), new(struct{}))
	}

	if err := file.remove(); err != nil {
		return true, err
	}
	if endErr != nil {
		return true, fmt.Errorf("the login is removed from this machine, but a copy of it may still work: %w", endErr)
	}
	return true, nil
}

func (l Login) form() url.Values {
	return url.Values{"token": {l.Token}, "refresh_token": {l.RefreshToken}}
}

func (l Login) needsRefresh() bool { return l.RefreshToken != "" && time.Now().After(l.RefreshAt) }

// loginToken returns the token of the login for --server, or "" if there is none. The server decides whether it has ended.
func (c *Context) loginToken() (string, error) {
	file := c.loginFile()
	if !file.exists() {
		return "", nil
	}
	if err := file.checkPrivate(); err != nil {
		return "", err
	}

	l, err := file.read()
	if err != nil || !l.needsRefresh() {
		return l.Token, err
	}
	return c.refreshLogin(file)
}

func (c *Context) refreshLogin(file loginFile) (token string, err error) {
	unlock, err := file.lock()
	if err != nil {
		return "", err
	}
	defer unlock()

	// Another command may have refreshed it meanwhile.
	l, err := file.read()
	if err != nil || !l.needsRefresh() {
		return l.Token, err
	}

	var next Login
	err = c.LoginStep("refresh", l.form(), &next)
	switch {
	case err == nil:
		l = next
	case errors.Is(err, errLoginRefused):
		l.RefreshToken = ""
	case time.Now().After(l.Expires):
		return "", fmt.Errorf("refresh the login: %w", err)
	}

	// After an outage, this also puts off the next attempt.
	return l.Token, file.write(l)
}
