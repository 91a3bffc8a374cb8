package node

import (
	"context"
	"sync"

	"github.com/coffer-ledger/coffer/node/internal/oidc"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// OIDC configures login through an OpenID Connect provider.
type OIDC struct {
	// Issuer is the provider's URL. If it is empty, login is off.
	Issuer string `yaml:"issuer"`
	// ClientID and the content of ClientSecretFile identify Coffer to the provider. A public client has no secret.
	ClientID         string `yaml:"client_id"`
	ClientSecretFile string `yaml:"client_secret_file"`
	// ConsoleURL is the console's address in browsers. The provider redirects to its page "callback".
	ConsoleURL string `yaml:"console_url"`
	// Audience is what a JWT must be issued for. If it is empty, the API accepts no JWTs.
	Audience string `yaml:"audience"`
	// Scopes are requested at login, separated by spaces.
	Scopes string `yaml:"scopes"`
	// PersonClaim and GroupsClaim name the claims with the person and their groups. GroupsClaim may list several.
	PersonClaim string `yaml:"person_claim"`
	GroupsClaim string `yaml:"groups_claim"`
	// Groups gives roles to groups: GROUP=TENANT:ROLE+ROLE,…
	Groups string `yaml:"groups"`
	// Clients lists the clients whose JWTs the API accepts, separated by commas. If it is empty, the audience suffices.
	Clients string `yaml:"clients"`
}

func (c Config) validateOIDC(problems *configErrors) {
	problems.addSection("oidc", oidc.Config(c.OIDC).Validate())
	if c.OIDC.Issuer != "" && c.Tokens == "" {
		problems.add("tokens", "", `a tokens file if oidc.issuer is set; it may contain just "tokens: []"`)
	}
}

// newProvider sets up the identity provider, and returns nil if none is configured.
func (n *Node) newProvider(p *components) (_ access.Provider, err error) {
	if n.cfg.OIDC.Issuer == "" {
		return nil, nil
	}
	p.provider, err = oidc.New(oidc.Config(n.cfg.OIDC), nil)
	return p.provider, err
}

// watchCredentials keeps the tokens, the API keys and the provider's keys current until ctx is done.
func (n *Node) watchCredentials(ctx context.Context, p *components) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	if p.tokens != nil {
		wg.Go(func() { p.tokens.run(ctx) })
	}
	if p.provider != nil {
		wg.Go(func() { p.provider.Run(ctx, n.log) })
	}
	return p.api.Run(ctx)
}
