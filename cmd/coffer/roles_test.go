package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// serveRoles starts a node with a token for each role. The function runs a command line that must succeed.
func serveRoles(t *testing.T, store string, roles ...string) (*served, func(role, line string) string) {
	t.Helper()
	file, tokens := filepath.Join(t.TempDir(), "tokens.yaml"), map[string]string{}
	for _, role := range roles {
		tokens[role] = strings.TrimSpace(must(t, "token", "new", "--id", role, "--tenant", "*", "--role", role, "--file", file))
	}
	s := serveEnv(t, store, []string{"COFFER_TOKENS=" + file})
	return s, func(role, line string) string {
		t.Helper()
		code, out, errs := cofferEnv(t, []string{"COFFER_TOKEN=" + tokens[role]}, strings.Fields(line+" --server "+s.url)...)
		if code != exitOK {
			t.Fatalf("%s: %s%s", line, out, errs)
		}
		return out
	}
}

func TestCheckoutRoleHoldsCodesWithoutTheirCurrency(t *testing.T) {
	t.Parallel()
	_, as := serveRoles(t, t.TempDir(), "operator", "checkout")
	as("operator", "budget create ONE --currency BRL")
	as("operator", "budget fund ONE --amount 100.00")
	as("operator", "code create ONE HELLO --per-customer 1")
	for range 2 {
		contains(t, as("checkout", "order hold o --revision 1 --attribute customer=c --benefit b,code=HELLO,amount=10"), "10.00")
	}
}

func TestSupportCreatesAPlainWallet(t *testing.T) {
	t.Parallel()
	_, as := serveRoles(t, t.TempDir(), "support")
	contains(t, as("support", "wallet create c-17 --currency BRL"), "c-17")
}

func TestLogMasksACodeInAnyField(t *testing.T) {
	t.Parallel()
	const code = "GIFT-3C5V-8W2Z-K7PA"
	s := serve(t, t.TempDir())
	coffer(t, "order", "refund", code, "--refund", "r", "--all", "--tenant", code, "--server", s.url)
	s.end(t)
	if log := s.log.String(); strings.Contains(log, code) || !strings.Contains(log, `"order":"…K7PA"`) {
		t.Error(log)
	}
}
