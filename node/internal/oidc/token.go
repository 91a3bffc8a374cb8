package oidc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// algorithms are the accepted signatures, all of them asymmetric.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Verify implements access.Provider.
func (p *Provider) Verify(ctx context.Context, jwt string) (access.Identity, error) {
	if p.cfg.Audience == "" {
		return access.Identity{}, errors.New("the server accepts no JWTs, because oidc.audience is not set")
	}
	c, expires, err := p.verify(ctx, jwt, p.cfg.Audience)
	if err != nil {
		return access.Identity{}, err
	}

	clients := splitList(p.cfg.Clients)
	if len(clients) > 0 && !slices.Contains(clients, c.client()) {
		return access.Identity{}, fmt.Errorf("the token was issued to the client %.64q, which is not in oidc.clients", c.client())
	}

	identify := p.person
	if c.text(p.cfg.PersonClaim) == "" && c.isService() {
		identify = p.service
	}
	id, err := identify(c)
	id.Expires = expires
	return id, err
}

// verify checks a token's signature, issuer, audience and times.
func (p *Provider) verify(ctx context.Context, jwt, audience string) (c claims, expires time.Time, err error) {
	signed, err := jose.ParseSignedCompact(jwt, algorithms)
	if err != nil {
		return nil, expires, errors.New("the token is malformed, or has no asymmetric signature")
	}
	header := signed.Signatures[0].Header
	m := p.current.Load()
	if m == nil || header.KeyID != "" && len(m.keys.Key(header.KeyID)) == 0 {
		if m, err = p.refresh(ctx); err != nil {
			return nil, expires, err
		}
	}
	keys := &gooidc.StaticKeySet{}
	for _, key := range m.keys.Keys {
		if header.KeyID == "" || key.KeyID == header.KeyID {
			keys.PublicKeys = append(keys.PublicKeys, key.Key)
		}
	}
	rules := &gooidc.Config{ClientID: audience, SupportedSigningAlgs: []string{header.Algorithm}}
	token, err := gooidc.NewVerifier(p.cfg.Issuer, keys, rules).Verify(ctx, jwt)
	if err != nil {
		return nil, expires, fmt.Errorf("%.256s", strings.TrimPrefix(err.Error(), "oidc: "))
	}

	err = token.Claims(&c)
	return c, token.Expiry, err
}
