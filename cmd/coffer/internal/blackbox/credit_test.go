package blackbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWalletsAndJobs(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "w", "--currency", "BRL", "--overdraft", "1.00", "--debt-cap", "5.00", "--over-percent", "10")
	contains(t, s.cli(t, "wallet", "create", "w", "--currency", "BRL", "--overdraft", "1.00", "--debt-cap", "5.00", "--over-percent", "10"), "already done")
	fails(t, exitFailed, "values for policy.debt_cap_minor", "wallet", "create", "w", "--currency", "BRL", "--overdraft", "1.00", "--debt-cap", "6.00", "--over-percent", "10", "--server", s.url)
	contains(t, s.cli(t, "wallet", "grant", "w", "--amount", "10.00", "--key", "k"), "10.00")
	contains(t, s.cli(t, "wallet", "grant", "w", "--amount", "10.00", "--key", "k"), "already done")
	fails(t, exitFailed, "(allowed: 11.00 BRL)", "charge", "create", "big", "--wallet", "w", "--amount", "11.01", "--server", s.url)
	s.cli(t, "charge", "create", "j", "--wallet", "w", "--amount", "11.00")
	contains(t, s.cli(t, "wallet", "get", "w"), "-1.00", "overdraft 1.00 BRL, debt cap 5.00 BRL, late settle RECLAIM, maximum hold lifetime 7 days")
	fails(t, exitFailed, "CHARGE took 11.00 BRL at ", "charge", "release", "j", "--server", s.url)
	s.cli(t, "charge", "refund", "j")
	s.cli(t, "charge", "hold", "h", "--wallet", "w", "--amount", "10.00", "--ttl", "1h")
	fails(t, exitFailed, "a case would be opened", "charge", "reclaim", "j", "--dry-run", "--server", s.url)
	fails(t, exitFailed, "DEBT_CAP", "charge", "reclaim", "j", "--server", s.url)
	contains(t, s.cli(t, "charge", "release", "h"), "0.00")
	contains(t, s.cli(t, "charge", "release", "never"), "cancelled before it was charged: a later charge or hold for this attempt will be rejected")
	fails(t, exitFailed, "CANCELLED_BEFORE_RESERVE", "charge", "create", "never", "--wallet", "w", "--amount", "1.00", "--server", s.url)
	s.cli(t, "charge", "reclaim", "j")
	contains(t, s.cli(t, "charge", "get", "j"), "DELIVERED", "11.00")
	contains(t, s.cli(t, "charge", "explain", "h"), "RELEASED", "held 10.00 BRL of wallet w", "released 10.00 BRL")
	contains(t, s.cli(t, "wallet", "list"), "w", "-1.00")
	if out := s.cli(t, "campaign", "list"); strings.Contains(out, "-1.00") {
		t.Errorf("a wallet is among the budgets:\n%s", out)
	}
	contains(t, s.cli(t, "wallet", "statement", "w", "--cutoff", "2020-01-01T00:00:00Z"), "opening balance", "closing balance", "0.00")
	fails(t, exitUsage, "--cutoff", "wallet", "statement", "w", "--cutoff", "yesterday", "--server", s.url)
	fails(t, exitFailed, "BUDGET_KIND", "order", "reserve", "o", "b", "--budget", "w", "--minor", "1", "--server", s.url)
	fails(t, exitFailed, "benefit_key", "order", "reserve", "o", "$job", "--budget", "w", "--minor", "1", "--server", s.url)
	fails(t, exitFailed, "RESERVATION_NOT_FOUND: job_id", "charge", "refund", "nobody", "--server", s.url)
	for _, args := range []string{"wallet list", "wallet get w", "wallet statement w", "charge get j", "charge explain j", "charge refund j", "charge resolve x --op charge"} {
		decode[map[string]any](t, s.cli(t, append(strings.Fields(args), "--json")...))
	}
	checkAudit(t, s.cli(t, "audit"))
}

// "charge explain" shows why a charge was rejected, even though no job was recorded.
func TestRefusedJob(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	fails(t, exitFailed, "BUDGET_NOT_FOUND", "charge", "create", "j", "--wallet", "w", "--minor", "1", "--currency", "BRL", "--server", s.url)
	s.end(t) // shutdown flushes the recorded rejections
	s = serve(t, dir)
	contains(t, s.cli(t, "charge", "explain", "j"), "job j has no charge and no hold", "charge refused: BUDGET_NOT_FOUND")
	fails(t, exitFailed, "RESERVATION_NOT_FOUND", "charge", "get", "j", "--server", s.url)
	fails(t, exitFailed, "RESERVATION_NOT_FOUND: job_id", "charge", "explain", "nobody", "--server", s.url)
}

func TestGrantsOfAWallet(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT", "--refund-grace", "72h")
	contains(t, s.cli(t, "wallet", "grants", "acme"), "wallet acme has no grants; its 0 CREDIT are general credits")
	gift := []string{"wallet", "grant", "acme", "--amount", "100", "--key", "invoice-1", "--expires-in", "720h", "--priority", "10", "--for", "gpu"}
	contains(t, s.cli(t, gift...), "wallet acme granted 100 CREDIT")
	contains(t, s.cli(t, gift...), "already done")
	fails(t, exitFailed, "different values for priority", "wallet", "grant", "acme", "--amount", "100", "--key", "invoice-1", "--expires-in", "720h", "--for", "gpu", "--server", s.url)
	fails(t, exitUsage, "--priority is 1001 (allowed: 0 to 1000)", "wallet", "grant", "acme", "--amount", "1", "--key", "k", "--priority", "1001", "--server", s.url)
	fails(t, exitFailed, "correct --for", "wallet", "grant", "acme", "--amount", "1", "--key", "k", "--for", "a", "--for", "a", "--server", s.url)
	s.cli(t, "wallet", "grant", "acme", "--amount", "50", "--key", "topup")
	fails(t, exitFailed, "(allowed: 50 CREDIT)", "charge", "create", "cpu", "--wallet", "acme", "--amount", "51", "--server", s.url)
	s.cli(t, "charge", "create", "j", "--wallet", "acme", "--amount", "120", "--attribute", "kind=gpu")
	contains(t, s.cli(t, "wallet", "get", "acme"), "invoice-1", "gpu", "(general)", "refunds to expired grants last 3 days")
	contains(t, s.cli(t, "wallet", "statement", "acme"), "grants", "invoice-1 -100")
	contains(t, s.cli(t, "charge", "explain", "j"), "charged 120 CREDIT to wallet acme: 100 CREDIT of grant invoice-1")
	contains(t, s.cli(t, "queue", "enqueue", "render", "j", "--charge", "j", "--max-attempts", "1"), "READY")
	decode[map[string]any](t, s.cli(t, "wallet", "grants", "acme", "--json"))
	checkAudit(t, s.cli(t, "audit"))
}

func TestPlansAndGrantChanges(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT/2")
	plan := []string{"wallet", "plan", "set", "acme", "pro", "--amount", "10.50", "--every", "month", "--time-zone", "Asia/Seoul", "--rollover", "5", "--anchor"}
	fails(t, exitUsage, "--anchor 2026-02-30 is not a valid date", append(plan, "2026-02-30", "--server", s.url)...)
	contains(t, s.cli(t, append(plan, "2100-01-03")...), "plan pro set", "10.50", "Asia/Seoul", "5.00", "2100-01-02T15:00:00")
	s.cli(t, "wallet", "grant", "acme", "--amount", "3", "--key", "trial", "--expires", "2100-01-01T00:00:00Z")
	contains(t, s.cli(t, "wallet", "extend", "acme", "trial", "--expires", "2101-01-01T00:00:00Z"), "grant trial updated", "2101-01-01")
	fails(t, exitUsage, "--expires", "wallet", "extend", "acme", "trial", "--server", s.url)
	s.cli(t, "charge", "hold", "j", "--wallet", "acme", "--amount", "1")
	s.cli(t, "charge", "settle", "j", "--amount", "0")
	contains(t, s.cli(t, "wallet", "void", "acme", "trial", "--dry-run"), "coffer.budget.grant_voided.v1")
	contains(t, s.cli(t, "wallet", "void", "acme", "trial", "--keep-spent"), "3.00 CREDIT/2 removed")
	s.runLine(t, "wallet update acme --settle-into-debt=false", "must fit the overdraft")
	if out := s.runLine(t, "wallet update acme --settle-into-debt"); strings.Contains(out, "must fit") {
		t.Errorf("the option is still off:\n%s", out)
	}
	contains(t, s.cli(t, "wallet", "update", "acme", "--overdraft", "0.25", "--over-percent", "5"), "overdraft 0.25 CREDIT/2")
	checkAudit(t, s.cli(t, "audit"))
}

func TestPlanSetKeepsItsZone(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.runLine(t, "wallet create acme --currency CREDIT")
	s.runLine(t, "wallet plan set acme pro --amount 10 --every month --time-zone Asia/Seoul")

	// The anchor is a date in the plan's zone, whose midnight is at 15:00 in UTC.
	s.runLine(t, "wallet plan set acme pro --amount 20 --anchor 2026-01-03")
	s.runLine(t, "wallet get acme --json", "Asia/Seoul", "2026-01-02T15:00:00Z")
}

func TestStatementShowsAttributesAndTotals(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.runLine(t, "wallet create acme --currency CREDIT")
	s.runLine(t, "wallet grant acme --amount 30 --key trial --free")
	s.runLine(t, "wallet grant acme --amount 500 --key pack --priority 1")
	s.runLine(t, "order reserve o-1 credit --wallet acme --amount 50 --attribute model=large")
	s.runLine(t, "order commit o-1 credit")
	for _, id := range "abcdefghijkl" {
		s.runLine(t, "charge create "+string(id)+" --wallet acme --amount 2 --attribute model=small")
	}
	s.runLine(t, "charge create plain --wallet acme --amount 7")
	s.runLine(t, "charge hold running --wallet acme --amount 9 --attribute model=large")
	s.runLine(t, "order refund o-1 credit --refund r-1 --amount 5")

	words := func(line string) string { return strings.Join(strings.Fields(s.runLine(t, line)), " ") }
	contains(t, words("wallet statement acme"), "trial -30, pack -20 model=large", "pack 5 model=large", "pack -2 model=small")
	contains(t, words("wallet statement acme --by-job"), "o-1 -45 485 trial -30, pack -15 model=large")
	for _, pages := range []string{"", " --rows 1"} {
		contains(t, words("wallet statement acme --total-by model"+pages), "(none) 1 7 large 1 45 small 12 24")
	}
	s.refusesLine(t, "wallet statement acme --total-by a=b", "a=b")
}

func TestRefundByLine(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00")
	file := filepath.Join(t.TempDir(), "quote.json")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	reserve := []string{"order", "reserve", "o", "b", "--budget", "B", "--amount", "12.50", "--quote", file}
	write("{")
	fails(t, exitUsage, "is not a valid quote", append(reserve, "--server", s.url)...)
	write(`{"lines": [{"lineId": "A", "quantity": 3, "amountMinor": 1000}]}`)
	fails(t, exitFailed, "quote.lines", append(reserve, "--server", s.url)...)
	write(`{"quoteId": "q-7", "lines": [{"lineId": "A", "quantity": 3, "amountMinor": 1000}, {"lineId": "B", "quantity": 1, "amountMinor": 250}],
	  "funders": [{"funderId": "brand", "weight": 60}, {"funderId": "shop", "weight": 40}]}`)
	s.cli(t, reserve...)
	contains(t, s.cli(t, reserve...), "already done")
	fails(t, exitFailed, "quote.id, quote.rounding, quote.funders, quote.lines", "order", "reserve", "o", "b", "--budget", "B", "--amount", "12.50", "--server", s.url)
	s.cli(t, "order", "commit", "o", "b")
	contains(t, s.cli(t, "order", "refund", "o", "b", "--refund", "r1", "--item", "A=2"), "6.67")
	contains(t, s.cli(t, "order", "refund", "o", "b", "--refund", "r2", "--item", "A", "--item", "B"), "5.83", "REVERSED")
	contains(t, s.cli(t, "order", "reinstate", "o", "b", "--refund", "r1"), "PARTLY_REVERSED")
	contains(t, s.cli(t, "order", "explain", "o"), "quote q-7 of b, attempt 1", "line A ×2 6.67 BRL (brand 4.00, shop 2.67)", "undone: 6.67 BRL taken from available again; 5.83 BRL of 12.50 BRL refunded; line A ×2 6.67 BRL", "brand", "60")
	fails(t, exitFailed, "REFUND_EXCEEDS_COMMITTED: lines[0].quantity 3", "order", "refund", "o", "b", "--refund", "r3", "--item", "A=3", "--server", s.url)
	fails(t, exitFailed, "QUOTE_LINE_NOT_FOUND", "order", "refund", "o", "b", "--refund", "r3", "--item", "Z", "--server", s.url)
	fails(t, exitUsage, "--item and an amount", "order", "refund", "o", "b", "--refund", "r3", "--item", "A", "--amount", "1", "--server", s.url)
	s.cli(t, "order", "reserve", "o2", "b", "--budget", "B", "--amount", "12.50", "--quote", file)
	write(`{"lines": [{"lineId": "A", "quantity": 3, "amountMinor": 1000}]}`)
	s.cli(t, "order", "commit", "o2", "b", "--amount", "10.00", "--quote", file)
	contains(t, s.cli(t, "order", "refund", "o2", "b", "--refund", "r1", "--item", "A=3"), "10.00", " REVERSED")
	checkAudit(t, s.cli(t, "audit"))
}

func TestVoidOfAGrantThatHasNotStarted(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "wallet", "create", "w", "--currency", "USD")
	s.cli(t, "wallet", "grant", "w", "--amount", "5", "--key", "now")
	s.cli(t, "wallet", "grant", "w", "--amount", "7", "--key", "later", "--starts", time.Now().AddDate(0, 1, 0).Format(time.RFC3339))

	contains(t, s.cli(t, "wallet", "void", "w", "later"), "grant later voided, the balance is unchanged\n")
	contains(t, s.cli(t, "wallet", "void", "w", "now"), "grant now voided, 5.00 USD removed\n")
}
