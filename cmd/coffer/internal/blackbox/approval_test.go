package blackbox

import (
	"path/filepath"
	"strings"
	"testing"
)

// A proposer requests a refund and an approver approves it, both through the CLI.
func TestApprovals(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	assistant := newToken(t, file, "assistant", "shop", "proposer")
	ana := newToken(t, file, "ana-laptop", "shop", "operator", "--person", "ana")
	phone := newToken(t, file, "ana-phone", "shop", "approver", "--person", "ana")
	ben := newToken(t, file, "ben", "shop", "approver")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + file})
	s.may(t, ana, "campaign", "create", "SPRING", "--currency", "BRL")
	s.may(t, ana, "campaign", "fund", "SPRING", "--amount", "1000.00", "--key", "k")
	contains(t, s.may(t, ana, "approval", "policy", "get"), "no rules: only requests from proposers require approval")
	contains(t, s.may(t, ana, "approval", "policy", "set", "refund", "--above", "100.00", "--currency", "BRL"), "refund above 100.00 BRL: 1 approval (approver or operator), within 72h0m0s")
	s.mayNot(t, ana, "APPROVAL_REQUIRED: request policy is pending", "approval", "policy", "remove", "refund")
	contains(t, s.may(t, ben, "approval", "get", "policy"), "none: only requests from proposers will require approval")
	contains(t, s.may(t, ben, "approval", "reject", "policy", "--seen", "1", "--reason", "we agreed on it"), "REJECTED", "rejected by ben (we agreed on it)")

	s.may(t, ana, "order", "reserve", "o-1", "coupon", "--budget", "SPRING", "--amount", "250.00")
	s.may(t, ana, "order", "commit", "o-1", "coupon")
	refund := []string{"order", "refund", "o-1", "coupon", "--refund", "r-1", "--amount", "12.50"}
	_, _, errs := s.as(t, assistant, refund...)
	_, id, _ := strings.Cut(errs, "coffer approval get ")
	id, _, _ = strings.Cut(id, ")")
	contains(t, errs, "APPROVAL_REQUIRED: request "+id+" is pending until", "and requires the approval of another person; have another person approve it")
	contains(t, s.may(t, ben, "approval", "list"), id, "refund coupon of order o-1", "12.50 BRL", "assistant", "0 of 1", "OPEN")
	contains(t, s.may(t, ben, "approval", "get", id), "r-1", "asked by assistant: 12.50 BRL", "coffer approval approve "+id+" --seen 1")
	s.mayNot(t, assistant, "PERMISSION_DENIED", "approval", "approve", id, "--seen", "1")
	contains(t, s.may(t, ben, "approval", "approve", id, "--seen", "1", "--reason", "it is back"), "approved and done", "approved by ben: 12.50 BRL (it is back)")
	contains(t, s.may(t, phone, "approval", "approve", id, "--seen", "1"), "already done; approved by ben")
	contains(t, s.may(t, assistant, refund...), "already done")

	refund[7] = "200.00"
	refund[5] = "r-2"
	_, _, errs = s.as(t, ana, refund...)
	_, id, _ = strings.Cut(errs, "coffer approval get ")
	id, _, _ = strings.Cut(id, ")")
	s.mayNot(t, phone, "PERMISSION_DENIED: person ana submitted or changed this request and cannot approve it (allowed: a person other than ana)", "approval", "approve", id, "--seen", "1")
	contains(t, s.may(t, ben, "approval", "get", id), "cumulative amount", "212.50 BRL")
	contains(t, s.may(t, ben, "approval", "list", "--state", "done", "--json"), `"state":"APPROVAL_STATE_DONE"`)
}

// S34: a refund requires approval whether it is entered by hand or imported from a statement. "coffer import" only
// reserves and commits.
func TestTypedAndReportedRefundsNeedApproval(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	ana := newToken(t, tokens, "ana", "shop", "operator")
	newToken(t, tokens, "ben", "shop", "approver")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})
	run := func(args string, more ...string) string {
		return s.may(t, ana, append(strings.Fields(args), more...)...)
	}
	run("campaign create SPRING --currency BRL")
	run("campaign fund SPRING --amount 1000.00 --key k")
	run("approval policy set refund --above 100.00 --currency BRL")
	run("order reserve o-1 coupon --budget SPRING --amount 250.00")
	run("order commit o-1 coupon")
	s.mayNot(t, ana, "APPROVAL_REQUIRED", "order", "refund", "o-1", "coupon", "--refund", "r-1", "--amount", "100.01")

	run("order hold o-2 --revision 1 --total 700.00 --benefit coupon,budget=SPRING,amount=200.00")
	run("order commit o-2 --revision 1 --payment p-1 --payment-amount 500.00")
	run("fact submit bank e-1 payment-reversed o-2 --reference r-2 --payment p-1 --wallets return")
	contains(t, run("fact list --state pending --json"), "waits: request ")
	contains(t, run("approval list"), "100.01 BRL", "200.00 BRL")
	contains(t, run("campaign get SPRING --json"), `"available_minor":"55000"`, `"committed_minor":"45000"`)
}
