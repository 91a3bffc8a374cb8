package blackbox

import (
	"regexp"
	"strings"
	"testing"
)

// The command cannot read a channel's path, and still makes a secret exactly when the endpoint changes.
func TestChannelSecretFollowsTheHiddenPath(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, step := range []struct {
		path      string
		newSecret bool
	}{{"/first", true}, {"/first", false}, {"/***", false}, {"/first", false}, {"/second", true}} {
		out := s.cli(t, "payment", "channel", "set", "acme", "--url", "http://127.0.0.1:1"+step.path)
		if strings.Contains(out, "secret whsec_") != step.newSecret {
			t.Errorf("%s: want a new secret: %t\n%s", step.path, step.newSecret, out)
		}
	}
}

// TestPaymentsByCommand follows a payment with a lost response through the CLI.
func TestPaymentsByCommand(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "f1")
	s.cli(t, words("order hold o-1 --revision 1 --item socks=109.90/10 --benefit coupon,budget=SPRING,amount=10.00")...)
	contains(t, s.cli(t, "payment", "channel", "set", "acme", "--idempotent", "--url", "http://"+nowhere()+"/ask", "--ladder", "1h,2h", "--not-paid-after", "1s"), "secret whsec_", "1h, 2h", "idempotent")
	contains(t, s.cli(t, "payment", "channel", "list"), "http://"+nowhere()+"/***")
	start := []string{"payment", "start", "p-1", "--order", "o-1", "--revision", "1", "--amount", "99.90", "--currency", "BRL", "--channel", "acme"}
	contains(t, s.cli(t, start...), "PROCESSING", "99.90")
	contains(t, s.cli(t, start...), "already done")
	contains(t, s.cli(t, "payment", "report", "p-1", "--result", "unknown", "--code", "TIMEOUT"), "UNKNOWN")
	contains(t, s.cli(t, "payment", "report", "p-1", "--result", "nothing", "--message", "in maintenance"), "does not affect the outcome")
	contains(t, s.cli(t, "payment", "get", "p-1"), "status shown to the customer: ", "charges it once", "too few similar payments", "in maintenance", "TIMEOUT")
	contains(t, s.cli(t, "payment", "list", "--state", "unknown"), "p-1")
	contains(t, s.cli(t, "payment", "report", "p-1", "--result", "succeeded", "--reference", "ch-1"), "SUCCEEDED", "ch-1")
	contains(t, s.cli(t, "order", "get", "o-1", "coupon"), "COMMITTED")
	contains(t, s.cli(t, "payment", "report", "p-1", "--result", "failed"), "so a case is open")
	contains(t, s.cli(t, "case", "list"), "STATE_DIFFERS/p-1", "WARNING", "99.90")
	contains(t, s.cli(t, "payment", "settle", "p-1", "--result", "succeeded", "--reason", "the bank says so"), "SUCCEEDED")
	contains(t, s.cli(t, "case", "list"), "no cases")
	contains(t, s.cli(t, "case", "get", "STATE_DIFFERS/p-1"), "closed at", "the bank says so", "how the latest cases of this kind ended")
	contains(t, s.cli(t, words("order return o-1 --refund back --item socks=3")...), "owed to the customer: 29.97 BRL")
	contains(t, s.cli(t, "payment", "refund", "p-1", "--refund", "r-1", "--amount", "29.97"), "REFUNDING", "69.93")
	contains(t, s.cli(t, "payment", "report", "p-1", "--refund", "r-1", "--result", "succeeded"), "SUCCEEDED", "69.93")
	contains(t, s.cli(t, "order", "get", "o-1", "coupon"), "PARTLY_REVERSED", "3.00")
	fails(t, exitFailed, "(allowed: up to 69.93 BRL)", "payment", "refund", "p-1", "--refund", "r-2", "--amount", "70.00", "--server", s.url)
	contains(t, s.cli(t, "payment", "channel", "get", "acme"), "too few of its unknown payments")
	contains(t, s.cli(t, "payment", "channel", "delete", "acme"), "channel acme is deleted")
	checkAudit(t, s.cli(t, "audit"))
}

// A chargeback can arrive before its payment, whose currency --amount needs.
func TestEarlyChargeback(t *testing.T) {
	t.Parallel()
	const chargeback = "payment refund p-1 --chargeback --refund "
	serve(t, t.TempDir()).script(t, "shop", chargeback+"d-1 --amount 10.00 => PAYMENT_NOT_FOUND & pass --minor, or --amount with --currency\n"+
		chargeback+"d-1 --currency EUR => --currency has no effect here\n"+
		chargeback+"d-1 --amount 10.00 --currency EUR => \"deferred\":true\n"+
		chargeback+"d-2 --minor 500 => \"deferred\":true\n"+inputPaid+
		"payment get p-1 => \"rest_minor\":\"3500\"\n"+
		chargeback+"d-3 --amount 1 --currency JPY => --currency is \"JPY\" (allowed: EUR,")
}

func TestCaseWithARepairDoesNotSuggestResolving(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	run := func(args string) string { return s.cli(t, strings.Fields(args)...) }

	run("campaign create A --currency USD --late-commit reject")
	run("campaign fund A --amount 10 --key f")
	run("order hold o --revision 1 --total 50 --benefit a,budget=A,amount=10")
	run("order release o")
	run("order commit o --revision 1 --paid --payment p --payment-amount 40")

	id := regexp.MustCompile(`UNDERPAID/[^"]+`).FindString(run("case list --json"))
	contains(t, run("case get "+id), `or with "coffer case repair"`)
}

func TestCasesOfADuplicateWarnOfCostlySteps(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	run := func(args string) string { return s.cli(t, strings.Fields(args)...) }

	run("campaign create A --currency USD")
	run("campaign fund A --amount 10 --key f")
	run("order hold o --revision 1 --total 100 --benefit a,budget=A,amount=10")
	run("payment start p1 --order o --revision 1 --amount 90 --currency USD --channel bank")
	run("payment start p2 --order o --revision 1 --amount 90 --currency USD --channel bank --supersedes p1")
	run("payment report p1 --result succeeded")
	run("payment report p2 --result succeeded")
	contains(t, run("case get PART_PAID_TWICE/p2 --json"), "check that the order has not given one back already")

	var id string
	until(t, "the order's case", func() bool {
		id = regexp.MustCompile(`OVERPAID/[^"]+`).FindString(run("case list --json"))
		return id != ""
	})
	contains(t, run("case get "+id), "accepts the difference")
}
