package oidc

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// portSeparator precedes the command line's port in the state of its login. The result of derive never contains it.
const portSeparator = "."

// TerminalURL implements access.Provider.
func (p *Provider) TerminalURL(ctx context.Context, secret string, port uint16) (page, console string, err error) {
	m, err := p.metadata(ctx)
	if err != nil {
		return "", "", err
	}

	flow, options := p.flow(m), boundTo(secret)
	lacksScope := len(m.Scopes) > 0 && !slices.Contains(m.Scopes, gooidc.ScopeOfflineAccess)
	switch {
	case !p.cfg.refreshes():
	case lacksScope: // Google has a parameter instead
		options = append(options, oauth2.AccessTypeOffline, oauth2.ApprovalForce)
	case m.EntraCloud != "": // asking for consent fails where only administrators may give it
		flow.Scopes = append(flow.Scopes, gooidc.ScopeOfflineAccess)
	default: // the standard grants offline access only with consent
		flow.Scopes = append(flow.Scopes, gooidc.ScopeOfflineAccess)
		options = append(options, oauth2.ApprovalForce)
	}

	state := derive("state", secret) + portSeparator + strconv.Itoa(int(port))
	return flow.AuthCodeURL(state, options...), p.cfg.ConsoleURL, nil
}

// TerminalRedirect implements access.Provider. The code goes only to the browser's own machine, so a login page
// that somebody else has begun gives them nothing.
func (p *Provider) TerminalRedirect(callback url.Values) string {
	_, text, _ := strings.Cut(callback.Get("state"), portSeparator)
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return ""
	}

	query := url.Values{"state": callback["state"], "code": callback["code"], "error": callback["error"], "console": {p.cfg.ConsoleURL}}
	return fmt.Sprintf("http://127.0.0.1:%d/coffer-login?%s", port, query.Encode())
}

// Refresh implements access.Provider.
func (p *Provider) Refresh(ctx context.Context, refreshToken string) (none access.Identity, _ error) {
	if refreshToken == "" || !p.cfg.refreshes() {
		return none, errors.New("the login cannot be refreshed without offline_access in oidc.scopes")
	}

	m, err := p.metadata(ctx)
	if err != nil {
		return none, err
	}
	tokens, err := p.flow(m).TokenSource(gooidc.ClientContext(ctx, p.client), &oauth2.Token{RefreshToken: refreshToken}).Token()
	if err != nil {
		return none, grantError("refresh token", err)
	}

	c, err := p.idToken(ctx, tokens)
	if err != nil {
		return none, err
	}
	return p.loggedIn(ctx, m, c, tokens)
}

// Revoke implements access.Provider.
func (p *Provider) Revoke(ctx context.Context, refreshToken string) error {
	if refreshToken == "" {
		return nil
	}
	m, err := p.metadata(ctx)
	if err != nil || !isSecure(m.Revocation) {
		return err
	}

	// A client is registered for one of two ways to send its secret, and only the provider knows which.
	err = p.revoke(ctx, m, refreshToken, oauth2.AuthStyleInParams)
	if err != nil && p.secret != "" {
		err = p.revoke(ctx, m, refreshToken, oauth2.AuthStyleInHeader)
	}
	if err != nil {
		return fmt.Errorf("%w: revoke: %w", access.ErrProviderUnavailable, err)
	}
	return nil
}

func (p *Provider) revoke(ctx context.Context, m *metadata, refreshToken string, style oauth2.AuthStyle) error {
	form := url.Values{"token": {refreshToken}, "token_type_hint": {"refresh_token"}}
	if style == oauth2.AuthStyleInParams {
		form.Set("client_id", p.cfg.ClientID)
		if p.secret != "" {
			form.Set("client_secret", p.secret)
		}
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.Revocation, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if style == oauth2.AuthStyleInHeader {
		req.SetBasicAuth(url.QueryEscape(p.cfg.ClientID), url.QueryEscape(p.secret))
	}

	_, err = p.send(req)
	return err
}
