package oidc

import (
	"fmt"
	"net/url"
	"testing"
)

func TestGroupNames(t *testing.T) {
	for text, want := range map[string]string{
		`a b = shop:support, c=*:operator`:                       `[{"a b" "shop" "support"} {"c" "*" "operator"}]`,
		`"CN=Care\, EU,DC=shop" = shop:support, "a,b"=t:finance`: `[{"CN=Care\\, EU,DC=shop" "shop" "support"} {"a,b" "t" "finance"}]`,
		`Care, EU=shop:support`:                                  `[]`,
		`"Care=shop:support`:                                     `[]`,
		`"Care"x=shop:support`:                                   `[]`,
		`care=shop:support,`:                                     `[]`,
	} {
		groups, _ := parseGroups(text)
		if got := fmt.Sprintf("%q", groups); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestAddressesAsGroups(t *testing.T) {
	cfg := config
	cfg.GroupsClaim, cfg.Groups = "email, hd", "kim@shop.example=shop:operator, shop.example=shop:auditor"
	f, p := start(t, cfg)
	for _, c := range []struct {
		claims object
		groups string
	}{
		{object{"email": "Kim@shop.example", "email_verified": true}, "[kim@shop.example]"},
		{object{"email": "kim@shop.example", "xms_edov": true}, "[kim@shop.example]"},
		{object{"email": "kim@shop.example", "xms_edov": false}, "[]"},
		{object{"email": "kim@shop.example", "xms_edov": true, "email_verified": false}, "[]"},
		{object{"email": "kim@shop.example"}, "[]"},
		{object{"email": "\u212aim@shop.example", "email_verified": true}, "[]"},
		{object{"hd": "shop.example"}, "[shop.example]"},
	} {
		want(t, "ana "+c.groups+" <nil>")(p.Verify(t.Context(), f.token(c.claims)))
	}
}

func TestAliases(t *testing.T) {
	f, p := start(t, config)
	for want, claims := range map[string]object{
		"[Ana]":                     {"sub": "Ana", "email": "ben@shop.example"},
		"[U1 ana@shop.example ana]": {"sub": "U1", "email": "Ana@shop.example", "email_verified": true, "preferred_username": "Ａna"},
		"[00uAna ana]":              {"cid": "app", "uid": "00uAna"},
		"[object ana]":              {"tid": "shop", "oid": "object"},
		"[ana]":                     {"oid": "an organization"},
	} {
		id, _ := p.Verify(t.Context(), f.token(claims))
		if got := fmt.Sprint(id.Aliases); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOnlyServicesNeedNoName(t *testing.T) {
	f, p := start(t, config)
	p.cfg.PersonClaim = "email"
	for _, service := range []object{
		{"sub": "till", "client_id": "till"},
		{"sub": "till@clients", "azp": "till"},
		{"sub": "7", "oid": "7", "tid": "shop", "azp": "till"},
		{"preferred_username": "service-account-till", "email_verified": false, "azp": "till"},
	} {
		want(t, "service:till [care] <nil>")(p.Verify(t.Context(), f.token(service)))
	}
	want(t, "no verified email")(p.Verify(t.Context(), f.token(object{"azp": "till"})))
}

func TestCodesGoOnlyToLoopback(t *testing.T) {
	_, p := start(t, config)
	for _, state := range []string{"", "s", "s.", "s.65536", "s.-1", "s.80@shop.example", "s.80/x"} {
		if to := p.TerminalRedirect(url.Values{"state": {state}}); to != "" {
			t.Errorf("state %q leads to %s", state, to)
		}
	}
}
