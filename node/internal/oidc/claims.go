package oidc

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
)

// claims are the verified claims of a token or of the userinfo endpoint. Their methods know the providers' dialects.
type claims map[string]any

// value returns the claim with a name, or else the one at a path such as realm_access.roles. An address that is not
// verified counts as absent.
func (c claims) value(name string) any {
	if name == "email" && !c.emailIsVerified() {
		return nil
	}

	first, rest, _ := strings.Cut(name, ".")
	nested, isPath := c[first].(map[string]any)
	if !isPath || c[name] != nil {
		return c[name]
	}
	if nested[rest] != nil {
		return nested[rest]
	}
	return claims(nested).value(rest)
}

func (c claims) text(name string) string {
	s, _ := c.value(name).(string)
	return s
}

// list returns the strings of a claim that is a string or an array.
func (c claims) list(name string) (all []string) {
	items, isArray := c.value(name).([]any)
	if !isArray {
		items = []any{c.value(name)}
	}

	for _, item := range items {
		if s, ok := item.(string); ok {
			all = append(all, s)
		}
	}
	return all
}

func (c claims) emailIsVerified() bool {
	verdict, stated := c["email_verified"]
	if !stated {
		verdict = c["xms_edov"] // Entra ID: the owner of the address's domain is verified
	}

	text := fmt.Sprint(verdict) // some providers send a string
	return text == "true" || text == "1"
}

// completedBy returns the claims of an ID token, with those of the userinfo endpoint that it lacks.
func (c claims) completedBy(userinfo claims) claims {
	all := maps.Clone(userinfo)
	maps.Copy(all, c)

	// One source must not vouch for the other's address.
	email := cmp.Or(c.text("email"), userinfo.text("email"))
	all["email"], all["email_verified"] = email, email != ""
	return all
}

// account returns the ID that all of a person's tokens share.
func (c claims) account() string {
	switch {
	case c.text("tid") != "" && c.text("oid") != "":
		return c.text("oid") // Entra ID's sub differs by application
	case c.text("cid") != "" && c.text("uid") != "":
		return c.text("uid") // Okta's access tokens have the login as sub, and the ID token's sub as uid
	}
	return c.text("sub")
}

// client returns the ID of the client that obtained a token, or "".
func (c claims) client() string {
	return cmp.Or(c.text("azp"), c.text("client_id"), c.text("cid"), c.text("appid"))
}

// isService reports whether a client obtained the token for itself. A missing name is no proof of that, since people's
// access tokens often lack one too.
func (c claims) isService() bool {
	client, sub := c.client(), c.text("sub")
	if client == "" {
		return false
	}

	standard := sub == client // RFC 9068 and Okta
	auth0 := sub == client+"@clients"
	entra := c.text("idtyp") == "app" || c.text("tid") != "" && sub == c.text("oid")
	keycloak := strings.EqualFold(c.text("preferred_username"), "service-account-"+client)
	return standard || auth0 || entra || keycloak
}

// omits reports whether the provider left a claim out for its size, as Entra ID does with more than 200 groups.
func (c claims) omits(name string) bool {
	elsewhere, _ := c["_claim_names"].(map[string]any)
	flagged := name == "groups" && c["hasgroups"] != nil
	return c[name] == nil && (elsewhere[name] != nil || flagged)
}
