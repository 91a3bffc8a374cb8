package oidc

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// servicePrefix precedes the client ID in the name of a service whose token names no person.
const servicePrefix = "service:"

// escapeSlashes keeps a person apart from the actors of API keys, which have the form PERSON/KEY.
var escapeSlashes = strings.NewReplacer("%", "%25", "/", "%2F")

// errOverage is for a token without its groups claim. Entra ID omits that claim for a member of more than 200 groups, and
// Coffer does not query Microsoft Graph.
var errOverage = errors.New("the provider left the groups out of the token because there are too many (group overage); " +
	"have it send only the groups that are assigned to Coffer, or use app roles")

// person returns the person whom the claims name.
func (p *Provider) person(c claims) (access.Identity, error) {
	name := c.text(p.cfg.PersonClaim)
	if p.cfg.PersonClaim == "email" {
		if name == "" {
			return access.Identity{}, errors.New("the token has no verified email address (email with email_verified or xms_edov)")
		}
		name = strings.ToLower(name)
	}
	return p.withGroups(access.Identity{Person: escapeSlashes.Replace(name), Aliases: p.aliases(c)}, c)
}

// service returns the client that obtained a token for itself.
func (p *Provider) service(c claims) (access.Identity, error) {
	return p.withGroups(access.Identity{Person: servicePrefix + escapeSlashes.Replace(c.client()), Service: true}, c)
}

// aliases returns the names under which a person may hold other credentials. They grant nothing, and only keep the person
// from approving, so they may include names that the person can choose.
func (p *Provider) aliases(c claims) (all []string) {
	ids := []string{c.account(), c.text("sub")}
	names := slices.Clone(ids)
	for _, claim := range []string{p.cfg.PersonClaim, "email", "preferred_username", "upn"} {
		name := c.text(claim)

		// IDs keep their case, which may be all that tells two accounts apart.
		if !slices.Contains(ids, name) {
			names = append(names, strings.ToLower(norm.NFKC.String(name)))
		}
	}

	for _, name := range names {
		name = escapeSlashes.Replace(name)
		if ledger.CheckID("person", name) == nil && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

// withGroups checks the name of an identity, and adds the configured groups that the claims list.
func (p *Provider) withGroups(id access.Identity, c claims) (access.Identity, error) {
	if r := ledger.CheckID("person", id.Person); r != nil {
		return access.Identity{}, fmt.Errorf("the token's claim %q names no person (allowed: %s)", p.cfg.PersonClaim, r.Limit)
	}

	sources := splitList(p.cfg.GroupsClaim)
	for _, g := range p.groups {
		if slices.ContainsFunc(sources, func(claim string) bool { return listsGroup(c, claim, g.Name) }) {
			id.Groups = append(id.Groups, g.Name)
		}
	}

	if len(id.Groups) == 0 && slices.ContainsFunc(sources, c.omits) {
		return access.Identity{}, errOverage
	}
	return id, nil
}

func listsGroup(c claims, claim, group string) bool {
	if claim != "email" {
		return slices.Contains(c.list(claim), group)
	}

	// Equal lengths keep out letters such as the Kelvin sign, which fold to ASCII but belong to another mailbox.
	email := c.text(claim)
	return len(email) == len(group) && strings.EqualFold(email, group)
}
