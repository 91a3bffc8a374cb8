package blackbox

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestUnusablePostgresIsExplained(t *testing.T) {
	t.Parallel()
	check := func(place, want string) {
		t.Helper()
		code, out, errs := coffer(t, "store", "check", "--json", "--timeout", "1m", "--store", place)
		if code == 0 || !strings.Contains(errs, want) || strings.Contains(out+errs, "sesame") {
			t.Errorf("%s: exit code %d, want %q without the password:\n%s%s", place, code, want, out, errs)
		}
	}
	closed := freePort(t)
	for place, want := range map[string]string{
		"postgres://u:sesame@HOST/db":                  "UNREACHABLE",
		"postgresql://u@HOST/db?password=sesame":       "UNREACHABLE",
		"postgres://u:1/sesame@HOST/db":                "percent-encode",
		"postgres://u:sesame@sesame@HOST/db":           "percent-encode",
		"postgres://u:sesame%zz@HOST/db":               "invalid",
		"postgres://u:sesame@HOST/db?sslmode=perhaps":  "sslmode is invalid",
		"postgres://u:sesame@HOST/db?connections=many": "allowed: 4 to 1000",
		"postgres://u:sesame@HOST/db?prefix=a'b":       "has the prefix",
		"postgres:password=sesame":                     "not a URL",
		"pg://u:sesame@HOST/db":                        "unknown engine",
	} {
		check(strings.Replace(place, "HOST", closed, 1), want)
	}
	place := testengine.Postgres(t) + "&sslpassword=sesame"
	check(place, "NO_LEDGER")
	check(place+"&keepalives=1&keepalives_idle=30&keepalives_interval=10&keepalives_count=5", "NO_LEDGER")
	check(place+"&keepalives_idle=soon", "allowed: 0 to 32767")
	check(place+"&user=nobody", "PERMISSION")
	check(place+"&dbname=missing", "NOT_A_STORE")
	check(place+"&default_transaction_read_only=on", "READ_ONLY")

	cmd, _ := child(t, place)
	cmd.Process.Kill()
	cmd.Wait()
	log := cmd.Stderr.(*announced).String()
	contains(t, log, "no synchronous standby", "sslpassword=***")
	if strings.Contains(log, "sesame") {
		t.Errorf("the log has the password:\n%s", log)
	}
}

// A standby that missed an acknowledged reserve is promoted, first under running nodes and then without any.
func TestFailoverToAStaleStandby(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	w := startThree(t, pair.location(), "auto")
	w.fund(1)
	fails(t, exitFailed, "READ_ONLY", "store", "check", "--store", "postgres://postgres@"+pair.standby.address)
	fails(t, exitFailed, "TLS", "store", "check", "--store", w.place+"?sslmode=require")
	program(t, postgresPath, "stop", pair.standby.dir)
	program(t, postgresPath, "alone", pair.primary.dir)
	w.order(1)
	old, term := w.leader(w.nodes[0], 0)
	w.kill(old)
	w.leader(w.other(old), term) // the standby misses a term too
	w.run(old)
	pair.failOver()

	w.resend(2)
	w.waitConnected()
	server := "--server=" + w.nodes[0].url
	fails(t, exitFailed, "lacked commits that a node had seen", "audit", server)
	fails(t, exitFailed, "acknowledged commands may be missing", "audit", "--store", w.place)
	contains(t, must(t, "store", "check", "--store", w.place), "in standby")
	cases, err := w.nodes[0].client.Load().ListCases(t.Context(), &cofferv1.ListCasesRequest{})
	if err != nil || len(cases.GetCases()) != 1 || !strings.Contains(cases.String(), "STORE_RESTORED") {
		t.Errorf("cases: %v, %v", cases, err)
	}
	w.paid = w.paid[1:]
	w.resend(1)
	w.resend(8) // its expiry needs a leader
	must(t, "cluster", "live", server)
	pair.newStandby()
	w.order(3)
	w.end()

	pair.failOver()
	fails(t, exitFailed, "while no node was running", "audit", "--store", w.place)
}

// A commit that times out while it waits for the standby must not become visible, or its retry would be acknowledged.
func TestNothingIsAcknowledgedWithoutTheStandby(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	s := serve(t, pair.location())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL", "--buckets", "1")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00", "--key", "k")
	program(t, postgresPath, "stop", pair.standby.dir)
	version := func() string {
		return program(t, postgresPath, "sql", pair.primary.dir, "SELECT version FROM coffer.head")
	}
	before := version()
	c := client.New(s.url, client.WithMaxAttempts(2), client.WithAttemptTimeout(3*time.Second))
	defer c.Close()
	_, err := c.Reserve(t.Context(), &cofferv1.ReserveRequest{
		OrderId: "o", BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	})
	if after := version(); err == nil || after != before {
		t.Errorf("the reserve returned %v, and the version went from %s to %s", err, before, after)
	}
	program(t, postgresPath, "alone", pair.primary.dir)
}
