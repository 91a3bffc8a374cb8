package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestBudgetUpdate(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--late-commit", "reject", "--name", "Spring sale", "--alert-spent", "80")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100")
	contains(t, s.cli(t, "campaign", "update", "SPRING", "--late-commit", "reclaim", "--over-amount", "5", "--alert-dry", "2h", "--key", "u1"), "campaign SPRING updated", "100.00")
	s.cli(t, "campaign", "update", "SPRING", "--over-percent", "10", "--version", "1", "--ends", "2026-01-01T00:00:00Z", "--key", "u2")
	contains(t, s.cli(t, "campaign", "get", "SPRING"), "late commit RECLAIM", "over-commit 10 % or 5.00 BRL",
		"Spring sale, ends 2026-01-01T00:00:00.000Z, alert when 80 % is spent, alert when it will be exhausted within 2h, version 2")
	fails(t, exitFailed, "BUDGET_ENDED: budget SPRING has ended (allowed: before 2026-01-01T00:00:00.000Z)",
		"order", "reserve", "o", "b", "--budget", "SPRING", "--amount", "1", "--server", s.url)
	fails(t, exitFailed, "BUDGET_CHANGED: version 1 is not the current version of budget SPRING (allowed: 2)", "campaign", "update", "SPRING", "--version", "1", "--ends", "1970-01-01T00:00:00Z", "--server", s.url)
	fails(t, exitUsage, `--over-amount is "5,00" (allowed: 0 or more, as a decimal number, such as 12.34)`, "campaign", "update", "SPRING", "--over-amount", "5,00")
	fails(t, exitUsage, "--starts is \"soon\"", "campaign", "update", "SPRING", "--starts", "soon", "--server", s.url)
	s.cli(t, "campaign", "update", "SPRING", "--ends", "1970-01-01T00:00:00Z")
	out := s.cli(t, "campaign", "history", "SPRING")
	contains(t, out, "late_commit", "REJECT", "RECLAIM", "u1", "over_commit.amount", "5.00 BRL", "alert_dry_within", "2h", "end_time")
	if strings.Index(out, "u2") > strings.Index(out, "u1") {
		t.Errorf("the newest change is not the first:\n%s", out)
	}
}

// No dry run changes the ledger or its history.
func TestDryRunDoesNothing(t *testing.T) {
	long.Test(t)
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100")
	s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT")
	s.cli(t, "wallet", "grant", "acme", "--amount", "100")
	for _, o := range []string{"held", "paid", "refunded", "gone"} {
		s.cli(t, "order", "reserve", o, "b", "--budget", "SPRING", "--amount", "10")
	}
	s.cli(t, "order", "commit", "paid", "b")
	s.cli(t, "order", "commit", "refunded", "b")
	s.cli(t, "order", "refund", "refunded", "b", "--refund", "r", "--amount", "4")
	s.cli(t, "order", "release", "gone", "b")
	s.cli(t, "order", "hold", "whole", "--revision", "1", "--total", "10", "--currency", "BRL", "--empty")
	s.cli(t, "order", "commit", "whole", "--revision", "1", "--paid", "--payment", "p", "--payment-amount", "10")
	s.cli(t, "charge", "create", "charged", "--wallet", "acme", "--amount", "30")
	s.cli(t, "charge", "hold", "held", "--wallet", "acme", "--amount", "30")
	s.cli(t, "wallet", "grant", "acme", "--amount", "40", "--key", "welcome", "--expires-in", "720h")
	s.cli(t, "wallet", "plan", "set", "acme", "pro", "--amount", "10", "--every", "month")
	s.cli(t, "wallet", "create", "firm", "--currency", "CREDIT")
	s.cli(t, "wallet", "create", "intern", "--currency", "CREDIT")
	s.cli(t, "wallet", "grant", "firm", "--amount", "40", "--key", "disputed")
	s.cli(t, "wallet", "transfer", "firm", "intern", "--amount", "15")
	s.cli(t, "wallet", "void", "firm", "disputed")
	s.cli(t, "code", "create", "SPRING", "HELLO")
	state := func() string {
		return s.cli(t, "ledger", "entries", "SPRING", "--json") + s.cli(t, "ledger", "entries", "acme", "--json") + s.cli(t, "campaign", "get", "SPRING", "--json") +
			s.cli(t, "order", "get", "whole", "--json")
	}
	s.cli(t, "card", "sell", "--wallet", "gift", "--amount", "9", "--currency", "CREDIT", "--expires-in", "1h", "--key", "sale")
	until(t, "the note of the new code", func() bool { return strings.Contains(state(), "code.created") })
	before, tried := state(), map[string]bool{}
	for args, words := range map[string]string{
		"order reserve new b --budget SPRING --amount 20": "54.00", // available afterwards
		"order commit held b":                             "COMMITTED",
		"order extend held b --ttl 1h":                    "RESERVED",
		"order release held b":                            "RELEASED",
		"order reclaim gone b":                            "COMMITTED",
		"order refund paid b --refund r --all":            "REVERSED",
		"order reinstate refunded b --refund r":           "COMMITTED",
		"charge create new --wallet acme --amount 5":      "charged",
		"charge refund charged":                           "refunded",
		"charge reclaim charged":                          "delivered",
		"charge hold new --wallet acme --amount 5":        "held",
		"charge settle held --amount 7":                   "7",
		"charge extend held --ttl 1h":                     "after",
		"charge release held":                             "after",
		"campaign fund SPRING --amount 11":                "111.00",
		"campaign defund SPRING --amount 11":              "89.00",
		"campaign freeze SPRING":                          "FROZEN",
		"campaign close SPRING":                           "CLOSED",
		"campaign reshard SPRING 4":                       "after",
		"campaign update SPRING --late-commit case":       "late commit CASE",

		"order hold cart --revision 1 --total 50 --benefit b,budget=SPRING,amount=20": "20.00",
		"wallet grant acme --amount 7":                      "97",
		"wallet defund acme --amount 7 --forfeit":           "83",
		"wallet void acme welcome":                          "50",
		"wallet undo-void firm disputed":                    "intern", // the other wallet that changes
		"wallet extend acme welcome --forever":              "after",
		"wallet plan set acme extra --amount 5 --every day": "after",
		"wallet transfer gift acme --amount 2":              "after",
		"wallet merge gift acme":                            "CLOSED",
		"card extend gift --forever":                        "after",
		"wallet plan end acme pro":                          "after",
		"wallet update acme --overdraft 20":                 "after",

		"order return whole --refund back --all":                                "REFUNDED",
		"order payout whole --refund out --payment p --amount 1 --currency BRL": "UNDERPAID by 1.00 BRL",
		"order reverse-payment whole --reversal v --payment p --wallets keep":   "UNPAID",
	} {
		tried[strings.Join(strings.Fields(strings.Replace(args, "wallet plan", "plan", 1))[:2], " ")] = true
		contains(t, s.cli(t, append(strings.Fields(args), "--dry-run")...), "dry run: nothing was done", words)
	}
	fails(t, exitFailed, "BUDGET_ILLEGAL_STATE", "campaign", "unfreeze", "SPRING", "--dry-run", "--server", s.url)
	fails(t, exitFailed, "INSUFFICIENT_BUDGET", "order", "reserve", "big", "b", "--budget", "SPRING", "--amount", "1000", "--dry-run", "--json", "--server", s.url)
	tried["campaign unfreeze"] = true
	for _, elsewhere := range []string{"statement import", "approval approve", "case repair"} { // covered by TestStatementImport and the guide tests
		tried[elsewhere] = true
	}
	imported := func() string {
		return s.cli(t, "code", "export", "SPRING") + s.cli(t, "wallet", "list", "--json") + s.cli(t, "campaign", "list", "--json")
	}
	beforeImports := imported()
	for path, args := range map[string][]string{
		"campaign apply": {"campaign", "apply", editedFriday(t)},
		"code import":    {"code", "import", "SPRING", csvFile(t, "code\nLIST-1\n")},
		"code issue":     {"code", "issue", "SPRING", csvFile(t, "customer\nann\n")},
		"wallet import":  {"wallet", "import", csvFile(t, "wallet,balance,currency\nann,5.00,BRL\n")},
		"usage import":   {"usage", "import", csvFile(t, "order_id,code,customer,date\nold,HELLO,ann,2020-01-02\n")},
		"coffer import":  {"import", csvFile(t, "order_id,benefit_key,amount,currency\nnew,b,1.00,BRL\n"), "--budget", "SPRING"},
	} {
		tried[path] = true
		s.cli(t, append(args, "--dry-run")...)
	}
	if before, after := before+beforeImports, state()+imported(); after != before {
		t.Errorf("dry runs changed\n%s\ninto\n%s", before, after)
	}
	for _, n := range commandLine().Parser.Model.Leaves(true) {
		path := n.Name
		if n.Parent != nil {
			path = n.Parent.Name + " " + path
		}
		has := false
		for _, f := range n.Flags {
			has = has || f.Name == "dry-run"
		}
		if has != tried[path] {
			t.Errorf("%s has --dry-run: %v, and was tried: %v", path, has, tried[path])
		}
	}
}

func TestSentencesUseTheNameOfTheCommand(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	launch := words("campaign create TEN --currency BRL --funds 100 --code TEN --percent 10")
	contains(t, s.cli(t, launch...), "campaign TEN launched: 10% off, with the code TEN\n", "buckets")
	contains(t, s.cli(t, launch...), "the campaign may have changed")
	contains(t, s.cli(t, "campaign", "get", "TEN"), "go to this campaign")
	contains(t, s.cli(t, "campaign", "close", "TEN"), "campaign TEN closed", "stays in the campaign")

	contains(t, s.cli(t, "campaign", "create", "SALE", "--currency", "BRL", "--automatic", "--amount-off", "5"), "campaign SALE created: 5.00 BRL off, automatically\n")
	if help := s.cli(t, "campaign", "freeze", "--help"); strings.Contains(help, "budget") {
		t.Errorf("the help says budget:\n%s", help)
	}
}
