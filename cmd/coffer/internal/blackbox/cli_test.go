package blackbox

import (
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ args, words string }{
		{"nonsense", `nonsense is not a command of coffer`},
		{"campaign", "coffer campaign requires a subcommand (allowed: create, fund, "},
		{"--server http://x campaign list", "unknown flag --server; put flags after the command"},
		{"order reserve o b --budget X --amount 1 --ttl 10x", `--ttl is "10x" (allowed: 1ms to 9600h, as a number with a unit, such as 500ms, 15m, 24h or 7d)`},
		{"campaign get", "missing arguments: <budget>"},
		{"campaign create X", "missing flags: --currency"},
		{"campaign create X --currency BRL --late-commit maybe", `--late-commit is "maybe" (allowed: reject, reclaim, case)`},
		{"campaign create X --currency BRL --buckets 0", "--buckets is 0 (allowed: 1 to 256)"},
		{"campaign create X --currency BRL --buckets 257", "--buckets is 257 (allowed: 1 to 256)"},
		{"campaign fund X", "a positive amount is required; pass --amount 12.34 or --minor 1234"},
		{"campaign fund X --amount 1 --minor 2", "can't be used together"},
		{"campaign fund X --minor=-5", "--minor is -5 (allowed: 1 to"},
		{"campaign fund X --minor 99999999999999999999", "--minor"},
		{"campaign fund X --amount 1.234 --currency BRL", `--amount "1.234" has 3 decimals (allowed: BRL with up to 2 decimals`},
		{"campaign fund X --amount 0.00 --currency BRL", "--amount is 0.00 (allowed: more than 0)"},
		{"order reserve o b --budget X --amount 1e3 --currency BRL", `--amount is "1e3" (allowed: more than 0, as a decimal number, such as 12.34)`},
		{"order reserve o b --amount 1", "missing flags: --budget"},
		{"order commit o b --partial", "a positive amount is required"},
		{"order resolve o b --op expire", `--op is "expire" (allowed: reserve, commit, `},
		{"order extend o b", "missing flags: --ttl"},
		{"ledger replay X --cutoff yesterday", `--cutoff is "yesterday" (allowed: RFC 3339, such as 2026-05-01T00:00:00Z)`},
		{"import f --budget X --batch 1001", "--batch is 1001 (allowed: 1 to 1000)"},
		{"import f --budget X --concurrency 0", "--concurrency is 0 (allowed: 1 to 64)"},
		{"demo --orders 5", "--orders is 5 (allowed: 200 to 1000000)"},
		{"demo --orders 200 --callers 0", "--callers is 0 (allowed: 1 to 1024)"},
		{"audit --store redis:x", `store "redis:x" has an unknown engine "redis" (allowed: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, fdb:FILE or fdb:FILE?prefix=NAME)`},
		{"audit --store fdb:x?prefix=", `has the prefix "" (allowed: 1 to 64 letters`},
		{"audit --store fdb:x?prefixes=y", `has the option "prefixes" (allowed: prefix, datacenter, threads)`},
		{"audit --store fdb:x?threads=0", `has "0" threads (allowed: 1 to 32)`},
		{"audit --store fdb:x?prefix=y&datacenter=", `has the datacenter "" (allowed: 1 to 64 letters`},
		{"store check --timeout 0s", "--timeout is 0s (allowed: more than 0s)"},
		{"store incarnation --set 9999999999", "--set is 9999999999 (allowed: 1 to 4294967296)"},
		{"dev --temp --store x", "can't be used together"},
		{"audit --store embedded:", `store "embedded:" has no path`},
		{"audit --server localhost:7420", `--server is "localhost:7420" (allowed: a URL such as http://127.0.0.1:7420)`},
		{"campaign list --timeout 0s", "--timeout is 0s (allowed: more than 0s)"},
		{"dev --listen 0.0.0.0:7420 --temp", `--listen is "0.0.0.0:7420" (allowed: a loopback address, because dev is local only; use coffer serve for other addresses`},
		{"dev --listen nowhere --temp", `listen is "nowhere" (allowed: host:port`},
		{"campaign fund X --amount -5", "--amount is -5 (allowed: more than 0)"},
		{"campaign fund X --amount -.5", "--amount is -.5 (allowed: more than 0)"},
		{"campaign fund X --amount=-5 --currency BRL", "--amount is -5 (allowed: more than 0)"},
		{"campaign fund X --minor -5", "--minor is -5 (allowed: 1 to 9223372036854775807)"},
		{"order reserve o b --budget X --amount 1 --ttl -5m", "--ttl is -5m0s (allowed: 1ms to 9600h)"},
		{"order reserve o b --budget X --amount --json", "--amount has no value (allowed: more than 0)"},
		{"help nonsense", "nonsense is not a command of coffer"},
	} {
		fails(t, exitUsage, tc.words, strings.Fields(tc.args)...)
	}
}

// stamp matches a timestamp in a message.
var stamp = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} UTC`)

// "help" is equivalent to --help.
func TestHelp(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"", "campaign", "order reserve"} {
		words := strings.Fields(command)
		if must(t, append([]string{"help"}, words...)...) != must(t, append(words, "--help")...) {
			t.Errorf("help %s is not the help of %s", command, command)
		}
	}
}

func TestVersion(t *testing.T) {
	t.Parallel()
	contains(t, must(t, "version"), "coffer ", "go1.")
	if v := decode[map[string]string](t, must(t, "version", "--json")); v["version"] == "" || v["go"] == "" {
		t.Errorf("version --json: %v", v)
	}
}

func TestNoServer(t *testing.T) {
	t.Parallel()
	code, _, errs := cofferEnv(t, []string{"COFFER_SERVER=http://" + nowhere()}, "campaign", "list", "--timeout", "1m")
	if code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	contains(t, errs, "no server responds at http://"+nowhere(), `start one with "coffer dev"`, "--server")
	fails(t, exitFailed, "coffer: no server responds at", strings.Fields("campaign fund B --amount 1 --timeout 1m --server http://"+nowhere())...)
}

// If the server dies with a command in flight, the error must report an unknown outcome, not just a failed
// connection.
func TestServerThatDiesWithACommand(t *testing.T) {
	t.Parallel()
	for _, asJSON := range []bool{false, true} {
		server := httptest.NewUnstartedServer(nil)
		server.Config.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			_ = server.Listener.Close()
			panic(http.ErrAbortHandler)
		})
		server.Start()
		args := strings.Fields("order commit o b --minor 100 --payment p --timeout 1m --server " + server.URL)
		if asJSON {
			args = append(args, "--json")
		}
		code, out, errs := coffer(t, args...)
		server.Close()
		if code != exitFailed {
			t.Errorf("exit code %d", code)
		}
		contains(t, errs, server.URL, "connection refused", "the outcome is unknown: send the same command again, or resolve it")
		if asJSON {
			if e := decode[map[string]map[string]any](t, out)["error"]; e["outcome_unknown"] != true {
				t.Errorf("JSON is %s", out)
			}
		}
	}
	_, out, _ := coffer(t, strings.Fields("order commit o b --minor 100 --json --server http://"+nowhere())...)
	if e := decode[map[string]map[string]any](t, out)["error"]; e["outcome_unknown"] != false || e["code"] != "unavailable" {
		t.Errorf("JSON of a command that never left is %s", out)
	}
}

func TestNoTLS(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	fails(t, exitFailed, "use http://", "campaign", "list", "--server", strings.Replace(s.url, "http:", "https:", 1))
}

// If a preliminary lookup times out, the error says that the command was not sent. If the command itself times out,
// its outcome is unknown.
func TestServerThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0") // like a stopped process: the kernel still accepts connections
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	at := " --timeout 100ms --server http://" + ln.Addr().String()
	for _, tc := range []struct{ args, read string }{
		{"order reserve o b --budget B --amount 1", "the currency of budget B"},
		{"campaign fund B --amount 1", "the currency of campaign B"},
		{"campaign defund B --minor 1", "the currency of campaign B"},
		{"wallet grant W --amount 1", "the currency of wallet W"},
		{"charge create j --wallet W --amount 1", "the currency of wallet W"},
		{"charge hold j --wallet W --amount 1", "the currency of wallet W"},
		{"charge settle j --amount 1", "job j"},
		{"order commit o b --amount 1", "the reservation of benefit b of order o"},
		{"order refund o b --refund r --amount 1", "the reservation of benefit b of order o"},
		{"order refund o b --refund r --all", "the reservation of benefit b of order o"},
	} {
		code, _, errs := coffer(t, strings.Fields(tc.args+at)...)
		if code != exitFailed || strings.Contains(errs, "unknown") {
			t.Errorf("%s: exit code %d, %s", tc.args, code, errs)
		}
		contains(t, errs, "coffer: the command was not sent because "+tc.read+" could not be read: http://", "no response in 100ms; try a longer --timeout: ", "context deadline exceeded")
	}
	for _, args := range []string{
		"order reserve o b --budget B --amount 1 --currency BRL", "campaign fund B --amount 1 --currency BRL", "wallet grant W --amount 1 --currency BRL",
		"order commit o b --minor 1",
	} {
		code, _, errs := coffer(t, strings.Fields(args+at)...)
		if code != exitFailed || strings.Contains(errs, "not sent") {
			t.Errorf("%s: exit code %d, %s", args, code, errs)
		}
		contains(t, errs, "no response in 100ms; try a longer --timeout: ", "context deadline exceeded", "the outcome is unknown")
	}
}

// TestOrderLife runs a benefit's whole lifecycle through the CLI.
func TestOrderLife(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	contains(t, s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--buckets", "4", "--late-commit", "reclaim"), "campaign SPRING created")
	contains(t, s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--buckets", "4", "--late-commit", "reclaim"), "already done")
	fails(t, exitFailed, `currency "XQZ" is not a known currency (allowed: an ISO 4217 code in use, such as BRL, or a custom unit`, "campaign", "create", "X", "--currency", "XQZ", "--server", s.url)
	contains(t, s.cli(t, "campaign", "fund", "SPRING", "--amount", "1000.00", "--key", "k1"), "funded with 1,000.00 BRL")
	contains(t, s.cli(t, "campaign", "fund", "SPRING", "--amount", "1000.00", "--key", "k1"), "already done", "1,000.00")
	contains(t, s.cli(t, "campaign", "defund", "SPRING", "--minor", "10000"), "defunded by 100.00 BRL", "900.00")
	contains(t, s.cli(t, "order", "reserve", "o-1", "coupon:SPRING", "--budget", "SPRING", "--amount", "12.50"), "RESERVED", "12.50")
	contains(t, s.cli(t, "order", "reserve", "o-1", "coupon:SPRING", "--budget", "SPRING", "--amount", "12.50"), "already done")
	contains(t, s.cli(t, "order", "extend", "o-1", "coupon:SPRING", "--ttl", "1h"), "RESERVED")
	contains(t, s.cli(t, "order", "commit", "o-1", "coupon:SPRING", "--amount", "4.00", "--partial", "--payment", "p1"), "4.00", "8.50")
	contains(t, s.cli(t, "order", "commit", "o-1", "coupon:SPRING", "--payment", "p2"), "COMMITTED", "12.50")
	contains(t, s.cli(t, "order", "refund", "o-1", "coupon:SPRING", "--refund", "r1", "--amount", "5.00"), "PARTLY_REVERSED", "5.00")
	contains(t, s.cli(t, "order", "reinstate", "o-1", "coupon:SPRING", "--refund", "r1"), "COMMITTED")
	contains(t, s.cli(t, "order", "resolve", "o-1", "coupon:SPRING", "--op", "reserve"), "applied: the reserve took effect")
	contains(t, s.cli(t, "order", "resolve", "o-1", "coupon:SPRING", "--op", "refund", "--id", "r1"), "applied: the refund took effect")
	contains(t, s.cli(t, "order", "resolve", "o-2", "coupon:SPRING", "--op", "reserve", "--budget", "SPRING"), "void: the reserve did not happen and never will")
	contains(t, s.cli(t, "order", "get", "o-1", "coupon:SPRING"), "COMMITTED", "SPRING")
	contains(t, s.cli(t, "order", "explain", "o-1"), "order o-1", "COMMITTED", "12.50")
	contains(t, s.cli(t, "order", "reserve", "o-3", "b", "--budget", "SPRING", "--minor", "100"), "1.00")
	contains(t, s.cli(t, "order", "release", "o-3", "b"), "RELEASED")
	contains(t, s.cli(t, "order", "reclaim", "o-3", "b"), "COMMITTED")
	contains(t, s.cli(t, "ledger", "entries", "SPRING"), "RESERVE", "COMMIT", "REINSTATE", "k1")
	contains(t, s.cli(t, "ledger", "replay", "SPRING"), "replay: ok", "900.00", "13.50")
	contains(t, s.cli(t, "ledger", "verify", "SPRING"), "chain: ok")
	contains(t, s.cli(t, "case", "list"), "no cases")
	contains(t, s.cli(t, "campaign", "freeze", "SPRING"), "FROZEN")
	fails(t, exitFailed, "BUDGET_FROZEN", "order", "reserve", "o-4", "b", "--budget", "SPRING", "--minor", "100", "--server", s.url)
	contains(t, s.cli(t, "campaign", "unfreeze", "SPRING"), "OPEN")
	contains(t, s.cli(t, "campaign", "get", "SPRING"), "late commit RECLAIM, exhaustion EXACT", "bucket", "900.00")
	contains(t, s.cli(t, "campaign", "close", "SPRING"), "CLOSED", "stays in the campaign; withdraw it with: coffer campaign defund SPRING --minor 88650")
	fails(t, exitFailed, "RESERVATION_NOT_FOUND", "order", "get", "o-9", "b", "--server", s.url)
	// Another tenant's budget is indistinguishable from an unknown one.
	_, _, own := coffer(t, "campaign", "get", "NOPE", "--server", s.url)
	_, _, other := coffer(t, "campaign", "get", "SPRING", "--server", s.url, "--tenant", "other")
	if strings.ReplaceAll(own, "NOPE", "SPRING") != other {
		t.Errorf("another tenant's budget is answered otherwise than an unknown one:\n%s%s", own, other)
	}
	checkAudit(t, s.cli(t, "audit"))
}

// A monetary limit's remainder is shown in major units.
func TestReachedLimitInMoney(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, args := range []string{
		"limit create monthly --by customer --amount 1000.00 --currency USD --per month",
		"campaign create PROMO --currency USD --limit monthly",
		"campaign fund PROMO --amount 5000",
		"order reserve o1 b --budget PROMO --amount 600.50 --attribute customer=c-1",
	} {
		s.cli(t, strings.Fields(args)...)
	}
	fails(t, exitFailed, "limit monthly for customer c-1 has 399.50 of 1,000.00 USD left until ",
		"order", "reserve", "o2", "b", "--budget", "PROMO", "--amount", "400", "--attribute", "customer=c-1", "--server", s.url)
	const stays = "Existing usage is kept"
	contains(t, s.cli(t, "limit", "update", "monthly", "--amount", "500"), stays, "500.00 USD")
	contains(t, s.cli(t, "limit", "get", "monthly", "--attribute", "customer=c-1"), "600.50 USD", "-100.50 USD")
	until(t, "the index has the order", func() bool { return strings.Contains(s.cli(t, "order", "find", "customer=c-1"), "600.50") })
	contains(t, s.cli(t, "order", "find", "customer=c-2"), "nothing was found\n")
	if out := s.cli(t, "limit", "update", "monthly", "--amount", "700", "--for", "customer=c-1"); strings.Contains(out, stays) {
		t.Errorf("a higher maximum: %s", out)
	}
}

// Extending a hold to an earlier time leaves it unchanged and prints a notice.
func TestExtendNeverShortens(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "10.00")
	s.cli(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "1.00", "--ttl", "15m")
	const words = "the hold already lasts longer than 10m and is never shortened\n"
	contains(t, s.cli(t, "order", "extend", "o", "b", "--ttl", "10m", "--operation", "e-1"), words, "RESERVED")
	if out := s.cli(t, "order", "extend", "o", "b", "--ttl", "30m", "--operation", "e-2"); strings.Contains(out, "longer") {
		t.Errorf("a longer hold: %s", out)
	}
	contains(t, must(t, "order", "extend", "--help"), "counts from now", "it is unchanged")
	out := stamp.ReplaceAllString(s.cli(t, "order", "explain", "o"), "TIME")
	contains(t, out, "extension (operation e-1) had no effect: already held until TIME", "extended (operation e-2), now held until TIME")
}

// A budget can be resharded while it has an open order.
func TestReshard(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "1600.00")
	s.cli(t, "order", "reserve", "o-1", "b", "--budget", "SPRING", "--amount", "16.00")
	contains(t, s.cli(t, "campaign", "reshard", "SPRING", "16", "--key", "up"), "campaign SPRING resharded into 16 buckets", "1,584.00")
	contains(t, s.cli(t, "campaign", "reshard", "SPRING", "16", "--key", "up"), "already done")
	fails(t, exitFailed, "IDEMPOTENCY_CONFLICT", "campaign", "reshard", "SPRING", "8", "--key", "up", "--server", s.url)
	contains(t, s.cli(t, "campaign", "reshard", "SPRING", "16", "--key", "again"), "campaign SPRING has 16 buckets already; nothing changed", "1,584.00")
	contains(t, s.cli(t, "campaign", "reshard", "SPRING", "16", "--json"), `"buckets":16`, `"routing_epoch":2`)
	fails(t, exitUsage, "<buckets> is 257 (allowed: 1 to 256)", "campaign", "reshard", "SPRING", "257", "--server", s.url)
	fails(t, exitUsage, "<buckets> is 0 (allowed: 1 to 256)", "campaign", "reshard", "SPRING", "0", "--server", s.url)
	contains(t, s.cli(t, "order", "commit", "o-1", "b"), "COMMITTED", "0/")
	s.cli(t, "campaign", "reshard", "SPRING", "2")
	out := s.cli(t, "campaign", "buckets", "SPRING")
	contains(t, out, "routing epoch 3, 2 buckets in use, skew 0.00 of an equal share", "active", "retired", "792.00", "50.0 %")
	if n := strings.Count(out, "retired"); n != 14 {
		t.Errorf("%d buckets are retired, want 14:\n%s", n, out)
	}
	type buckets struct {
		Budget  struct{ Buckets, RoutingEpoch int }
		Buckets []struct {
			Balances struct{ Retired bool }
			Share    float64
			Commands string
		}
	}
	b := decode[buckets](t, s.cli(t, "campaign", "buckets", "SPRING", "--json"))
	if b.Budget.Buckets != 2 || b.Budget.RoutingEpoch != 3 || len(b.Buckets) != 16 || b.Buckets[1].Share != 0.5 || !b.Buckets[2].Balances.Retired || b.Buckets[0].Commands == "0" {
		t.Errorf("%+v", b)
	}
	contains(t, s.cli(t, "ledger", "entries", "SPRING"), "RESHARD", "reshard:up")
	contains(t, s.cli(t, "ledger", "entries", "SPRING", "--bucket", "15"), "MOVE") // retired
	fails(t, exitFailed, "bucket 99 is not a bucket of SPRING, which has 2 (allowed: 0 to 1)", "ledger", "entries", "SPRING", "--bucket", "99", "--server", s.url)
	contains(t, s.cli(t, "ledger", "replay", "SPRING"), "replay: ok", "1,600.00")
	checkAudit(t, s.cli(t, "audit"))
}

// Commits without IDs share one idempotency key. The output reports the duplicate and explains how to send another
// commit.
func TestSeveralWithoutIDs(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00")
	s.cli(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "20.00")
	part := []string{"order", "commit", "o", "b", "--amount", "4.00", "--partial"}
	first := s.cli(t, part...)
	const again = "this is a duplicate commit and had no effect; for another one, give each its own --payment\nalready done"
	if strings.Contains(first, "again") {
		t.Errorf("the first commit says:\n%s", first)
	}
	contains(t, s.cli(t, part...), again, "4.00")
	contains(t, s.cli(t, "order", "get", "o", "b"), "16.00", "4.00") // held, committed
	fails(t, exitFailed, "IDEMPOTENCY_CONFLICT: COMMIT with this key was first sent with different values for amount_minor (400); the original request took effect; "+
		"send the same values, or use another key, name or attempt; for another commit, give each its own --payment",
		"order", "commit", "o", "b", "--amount", "5.00", "--partial", "--server", s.url)
	s.cli(t, append(part, "--payment", "p2")...)
	if out := s.cli(t, append(part, "--payment", "p2")...); strings.Contains(out, "give each its own") || !strings.HasPrefix(out, "already done") {
		t.Errorf("a commit with an id again says:\n%s", out)
	}
	contains(t, s.cli(t, "order", "get", "o", "b"), "12.00", "8.00")
	s.cli(t, "order", "extend", "o", "b", "--ttl", "1h")
	contains(t, s.cli(t, "order", "extend", "o", "b", "--ttl", "1h"), "a duplicate extension", "--operation")
	fails(t, exitFailed, "for another extension, give each its own --operation", "order", "extend", "o", "b", "--ttl", "2h", "--server", s.url)

	s.cli(t, "wallet", "create", "w", "--currency", "CREDIT")
	s.cli(t, "wallet", "grant", "w", "--amount", "10")
	s.cli(t, "charge", "hold", "j", "--wallet", "w", "--amount", "10")
	settle := []string{"charge", "settle", "j", "--amount", "3", "--partial"}
	fails(t, exitFailed, "name each part", append(settle, "--server", s.url)...)
	s.cli(t, append(settle, "--operation", "s1")...)
	contains(t, s.cli(t, append(settle, "--operation", "s1")...), "already done")
	contains(t, s.cli(t, append(settle, "--operation", "s2")...), "4", "6") // held, charged
	checkAudit(t, s.cli(t, "audit"))
}

// checkAudit checks that an audit examined some data and passed.
func checkAudit(t *testing.T, out string) {
	t.Helper()
	counted := regexp.MustCompile(`(?m)^\d\d+ of \d+ checks passed$`).MatchString(out)
	listed := strings.Count(out, "\n") >= 8 // by the binaries of earlier releases
	if !strings.HasSuffix(out, "\naudit: ok\n") || !counted && !listed {
		t.Errorf("audit does not end with ok, or checked nothing:\n%s", out)
	}
}

func TestJSON(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "JPY", "--json")
	s.cli(t, "campaign", "fund", "B", "--amount", "5000", "--json")
	type outcome struct {
		State, AmountMinor string
		Replayed           bool
	}
	o := decode[outcome](t, s.cli(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "700", "--json"))
	if o != (outcome{"RESERVATION_STATE_RESERVED", "700", false}) {
		t.Errorf("reserve --json: %+v", o)
	}
	if o = decode[outcome](t, s.cli(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "700", "--json")); !o.Replayed {
		t.Errorf("reserve --json again: %+v", o)
	}
	for _, args := range []string{"campaign list", "campaign get B", "order get o b", "order explain o", "ledger entries B", "ledger replay B", "ledger verify B", "case list", "expiry rebuild"} {
		decode[map[string]any](t, s.cli(t, append(strings.Fields(args), "--json")...))
	}
	code, out, _ := coffer(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "800", "--json", "--server", s.url)
	contains(t, out, `"reason":"IDEMPOTENCY_CONFLICT"`, `"differing_fields":["amount_minor"]`, `"code":"already_exists"`)
	if decode[map[string]any](t, out); code != exitFailed {
		t.Errorf("refused --json: exit code %d", code)
	}
	if a := decode[map[string]any](t, s.cli(t, "audit", "--json")); a["audit"] != "ok" {
		t.Errorf("audit --json: %v", a)
	}
}
