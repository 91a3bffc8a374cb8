package oidc

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// flow returns the settings of the authorization code flow. They leave out the scope offline_access, since only the
// command line has a use for a refresh token.
func (p *Provider) flow(m *metadata) *oauth2.Config {
	flow := &oauth2.Config{
		ClientID: p.cfg.ClientID, ClientSecret: p.secret, Endpoint: m.endpoint,
		RedirectURL: strings.TrimSuffix(p.cfg.ConsoleURL, "/") + "/callback",
		Scopes:      slices.DeleteFunc(p.cfg.scopes(), func(scope string) bool { return scope == gooidc.ScopeOfflineAccess }),
	}
	if !slices.Contains(flow.Scopes, gooidc.ScopeOpenID) {
		flow.Scopes = append(flow.Scopes, gooidc.ScopeOpenID)
	}
	if p.secret == "" {
		flow.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return flow
}

// derive returns a value for one purpose that reveals neither the secret nor the other values.
func derive(purpose, secret string) string {
	sum := sha256.Sum256([]byte(purpose + " " + secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// boundTo returns the parameters that tie a login's code and ID token to its secret.
func boundTo(secret string) []oauth2.AuthCodeOption {
	return []oauth2.AuthCodeOption{gooidc.Nonce(derive("nonce", secret)), oauth2.S256ChallengeOption(derive("verifier", secret))}
}

// LoginURL implements access.Provider.
func (p *Provider) LoginURL(ctx context.Context, secret string) (string, error) {
	m, err := p.metadata(ctx)
	if err != nil {
		return "", err
	}
	return p.flow(m).AuthCodeURL(derive("state", secret), boundTo(secret)...), nil
}

// Exchange implements access.Provider.
func (p *Provider) Exchange(ctx context.Context, secret string, callback url.Values) (none access.Identity, _ error) {
	state, _, _ := strings.Cut(callback.Get("state"), portSeparator)
	switch {
	case secret == "" || state != derive("state", secret):
		return none, errors.New("the login has ended, or began in another browser")
	case callback.Has("error"):
		return none, fmt.Errorf("the provider refused the login with %.64q", callback.Get("error"))
	}

	m, err := p.metadata(ctx)
	if err != nil {
		return none, err
	}
	verifier := oauth2.VerifierOption(derive("verifier", secret))
	tokens, err := p.flow(m).Exchange(gooidc.ClientContext(ctx, p.client), callback.Get("code"), verifier)
	if err != nil {
		return none, grantError("code", err)
	}

	c, err := p.idToken(ctx, tokens)
	if err != nil {
		return none, err
	}
	if c.text("nonce") != derive("nonce", secret) {
		return none, errors.New("the token belongs to another login")
	}
	return p.loggedIn(ctx, m, c, tokens)
}

// grantError tells a refusal by the token endpoint from its failure.
func grantError(grant string, err error) error {
	e, answered := errors.AsType[*oauth2.RetrieveError](err)
	if answered && e.Response.StatusCode < http.StatusInternalServerError && e.Response.StatusCode != http.StatusTooManyRequests {
		return fmt.Errorf("the provider refused the %s with %.64q", grant, e.ErrorCode)
	}
	return fmt.Errorf("%w: %w", access.ErrProviderUnavailable, err)
}

// idToken verifies the ID token in a response of the token endpoint.
func (p *Provider) idToken(ctx context.Context, tokens *oauth2.Token) (claims, error) {
	raw, _ := tokens.Extra("id_token").(string)
	c, _, err := p.verify(ctx, raw, p.cfg.ClientID)
	if err != nil {
		return nil, err
	}

	if c["azp"] != nil && c.text("azp") != p.cfg.ClientID {
		return nil, fmt.Errorf("the token was issued to another client, %.64q (azp)", c.text("azp"))
	}
	return c, nil
}

// loggedIn returns the person of an ID token. In the code flow, a provider may keep every claim but sub for its userinfo
// endpoint. A failure there matters only if the token is not enough.
func (p *Provider) loggedIn(ctx context.Context, m *metadata, c claims, tokens *oauth2.Token) (access.Identity, error) {
	all, userinfoErr := p.withUserinfo(ctx, m, c, tokens.AccessToken)
	id, err := p.person(all)

	incomplete := len(id.Groups) == 0 && !errors.Is(err, errOverage)
	if incomplete && userinfoErr != nil {
		return access.Identity{}, userinfoErr
	}
	if err != nil {
		return access.Identity{}, err
	}

	// Some providers send a refresh token unasked.
	if p.cfg.refreshes() {
		id.RefreshToken = tokens.RefreshToken
	}
	return id, nil
}

// withUserinfo adds the claims of the userinfo endpoint to c. With an error, it returns c unchanged.
func (p *Provider) withUserinfo(ctx context.Context, m *metadata, c claims, accessToken string) (claims, error) {
	if !isSecure(m.Userinfo) {
		return c, nil
	}

	var userinfo claims
	if err := p.getJSON(ctx, m.Userinfo, accessToken, &userinfo); err != nil {
		return c, fmt.Errorf("%w: userinfo: %w", access.ErrProviderUnavailable, err)
	}
	if userinfo == nil || userinfo.text("sub") != c.text("sub") {
		return c, errors.New("the provider's userinfo is about another subject than its token")
	}
	return c.completedBy(userinfo), nil
}
