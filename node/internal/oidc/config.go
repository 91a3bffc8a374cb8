package oidc

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Config has the fields of node.OIDC, which describes them.
type Config struct {
	Issuer, ClientID, ClientSecretFile, ConsoleURL, Audience, Scopes, PersonClaim, GroupsClaim, Groups, Clients string
}

func (c Config) scopes() []string { return strings.Fields(strings.ReplaceAll(c.Scopes, ",", " ")) }

// refreshes reports whether a login at the command line may outlast its session.
func (c Config) refreshes() bool { return slices.Contains(c.scopes(), gooidc.ScopeOfflineAccess) }

// splitList returns the items of a comma-separated setting.
func splitList(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// Validate returns an error that lists every invalid field. It does no I/O.
func (c Config) Validate() error {
	var errs []error
	require := func(ok bool, field, value, allowed string) {
		if !ok {
			errs = append(errs, fmt.Errorf("%s is %q (allowed: %s)", field, value, allowed))
		}
	}
	if c.Issuer == "" {
		require(c.ClientID+c.Audience+c.Groups+c.Clients == "", "issuer", "", "the provider's URL, if other oidc settings are set")
		return errors.Join(errs...)
	}
	const urlRule = "an https URL, or http on loopback"
	require(isSecure(c.Issuer), "issuer", redact.URL(c.Issuer), urlRule)
	require(isSecure(c.ConsoleURL), "console_url", redact.URL(c.ConsoleURL), urlRule)
	require(c.ClientID != "", "client_id", "", "the ID that the provider has for Coffer")
	require(c.PersonClaim != "", "person_claim", "", "a claim, such as sub or email")
	require(c.GroupsClaim != "", "groups_claim", "", "a claim, such as groups")
	_, err := parseGroups(c.Groups)
	return errors.Join(append(errs, err)...)
}

// isSecure reports whether credentials may be sent to a URL.
func isSecure(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // a name yields the zero address
	return u.Scheme == "https" || u.Scheme == "http" && (ip.IsLoopback() || u.Hostname() == "localhost")
}

// parseGroups parses a list such as "support=shop:support+approver, sre=*:operator".
func parseGroups(text string) (groups []access.Group, err error) {
	for more := true; more; {
		name, rest := cutGroupName(text)
		rest, text, more = strings.Cut(rest, ",")
		grant, assigns := strings.CutPrefix(strings.TrimSpace(rest), "=")

		colon := strings.LastIndex(grant, ":")
		g := access.Group{Name: name, Tenant: strings.TrimSpace(grant[:max(colon, 0)])}
		if !assigns || g.Name == "" || ledger.CheckID("tenant", g.Tenant) != nil {
			const rule = "GROUP=TENANT:ROLE+ROLE,… with double quotes around a GROUP that has a comma or an equals sign"
			return nil, fmt.Errorf("groups has %q (allowed: %s)", name+rest, rule)
		}

		for roleName := range strings.SplitSeq(grant[colon+1:], "+") {
			role, err := access.ParseRole(strings.TrimSpace(roleName))
			if err != nil {
				return nil, fmt.Errorf("groups has %q, whose %w", g.Name, err)
			}
			g.Roles |= role
		}
		groups = append(groups, g)
	}
	return groups, nil
}

// cutGroupName splits text after the name with which it begins. Within double quotes, every character stands for itself,
// so that an LDAP name keeps its backslashes.
func cutGroupName(text string) (name, rest string) {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, `"`) {
		name, rest, _ = strings.Cut(text[1:], `"`)
		return name, rest
	}

	end := strings.IndexAny(text, "=,")
	if end < 0 {
		return text, ""
	}
	return strings.TrimSpace(text[:end]), text[end:]
}
