package blackbox

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
)

const (
	inputValid   = ` => "valid":true`
	inputRefused = ` => CODE_REFUSED`
)

// Each story is a script as in inputCases. <a|b> stands for a file with the lines a and b.
var movingStories = map[string]string{
	"lists in another order": inputBudget + `code issue B <customer|a|b>
code issue B <customer|b|a> --dry-run => "created":0,"updated":0,"unchanged":2
code issue B <customer|b|a>
code import B <code|LIST-1|LIST-2> --dry-run => "created":2
code import B <code|LIST-1|LIST-2>
code import B <code|LIST-2|LIST-1>
code import B <code|LIST-2|LIST-3> --dry-run => "problem_count":1
code stock B => "in_stock":"0","active":"4"
code import B <code,used|LIST-1,1> --update --missing keep
code check LIST-1` + inputRefused,
	"an unknown status": inputBudget + `code import B <code,status|GOOD-1,active|GONE-1,stolen> => status "stolen" & nothing was imported
code check GOOD-1` + inputRefused + `
code check GONE-1` + inputRefused,
	"mailed codes": inputBudget + `code import B <code|LIST-1> --id list
code import B <code,status|MAIL-1,unused|MAIL-2,>
code claim B --customer a --key k => OUT_OF_STOCK
code check LIST-1` + inputValid + `
code check MAIL-1` + inputValid + `
code import B <code,status|MAIL-1,unused|MAIL-2,> => "unchanged":2
code batch update list --claims
code import B <code|LIST-1> --id list
code import B <code,status|MAIL-1,unused> --update --claims => "updated":1
code stock B => "in_stock":"2","active":"1"`,
	"printed codes": inputBudget + `code generate B --count 3 --id flyers
code claim B --customer a --key k => OUT_OF_STOCK
code generate B --count 1 --id app --claims
code claim B --customer a --key k => "batch_id":"app"
code claim B --customer b --key k => OUT_OF_STOCK
code batch update flyers --claims
code generate B --count 3 --id flyers
code stock B => "in_stock":"3","active":"1"`,
	"codes for claims": inputBudget + `code import B <code|LIST-1> --claims
code import B <code,used|NEW-1,0> --claims
code import B <code,status|NEW-2,in_stock>
code import B <code|LIST-1>
code import B <code,used|NEW-1,0> => "unchanged":1
code import B <code,payload|NEW-1,x> --update => "no_claims":{"count":1
code stock B => "in_stock":"3","active":"0"
code claim B --customer a --key k`,
	"active codes for claims": inputBudget + `code import B <code,status|NEW-1,active> --claims => each new code can be used once
code claim B --customer a --key k
code import B <code,status|NEW-2,active>
code claim B --customer b --key l => OUT_OF_STOCK
code import B <code,status|NEW-2,active> --update => "unchanged":1 & !no_claims
code import B <code,status|NEW-2,active> --update --claims => "updated":1
code claim B --customer b --key m`,
	"an update after a translation": inputBudget + `code import B <code,discount_type,coupon_amount|TEN,percent,10> --translate
code import B <code,discount_type,coupon_amount|TEN,percent,10> --update => pass --translate & nothing was imported
code import B <code,discount_type,coupon_amount|TEN,percent,10> --update --translate => "unchanged":1
code import B <code,discount_type,coupon_amount,free_shipping|SHIP,percent,0,yes> --translate --all-shipping
code import B <code,discount_type,coupon_amount,free_shipping|SHIP,percent,0,yes> --update => nothing was imported
code import B <code,discount_type,coupon_amount|TEN,percent,10> --update --payload-column coupon_amount => "updated":1`,
	"dry runs of lists": inputBudget + `code import B <code|LATE-1> --ends 2020-01-01T00:00:00Z --dry-run => is in the past
code issue NONE <customer|a> --dry-run => BUDGET_NOT_FOUND
code issue B <customer|a|b> --pattern X --dry-run => pattern & !"created"
code import B <code|LIST-1> --id list
code import B <code|LIST-1|LIST-2> --id list --dry-run => IDEMPOTENCY_CONFLICT
code batch cancel list
code import B <code|LIST-1> --id list --dry-run => was cancelled
code import B <code,used|OLD-1,0>
code import B <code|OLD-1> --dry-run => exists already
code import B <code|NEW-1> --dry-run => "created":1
code check NEW-1` + inputRefused,
	"a coupon that ends today": inputBudget + `code import B <post_title,discount_type,coupon_amount,date_expires|LAST-DAY,percent,10,TODAY> => "expired":1
code check LAST-DAY` + inputRefused,
	"a batch of records": inputBudget + `code import B <code,used|OLD-1,0|OLD-2,1> --id old => "used":1,"expired":0
code batch get old => "redeemed":"1"
code batch cancel old => "revoked":"2"
code import B <code,used|OLD-2,1|OLD-1,0> --id old => "unchanged":2
code check OLD-1` + inputRefused,
	"changing and finding a code": inputBudget + `code create B HI --uses 1
code update HI --uses 9 => "uses":"9"
code pause HI => CODE_STATE_PAUSED
order find hi => "kind":"code"`,
	"one problem stops all": inputBudget + `code create B TAKEN
wallet import <code,balance|GOOD-1,1|TAKEN,2|BAD-1,x|good1,3> --currency EUR => "problem_count":3 & nothing was imported
wallet list => "wallets":[]`,
	"a second import": `wallet import <wallet,balance|a,10|b,20> --currency EUR
wallet import <wallet,balance|c,5|b,20|a,4> --currency EUR => "problem_count":1 & --update
wallet import <wallet,balance|c,5|b,20|a,4> --currency EUR --update => "created":1,"updated":1,"unchanged":1
wallet grant a --amount 1 --key sale
report => "opening_minor":"2900","funded_minor":"100" & "closing_minor":"3000" & "imported_minor":"2900"`,
	"usage at its own dates": `limit create monthly --by customer --amount 50 --currency EUR --per month
usage import <customer,date,amount|a,2020-01-05,40|a,TODAY,3|a,TODAY,4> --currency EUR --limit monthly
usage import <customer,date,amount|a,TODAY,4|a,TODAY,3> --currency EUR --limit monthly => "created":0,"updated":0
usage import <customer,amount|a,4> --currency EUR --limit monthly => limit monthly has periods
limit get monthly --attribute customer=a => "left":"4300"`,
	"a dry run of benefits": inputBudget + `import <order_id,benefit_key,amount,note|o,c,5,x|o,c,6,|p,c,0,|q,c,2,> --budget B --currency EUR --dry-run` +
		` => "rejected":2 & "totals_minor":{"EUR":700} & ignored columns: note
campaign get B => "available_minor":"100000"`,
	"all bad rows of a statement": strings.Replace(inputColumns, "FILE", "<Reference,Amount,Currency,Booked|a,x,EUR,TODAY|b,y,EUR,TODAY>", 1) +
		` --dry-run => amount "x" & amount "y"`,
	"cents and a column without a heading": inputUnknown + `statement import <Ref,amount_cents,Day,|p-1,5000,TODAY,x> --channel psp --currency EUR` +
		` --column payment=Ref --column amount=amount_cents --column date=Day` + inputSettled + ` & ignored columns: (column 4)`,
	"a converted payment": inputUnknown + `payment start p-2 --order o-2 --amount 9.00 --currency USD --channel psp
statement import <payment_metadata[payment_id],source_id,gross,currency,created,reporting_category,customer_facing_amount,customer_facing_currency` +
		`|p-1,a,54.10,usd,TODAY,charge,50.00,eur|p-2,b,9.00,usd,TODAY,charge,8.00,eur> --channel psp => "settled":2, & "differ":0`,
}

func TestMovingIn(t *testing.T) {
	long.Test(t)
	t.Parallel()
	runStories(t, movingStories)
}

func runStories(t *testing.T, stories map[string]string) {
	s := serve(t, t.TempDir())
	cells := strings.NewReplacer("<", "", "|", "\n", ">", "\n", "TODAY", time.Now().UTC().Format(time.DateOnly))
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			write := func(file string) string { return csvFile(t, cells.Replace(file)) }
			s.script(t, strings.ReplaceAll(name, " ", "-"), regexp.MustCompile(`<\S+>`).ReplaceAllStringFunc(story, write))
		})
	}

	if t.Failed() {
		t.Logf("the server's log:\n%s", s.log)
	}
	s.cli(t, "audit")
}

// withoutColumns returns the sorted rows of a CSV file without the named columns.
func withoutColumns(t *testing.T, text string, names ...string) (lines []string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows[1:] {
		line := ""
		for i, cell := range row {
			if !slices.Contains(names, rows[0][i]) {
				line += rows[0][i] + "=" + cell + " "
			}
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

// fillAtRandom creates codes and wallets in all states, and returns the codes.
func fillAtRandom(t *testing.T, s *served, random *rand.Rand) (codes []string) {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	do := func(words ...string) { s.cli(t, strings.Fields(strings.Join(words, " "))...) }
	soon := func() string { return time.Now().Add(time.Second).Format(time.RFC3339Nano) }
	try := func(words ...string) bool {
		code, out, errs := coffer(t, strings.Fields(strings.Join(words, " ")+" --server "+s.url)...)
		if code != exitOK && code != exitFailed {
			t.Fatalf("%v: %s%s", words, out, errs)
		}
		return code == exitOK
	}
	try("code create B EXPIRED --ends", soon())
	do("code generate B --count 3 --valid-for 30d --claims")
	do("code claim B --customer a --key k")
	for i := range 16 {
		code, owner := fmt.Sprint(pick("CODE-", "00", "=X", "Ü-"), 1000+i), pick("B", "brand/C", fmt.Sprint("w-", i))
		terms := pick("", "--uses 2", "--unique", "--customer a", "--per-customer 1", "--unique --uses 3 --per-customer 1")
		ends := "--ends 2099-01-31T10:00:00.5Z"
		if strings.HasPrefix(owner, "w-") {
			terms, ends = pick("", "--customer b"), "" // a gift card ends with its grants
			do("wallet create", owner, "--currency EUR")
			for range random.IntN(4) {
				do("wallet grant", owner, "--amount", pick("0.01", "7.40", "1250"), pick("", "--expires-in 30d", "--priority 2", "--for gpu"))
			}
		}
		do("code create", owner, code, terms, pick("", "", ends, "--starts 2098-01-01T00:00:00Z", `--payload {"a":"b,c"}`))
		for n := range random.IntN(4) {
			if order := fmt.Sprint("o-", i, "-", n); try("order reserve", order, "c --amount 2 --type coupon --code", code, "--attribute customer="+pick("a", "b")) {
				do("order", pick("commit", "commit", "release"), order, "c")
			}
		}
		switch random.IntN(6) {
		case 0:
			do("code revoke", code)
		case 1:
			try("campaign freeze", fmt.Sprint("w-", i))
		}
		codes = append(codes, code)
	}
	until(t, "a code to expire", func() bool { return !try("code check EXPIRED --customer z") })
	return append(codes, "EXPIRED")
}

// A tenant that is exported and imported into an empty store has the same state, and answers checkouts in the same way.
func TestExportsRoundTrip(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seed := seeded.Seed(t)
	env := []string{quickWork, "COFFER_GUESSES_LIMIT=100"}
	from, to := serveEnv(t, t.TempDir(), env), serveEnv(t, t.TempDir(), env)
	for _, s := range []*served{from, to} {
		s.script(t, "default", inputBudget+`limit create each --by customer --uses 2 --per year
limit create all --amount 500 --currency EUR
campaign create brand/C --currency EUR --limit each --limit all
campaign fund brand/C --amount 1000`)
	}
	codes := fillAtRandom(t, from, rand.New(rand.NewPCG(seed, 0)))
	export := func(s *served, dataset string, cutoff time.Time) string {
		return s.cli(t, "export", dataset, "--to", cutoff.Format(time.RFC3339Nano))
	}
	filled := time.Now()
	for _, dataset := range []string{"wallets", "codes", "usage"} {
		if text := export(from, dataset, filled); strings.Count(text, "\n") > 1 {
			command := []string{strings.TrimSuffix(dataset, "s"), "import", csvFile(t, text), "--json"}
			to.cli(t, command...)
			contains(t, to.cli(t, command...), `"created":0,"updated":0`)
			if dataset != "usage" { // the store that wrote the file must not count it twice
				coffer(t, append(command, "--server", from.url)...)
			}
		}
	}
	imported := time.Now()
	state := func(s *served) []string {
		lines := withoutColumns(t, export(s, "codes", imported), "create_time", "assign_time", "code_id", "batch_id")
		lines = append(lines, withoutColumns(t, export(s, "wallets", imported), "grant", "priority")...)
		lines = append(lines, withoutColumns(t, export(s, "report", imported),
			"opening_minor", "imported_minor", "funded_minor", "spent_minor")...)
		lines = slices.DeleteFunc(lines, regexp.MustCompile(`(balance|closing)_minor=0 |kind=PROMOTION`).MatchString)
		answer := regexp.MustCompile(`"(valid|reason|code_reason|uses_left|balance_minor|expire_time|left)":[^,}]+`)
		ask := func(args ...string) {
			_, out, _ := coffer(t, append(args, "--json", "--server", s.url)...)
			if !answer.MatchString(out) {
				t.Errorf("%v: %s", args, out)
			}
			lines = append(lines, fmt.Sprint(args, answer.FindAllString(out, -1)))
		}
		for _, code := range codes {
			ask("code", "check", code, "--customer", "a")
			ask("code", "check", code, "--customer", "b")
		}
		ask("limit", "get", "all")
		ask("code", "claim", "B", "--customer", "a", "--key", "another")
		return lines
	}
	if want, got := state(from), state(to); !slices.Equal(want, got) {
		t.Errorf("exported:\n%s\n\nimported:\n%s", strings.Join(want, "\n"), strings.Join(got, "\n"))
	}
	to.cli(t, "audit")
}

// peakMemory returns the most memory that a running process has had, where the system tells.
func peakMemory(cmd *exec.Cmd) string {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	peak, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(peak)
}

// A server is killed three times during an import. Each card then exists once, and their sum is that of the file.
// To measure its time and memory, set COFFER_TEST_CARDS=1000000.
func TestImportSurvivesKills(t *testing.T) {
	count, err := strconv.Atoi(os.Getenv("COFFER_TEST_CARDS"))
	if err != nil {
		t.Skip("set COFFER_TEST_CARDS")
	}
	file, sum := bytes.NewBufferString("code,balance,currency,expires\n"), 0
	for i := range count {
		cents := 1 + i*7919%20000
		sum += cents
		fmt.Fprintf(file, "CARD-%012d,%d.%02d,EUR,%s\n", i, cents/100, cents%100, []string{"", "2099-06-30"}[i%2])
	}
	dir, path, start := t.TempDir(), csvFile(t, file.String()), time.Now()
	node, url := child(t, dir)
	defer func() { _ = node.Process.Kill(); _ = node.Wait() }()
	var out bytes.Buffer
	load := exec.CommandContext(t.Context(), os.Args[0], "wallet", "import", path, "--json", "--server", url, "--timeout", "5m")
	load.Env, load.Stdout, load.Stderr = append(os.Environ(), childEnv+"=1"), &out, &out
	if err := load.Start(); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- load.Wait() }()
	for range 3 {
		for metricValue(t, url, `coffer_codes_total{change="created"}`) < float64(count/4) {
			select {
			case err := <-done:
				t.Fatalf("the import ended before a kill: %v\n%s", err, &out)
			case <-time.After(50 * time.Millisecond):
			}
		}
		t.Logf("kill after %s; peak memory: node %s, command %s", time.Since(start), peakMemory(node), peakMemory(load))
		_ = node.Process.Kill()
		_ = node.Wait()
		node = exec.Command(os.Args[0], "serve", "--listen", strings.TrimPrefix(url, "http://"), "--store", dir, "--log-format", "json")
		log := newAnnounced()
		node.Env, node.Stderr = load.Env, log
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-log.url:
		case <-time.After(patience):
			t.Fatalf("the node did not start:\n%s", log)
		}
	}
	if err := <-done; err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	t.Logf("%d cards after %s; peak memory: node %s", count, time.Since(start), peakMemory(node))
	contains(t, out.String(), fmt.Sprintf(`"totals_minor":{"EUR":%d}`, sum))
	slowly := func(args ...string) string { // these take longer than patience
		var out bytes.Buffer
		start := time.Now()
		if code := run(t.Context(), append(args, "--server", url, "--timeout", "1h"), &out, &out, nil); code != exitOK {
			t.Fatalf("%s: %s", args, &out)
		}
		t.Logf("%s took %s; peak memory: node %s", args, time.Since(start), peakMemory(node))
		return out.String()
	}
	contains(t, slowly("coffer", "report", "--json"),
		fmt.Sprintf(`"kind":"GIFT_CARD","currency":"EUR","decimals":2,"count":"%d","opening_minor":"%d","funded_minor":"0"`, count, sum))
	slowly("coffer", "audit")
}

func TestRepeatedSaleNamesARevokedCode(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	sale := strings.Fields("card sell --wallet card --amount 50.00 --currency BRL --key sale")
	s.cli(t, sale...)
	if out := s.cli(t, sale...); strings.Contains(out, "revoked") {
		t.Error(out)
	}
	s.cli(t, "card", "replace", "card", "--reason", "lost")
	contains(t, s.cli(t, sale...), "has since been revoked")
}
