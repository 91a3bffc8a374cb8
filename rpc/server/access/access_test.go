package access

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"
	"time"
)

// newToken returns a token and its entry.
func newToken(t *testing.T, id, tenant string, roles Roles) (string, Entry) {
	t.Helper()
	tok, sum, err := New(id)
	if err != nil {
		t.Fatal(err)
	}
	return tok, Entry{ID: id, Tenant: tenant, Roles: roles, Sum: sum}
}

func file(entries ...Entry) []byte {
	out := "tokens:\n"
	for i := range entries {
		out += entries[i].YAML(2)
	}
	return []byte(out)
}

func TestTokens(t *testing.T) {
	tok, e := newToken(t, "check-out1", "shop", Service|Monitor)
	other, o := newToken(t, "other", EveryTenant, Operator)
	if len(tok) != len("coffer_check-out1_")+43 || !strings.HasPrefix(tok, "coffer_check-out1_") || IDOf(tok) != "check-out1" {
		t.Errorf("token %s", tok)
	}
	e.Person, e.NotAfter, e.Comment = "ana@shop.example", time.Date(2030, 1, 31, 0, 0, 0, 0, time.UTC), "till: \"7\" #1"
	raw := file(e, o)
	s, err := Parse(raw)
	if err != nil {
		t.Fatalf("%v\n%s", err, raw)
	}
	if got := s.Entries(); len(got) != 2 || got[0] != e || got[1] != o {
		t.Errorf("entries %+v, want %+v", got, []Entry{e, o})
	}
	if strings.Contains(string(raw), tok[len(tok)-secretLen:]) {
		t.Error("the file has the secret")
	}
	if got := s.Find(tok); got == nil || *got != e || got.Holder() != "ana@shop.example" {
		t.Errorf("found %+v", got)
	}
	if got := s.Find(other); got == nil || *got != o || got.Holder() != "other" || !got.Everywhere() || got.Expired(time.Now()) {
		t.Errorf("found %+v", got)
	}
	secret := tok[len(tok)-secretLen:]
	for _, bad := range []string{
		"", "coffer_", "coffer__" + secret, secret, tok[:len(tok)-1], tok + "A", tok + "\n", " " + tok, strings.ToUpper(tok),
		"coffer_other_" + secret, "coffer_nobody_" + secret, "coffer_check-out1_" + strings.Repeat("A", secretLen),
		"coffer_Check-out1_" + secret, "coffer_check-out1" + secret, "coffer_check-out1_" + hex.EncodeToString(e.Sum[:]),
	} {
		if got := s.Find(bad); got != nil {
			t.Errorf("%q is taken for %+v", bad, got)
		}
	}
	if IDOf("coffer_"+secret) != "" || IDOf("Bearer "+tok) != "" {
		t.Error("an id is read from what is no token")
	}
	if e.Expired(e.NotAfter.Add(-1)) || !e.Expired(e.NotAfter) {
		t.Error("a token ends at another time")
	}
	if again, _, _ := New("other"); again == other {
		t.Error("two tokens are the same")
	}
	for _, id := range []string{"", "A", "a_b", "a b", strings.Repeat("x", 65), "é"} {
		if _, _, err := New(id); err == nil {
			t.Errorf("id %q is taken", id)
		}
	}
}

// An empty list admits nobody.
func TestNobody(t *testing.T) {
	s, err := Parse([]byte("tokens: []\n"))
	if err != nil || len(s.Entries()) != 0 {
		t.Fatalf("%+v, %v", s, err)
	}
	token, _ := newToken(t, "a", "shop", Service)
	if s.Find(token) != nil {
		t.Error("somebody is found")
	}
}

func TestFindAllocatesNothing(t *testing.T) {
	tok, e := newToken(t, "a", "shop", Service)
	s, err := Parse(file(e))
	if err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(100, func() { s.Find(tok) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// All errors in a file are reported together, each with its line, key and allowed values, and none echoes a possible
// secret.
func TestFaults(t *testing.T) {
	sum := strings.Repeat("0a", 32)
	secret, _ := newToken(t, "leaked", "shop", Service)
	good := "  - {id: a, tenant: shop, roles: [service], sha256: \"" + sum + "\"}\n"
	for text, want := range map[string][]string{
		"":                               {"line 1: the file has no tokens; coffer token new --file adds one"},
		"# nothing\n":                    {"the file has no tokens"},
		"tokens:\n":                      {"line 1: tokens is not a list"},
		"just text\n":                    {`line 1: the file is not a mapping`},
		"tokens:\n" + good + "more: 1":   {`line 3: unknown key "more"; remove it or correct its spelling`},
		"tokens:\n" + good + "---\na: 1": {"contains multiple YAML documents"},
		"tokens: [\n":                    {"line "},
		"tokens:\n  - a\n":               {"line 2: the token is not a mapping"},
		"tokens:\n" + good + good:        {`line 3: id "a" is already used on line 2`},
		"tokens:\n  - id: a\n":           {"line 2: the token has no tenant", "line 2: the token has no roles", "line 2: the token has no sha256"},
		"tokens:\n  - {id: A b, tenant: \"\", roles: [boss, service, service], sha256: 12, not_after: soon, comment: [x], person: a/b, role: x, id: y}\n": {
			`id is "A b" (allowed: 1 to 64 lowercase letters, digits and hyphens)`, `tenant is "" (allowed: 1 to 128 bytes`,
			`role is "boss" (allowed: service, operator, auditor, monitor, approver, proposer, region, checkout, marketing, support, finance, limiter, resender, gateway)`, "role service appears twice", "sha256 has 2 characters (allowed: 64 hexadecimal digits", `person is "a/b" (allowed: 1 to 128 bytes`,
			`not_after is "soon" (allowed: a time such as 2030-01-31T00:00:00Z)`, "comment is not a string", `unknown key "role"`, `key "id" appears twice`,
		},
		"tokens:\n  - {id: a, tenant: shop, roles: service, sha256: " + secret + "}\n": {"roles is not a list of roles", "sha256 has 57 characters"},
		"tokens:\n  - {id: " + secret + ", tenant: shop, roles: [" + secret + "], sha256: \"" + sum + "\", not_after: " + secret + ", " + secret + ": 1}\n": {
			"id is a string of 57 bytes", "role is a string of 57 bytes", "not_after is a string of 57 bytes", "unknown key a string of 57 bytes",
		},
		"tokens:\n" + strings.Replace(good, "sha256", "not_after: 0001-01-01T00:00:00Z, sha256", 1):  {`not_after is "0001-01-01T00:00:00Z"`},
		"tokens:\n" + strings.Replace(good, "shop", strings.Repeat("t", 129), 1):                     {"tenant is a string of 129 bytes"},
		"tokens:\n" + strings.Replace(good, "id: a", "id: a, comment: "+strings.Repeat("c", 257), 1): {"comment has 257 bytes (allowed: up to 256)"},
		strings.Repeat("#", MaxFileBytes+1):                                                          {"the file is larger than 4194304 bytes"},
	} {
		s, err := Parse([]byte(text))
		if err == nil || s != nil {
			t.Errorf("%.200q: %v, %v", text, s, err)
			continue
		}
		for _, w := range want {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%.200q: error lacks %q:\n%v", text, w, err)
			}
		}
		if strings.Contains(err.Error(), secret[len(secret)-20:]) {
			t.Errorf("the fault has the secret: %v", err)
		}
	}
}

// An unrelated file is rejected with a short error.
func TestManyFaults(t *testing.T) {
	_, err := Parse([]byte("tokens:\n" + strings.Repeat("- {}\n", 100)))
	if err == nil {
		t.Fatal("it is taken")
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) != maxErrors+1 || lines[0] != "line 2: the token has no id" || lines[maxErrors] != "and 370 more errors" {
		t.Errorf("%d lines:\n%v", len(lines), err)
	}
}

// A token is appended, and existing content is preserved.
func TestAppend(t *testing.T) {
	_, a := newToken(t, "a", "123", Auditor)
	_, b := newToken(t, "b", EveryTenant, Operator|Monitor)
	b.NotAfter = time.Now().Add(time.Hour).UTC().Truncate(time.Second)
	raw, err := Append(nil, a)
	if err != nil {
		t.Fatal(err)
	}
	for name, before := range map[string]string{
		"made here":         string(raw),
		"no indentation":    "# ours\ntokens: # all\n" + a.YAML(0),
		"deep":              "tokens:\n" + a.YAML(6) + "# end",
		"no newline at end": strings.TrimSuffix("tokens:\n"+a.YAML(2), "\n"),
	} {
		out, err := Append([]byte(before), b)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		s, err := Parse(out)
		if err != nil || !slices.Equal(s.Entries(), []Entry{a, b}) || !strings.HasPrefix(string(out), before) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
	for before, want := range map[string]string{
		string(raw) + b.YAML(2): "id \"b\" is already used on line",
		"tokens: [{id: a, tenant: x, roles: [auditor], sha256: \"" + strings.Repeat("0a", 32) + "\"}]\n": "uses YAML flow style",
		"tokens:\n  - nonsense\n": "is not a mapping",
	} {
		if out, err := Append([]byte(before), b); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s\n%s", before, err, want, out)
		}
	}
}

// BenchmarkFind measures the token lookup of one call.
func BenchmarkFind(b *testing.B) {
	tok, sum, err := New("checkout")
	if err != nil {
		b.Fatal(err)
	}
	s, err := Parse(file(Entry{ID: "checkout", Tenant: "shop", Roles: Service, Sum: sum}))
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if s.Find(tok) == nil {
			b.Fatal("not found")
		}
	}
}
