package blackbox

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
		tokens[role] = strings.TrimSpace(must(t, "token", "new", "--id", role, "--person", role, "--tenant", "*", "--role", role, "--file", file))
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
	as("operator", "campaign create ONE --currency BRL")
	as("operator", "campaign fund ONE --amount 100.00")
	as("operator", "code create ONE HELLO --per-customer 1")
	for range 2 {
		contains(t, as("checkout", "order hold o --revision 1 --total 50 --attribute customer=c --benefit b,code=HELLO,type=coupon,amount=10"), "10.00")
	}
}

func TestSupportCreatesAPlainWallet(t *testing.T) {
	t.Parallel()
	_, as := serveRoles(t, t.TempDir(), "support")
	contains(t, as("support", "wallet create c-17 --currency BRL"), "c-17")
}

func TestStaffRolesOnTheCommandLine(t *testing.T) {
	t.Parallel()
	const card = "GIFT-3C5V-8W2Z-K7PA"
	_, as := serveRoles(t, t.TempDir(), "operator", "support", "marketing")
	as("operator", "wallet create stolen --currency BRL")
	as("operator", "code create stolen "+card)

	for _, line := range []string{"code pause " + card, "code revoke " + card + " --reason stolen", "campaign freeze stolen"} {
		if out := as("support", line); strings.Contains(out, card) {
			t.Errorf("%s prints the code: %s", line, out)
		}
	}

	as("marketing", "limit create once --by email --uses 1")
	as("marketing", "limit update once --uses 7 --for email=ana@example.com")
	contains(t, as("marketing", "limit get once"), "***")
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
