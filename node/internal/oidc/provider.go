// Package oidc verifies people and services through an OpenID Connect provider.
//
//   - A node starts and serves other credentials without the provider. It keeps the last signing keys that it fetched.
//   - Keys are fetched periodically, so that a withdrawn key ends, and when a token names an unknown one.
//   - A login's state, nonce and PKCE verifier derive from one secret in the browser, so any node can complete it.
//   - "coffer login" keeps that secret itself, and the console passes the code on to its loopback port. The provider
//     therefore needs no second client, under which a person might have another subject.
package oidc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/rs/zerolog"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// callTimeout bounds a request to the provider, and maxBodyBytes its response.
	callTimeout  = 10 * time.Second
	maxBodyBytes = 1 << 20
	// refreshInterval is the usual time between fetches. minFetchInterval is the least, whatever tokens callers send.
	refreshInterval  = 5 * time.Minute
	minFetchInterval = time.Second
)

// Provider implements access.Provider.
type Provider struct {
	cfg    Config
	secret string
	groups []access.Group
	client *http.Client

	current   atomic.Pointer[metadata] // nil until a fetch succeeds
	fetching  singleflight.Group
	lastFetch time.Time // guarded by fetching
}

// metadata is what the provider publishes.
type metadata struct {
	KeySet     string   `json:"jwks_uri"`
	Userinfo   string   `json:"userinfo_endpoint"`
	Revocation string   `json:"revocation_endpoint"`
	Scopes     []string `json:"scopes_supported"`
	EntraCloud string   `json:"cloud_instance_name"` // only Entra ID has it

	endpoint oauth2.Endpoint
	keys     jose.JSONWebKeySet
}

// New reads the client secret and returns a provider, without contacting it. A nil transport uses the network.
func New(cfg Config, transport http.RoundTripper) (*Provider, error) {
	groups, err := parseGroups(cfg.Groups)
	if err != nil {
		return nil, fmt.Errorf("oidc.%w", err)
	}
	p := &Provider{cfg: cfg, groups: groups, client: &http.Client{Transport: transport, Timeout: callTimeout}}
	if cfg.ClientSecretFile != "" {
		raw, err := os.ReadFile(cfg.ClientSecretFile)
		if err != nil {
			return nil, fmt.Errorf("oidc.client_secret_file: %w", err)
		}
		p.secret = strings.TrimSpace(string(raw))
	}
	return p, nil
}

// Run keeps the signing keys current until ctx is done.
func (p *Provider) Run(ctx context.Context, log zerolog.Logger) {
	defer p.client.CloseIdleConnections()
	for running := true; running; running = pause.For(ctx, refreshInterval) {
		if _, err := p.refresh(ctx); err != nil && ctx.Err() == nil {
			log.Warn().Err(err).Msg("cannot fetch the keys of the identity provider")
		}
	}
}

// Groups implements access.Provider.
func (p *Provider) Groups() []access.Group { return p.groups }

// metadata returns the last metadata, and fetches it if there is none.
func (p *Provider) metadata(ctx context.Context) (*metadata, error) {
	if m := p.current.Load(); m != nil {
		return m, nil
	}
	return p.refresh(ctx)
}

// refresh fetches the metadata. Concurrent callers share a fetch, which continues if they leave.
func (p *Provider) refresh(ctx context.Context) (*metadata, error) {
	done := p.fetching.DoChan("", func() (any, error) {
		time.Sleep(time.Until(p.lastFetch.Add(minFetchInterval)))
		p.lastFetch = time.Now()
		return nil, p.fetch(context.WithoutCancel(ctx))
	})
	var err error
	select {
	case result := <-done:
		err = result.Err
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", access.ErrProviderUnavailable, err)
	}
	return p.current.Load(), nil
}

func (p *Provider) fetch(ctx context.Context) error {
	discovered, err := gooidc.NewProvider(gooidc.ClientContext(ctx, p.client), p.cfg.Issuer)
	if err != nil {
		return err
	}
	m := &metadata{endpoint: discovered.Endpoint()}
	if err := discovered.Claims(m); err != nil {
		return err
	}
	if !isSecure(m.KeySet) || !isSecure(m.endpoint.AuthURL) || !isSecure(m.endpoint.TokenURL) {
		return errors.New("its endpoints must use https")
	}

	m.keys.Keys, err = p.fetchKeys(ctx, m.KeySet)
	if err != nil {
		return fmt.Errorf("get %s: %w", m.KeySet, err)
	}
	p.current.Store(m)
	return nil
}

// fetchKeys returns the public signing keys of a key set, and skips keys of other kinds.
func (p *Provider) fetchKeys(ctx context.Context, from string) (keys []jose.JSONWebKey, err error) {
	var set struct{ Keys []json.RawMessage }
	if err := p.getJSON(ctx, from, "", &set); err != nil {
		return nil, err
	}
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// getJSON decodes one of the provider's documents. The access token may be empty.
func (p *Provider) getJSON(ctx context.Context, from, accessToken string, into any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from, nil)
	if err != nil {
		return err
	}
	if accessToken != "" {
		req.Header.Set("Authorization", "Bearer "+accessToken)
	}

	body, err := p.send(req)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// send returns the body of a successful response.
func (p *Provider) send(req *http.Request) ([]byte, error) {
	res, err := p.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close() //nolint:errcheck // only read

	if res.StatusCode != http.StatusOK {
		return nil, errors.New(res.Status)
	}
	return io.ReadAll(io.LimitReader(res.Body, maxBodyBytes))
}
