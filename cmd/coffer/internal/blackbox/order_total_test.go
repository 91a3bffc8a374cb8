package blackbox

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckoutRolePreviewsOnlyWhatItMaySend(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	operator, web := newToken(t, tokens, "ana", "shop", "operator"), newToken(t, tokens, "web", "shop", "checkout")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})
	s.may(t, operator, strings.Fields("campaign create B --currency BRL")...)
	s.may(t, operator, strings.Fields("campaign fund B --amount 1234.56 --key k")...)

	out := s.may(t, web, strings.Fields("order hold o --revision 1 --total 100 --benefit a,budget=B,amount=10,currency=BRL --dry-run --json")...)
	contains(t, out, `"due_minor":"9000"`)
	if strings.Contains(out, "123456") {
		t.Errorf("the preview shows the campaign's funds: %s", out)
	}

	s.mayNot(t, web, "PERMISSION_DENIED", strings.Fields("order reserve o a --budget B --amount 1 --currency BRL --dry-run")...)
}

// The payment has gone back whether or not anybody approves, so the order must not ask for a refund meanwhile.
func TestReversalWaitsForApproval(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	operator, approver := newToken(t, tokens, "ana", "shop", "operator"), newToken(t, tokens, "ben", "shop", "approver")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})
	run := func(args string) string { return s.may(t, operator, strings.Fields(args)...) }

	run("campaign create B --currency BRL")
	run("campaign fund B --amount 1000 --key k")
	run("approval policy set refund --above 100 --currency BRL")
	contains(t, run("order hold o --revision 1 --total 230 --benefit a,budget=B,amount=200"), "total 230.00 BRL, due 30.00 BRL")
	contains(t, run("order commit o --revision 1 --paid --payment p --payment-amount 32"), "verdict: OVERPAID by 2.00 BRL, revision 1")

	code, _, errs := s.as(t, operator, strings.Fields("order reverse-payment o --reversal yen --payment p --amount 32 --currency JPY --wallets keep")...)
	if code == exitOK {
		t.Error("a reversal in another currency is accepted")
	}
	contains(t, errs, "allowed: BRL")

	out := run("order reverse-payment o --reversal back --payment p --amount 32 --wallets return")
	contains(t, out, "WAITING", "verdict: REVIEW")

	_, id, _ := strings.Cut(out, "request ")
	id, _, _ = strings.Cut(id, " ")
	s.may(t, approver, "approval", "approve", id, "--seen", "1")
	contains(t, run("order get o"), "verdict: UNPAID")
	contains(t, run("campaign get B --json"), `"reversed_minor":"20000"`)
}
