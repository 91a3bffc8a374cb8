package blackbox

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var pendingRequest = regexp.MustCompile(`request ([0-9a-f]{16}) is pending`)

// asks runs a command that must wait for approval, and returns the ID of its request.
func (s *served) asks(t *testing.T, token string, args ...string) string {
	t.Helper()
	_, out, errs := s.as(t, token, args...)
	found := pendingRequest.FindStringSubmatch(out + errs)
	if found == nil {
		t.Fatalf("%v asked for no approval:\n%s%s", args, out, errs)
	}
	return found[1]
}

func TestTokenWithoutPersonCannotApprove(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	create := func(id, role string, more ...string) string {
		return strings.TrimSpace(must(t, append([]string{"token", "new", "--id", id, "--tenant", "shop", "--role", role, "--file", file}, more...)...))
	}
	laptop, phone := create("ana-laptop", "operator"), create("ana-phone", "operator,approver")
	ben := create("ben-laptop", "approver", "--person", "ben")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + file})

	s.may(t, laptop, "campaign", "create", "C", "--currency", "USD")
	s.may(t, laptop, "approval", "policy", "set", "fund")
	id := s.asks(t, laptop, "campaign", "fund", "C", "--amount", "100", "--key", "k")

	s.mayNot(t, phone, "PERMISSION_DENIED: token ana-phone names no person", "approval", "approve", id, "--seen", "1")
	contains(t, s.may(t, ben, "approval", "approve", id, "--seen", "1"), "approved and done")
	s.mayNot(t, laptop, "require more approvers than exist", "approval", "policy", "set", "close", "--people", "2")
}

func TestAskAgainAfterRejection(t *testing.T) {
	t.Parallel()
	file, cards := filepath.Join(t.TempDir(), "tokens.yaml"), filepath.Join(t.TempDir(), "balances.csv")
	ana, cy := newToken(t, file, "ana", "shop", "operator"), newToken(t, file, "cy", "shop", "operator")
	ben := newToken(t, file, "ben", "shop", "approver", "--person", "ben")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + file})
	job := strings.TrimSpace(s.may(t, ana, "key", "create", "nightly", "--role", "operator"))

	if err := os.WriteFile(cards, []byte("wallet,balance,currency\nacme,500.00,USD\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.may(t, ana, "approval", "policy", "set", "fund")

	// The import chooses the key of its row.
	importAs := func(token string) string {
		_, out, errs := s.as(t, token, "wallet", "import", cards)
		return out + errs
	}
	importAs(ana)
	id := regexp.MustCompile(`[0-9a-f]{16}`).FindString(s.may(t, ben, "approval", "list"))
	reject := func(token, version string) {
		s.may(t, token, "approval", "reject", id, "--seen", version, "--reason", "why")
	}
	expect := func(state string) {
		t.Helper()
		contains(t, s.may(t, ben, "approval", "get", id, "--json"), `"state":"APPROVAL_STATE_`+state+`"`)
	}

	// Neither a retry nor a repeated vote asks again.
	reject(ben, "1")
	reject(ben, "1")
	contains(t, importAs(ana), "was rejected by ben", "have ana withdraw the request (coffer approval reject "+id+" --seen 1")
	contains(t, importAs(job), "was rejected by ben")
	expect("REJECTED")

	// Its proposer withdraws the request first.
	reject(ana, "1")
	importAs(ana)
	expect("OPEN")

	// Another person's import is no retry.
	reject(ben, "2")
	importAs(cy)
	expect("OPEN")

	s.may(t, ben, "approval", "approve", id, "--seen", "3")
	contains(t, s.may(t, ana, "wallet", "get", "acme"), "500.00")
}
