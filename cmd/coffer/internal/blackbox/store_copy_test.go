package blackbox

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// engineTour returns empty stores on PostgreSQL, FoundationDB and the embedded engine, which also stands in for those
// that the test run lacks.
func engineTour(t *testing.T) []string {
	t.Helper()
	tour := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	if os.Getenv("COFFER_TEST_POSTGRES") != "" {
		tour[0] = testengine.Postgres(t)
	}
	if cluster := testengine.Cluster(); cluster != "" {
		_, prefix := testengine.Open(t)
		tour[1] = fmt.Sprintf("fdb:%s?prefix=%s", cluster, prefix)
	}
	return tour
}

// tableRows returns the rows of a stopped ledger by key, except for its metadata and heartbeats.
func tableRows(t *testing.T, store string) map[string]string {
	t.Helper()
	loc, err := storage.Parse(store)
	if err != nil {
		t.Fatal(err)
	}
	engine, err := loc.Open(t.Context(), true)
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	prefix := cmp.Or(loc.Prefix, "coffer")
	all := map[string]string{}
	err = kv.Read(t.Context(), engine, kv.Options{Timeout: patience}, func(r kv.Reader) error {
		rows, _, err := r.Range(schema.Key(prefix).All(), kv.RangeOptions{}).Wait()
		for _, row := range rows {
			if key := string(row.Key[len(prefix):]); key[1] != 'M' && key[1] != 'H' {
				all[key] = string(row.Value)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// newRows returns a stopped ledger with the kinds of rows that the last release lacks.
func newRows(t *testing.T) string {
	t.Helper()
	store := t.TempDir()
	s, as := serveRoles(t, store, "operator")
	for _, line := range []string{
		"key create web --role checkout",
		"card sell --wallet card --amount 50.00 --currency BRL",
		"wallet create friend --currency BRL",
		"wallet transfer card friend --amount 1.00",
		"order hold cart --revision 1 --total 50.00 --benefit b,wallet=card,amount=5.00",
		"order commit cart --revision 1 --payment p --payment-amount 45.00",
		"campaign create ONE --currency BRL",
		"code create ONE HELLO --per-customer 1",
		"usage import " + csvFile(t, "code,customer\nHELLO,c-1\nHELLO,c-2\n"),
		"code pause HELLO",
		"wallet import " + csvFile(t, "wallet,balance,currency\nmoved,1,BRL\n"),
		"customer erase c-1 --id ticket",
	} {
		as("operator", line)
	}
	s.end(t)

	keys := schema.Keys{Prefix: []byte(schema.DefaultPrefix)} // only a login at a provider writes this row
	put(t, store, map[string]string{string(keys.Aliases("ana")): string(schema.EncodeAliases([]string{"ana"}))})
	return store
}

// The store of the last release and a new one together have rows in every table. On each engine, they have the same
// audit and the same rows, which include the heads of the hash chains.
func TestCopyKeepsEveryKindOfRow(t *testing.T) {
	long.Test(t)
	t.Parallel()
	releases, _ := filepath.Glob(repoRoot + "/node/internal/blackbox/testdata/released/*/rows.txt")
	byVersion := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) } // 0.10.0 follows 0.9.0
	text, err := os.ReadFile(slices.MaxFunc(releases, byVersion))
	if err != nil {
		t.Fatal(err)
	}
	released := map[string]string{}
	for line := range strings.Lines(string(text)) {
		k, v, _ := strings.Cut(strings.TrimSpace(line), " ")
		key, _ := hex.DecodeString(k)
		value, _ := hex.DecodeString(v)
		released["coffer"+string(key)] = string(value)
	}
	old := t.TempDir()
	put(t, old, released)
	copied := map[string]bool{"M": true, "H": true} // see tableRows
	for _, store := range []string{old, newRows(t)} {
		for key := range copyThroughEngines(t, store) {
			copied[key[1:2]] = true
		}
	}
	sources, _ := filepath.Glob(repoRoot + "/ledger/store/schema/*.go")
	declared := map[string]bool{}
	for _, path := range sources {
		source, _ := os.ReadFile(path)
		for _, m := range regexp.MustCompile(`\b[tT]able[A-Z]\w*\s+= "(.)"`).FindAllSubmatch(source, -1) {
			declared[string(m[1])] = true
		}
	}
	if !maps.Equal(copied, declared) {
		t.Errorf("the tables %s were copied, want %s", slices.Sorted(maps.Keys(copied)), slices.Sorted(maps.Keys(declared)))
	}
}

// copyThroughEngines moves a ledger from engine to engine, and returns its rows.
func copyThroughEngines(t *testing.T, from string) map[string]string {
	t.Helper()
	audit, rows := must(t, "audit", "--verbose", "--store", from), tableRows(t, from)
	checkAudit(t, audit)
	for _, to := range engineTour(t) {
		t.Log(must(t, "store", "copy", from, to, "--silence", "1ms"))
		if got := must(t, "audit", "--verbose", "--store", to); got != audit {
			t.Errorf("the audit of %s:\n%s\nwant:\n%s", to, got, audit)
		}
		if got := tableRows(t, to); !maps.Equal(got, rows) {
			t.Errorf("the %d rows of %s differ from the original's %d", len(got), to, len(rows))
		}
		from = to
	}
	return rows
}

// A subscriber and a webhook that are behind at each move get every event, under one ID.
func TestCopyLosesNoEvent(t *testing.T) {
	long.Test(t)
	t.Parallel()
	var delivered sync.Map
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		delivered.Store(r.Header.Get(receiver.HeaderID), true)
	}))
	defer hook.Close()
	f := &follower{at: map[uint64]string{}, events: map[string]string{}}
	var unread, all []string
	var heads string
	stores := append([]string{t.TempDir()}, engineTour(t)...)
	for i, store := range stores {
		if i > 0 {
			t.Log(must(t, "store", "copy", stores[i-1], store))
			fails(t, exitFailed, "SEALED: ", "serve", "--store", stores[i-1], "--listen", "127.0.0.1:0")
		}
		s := serveEnv(t, store, []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true"})
		c := client.New(s.url, client.WithAttemptTimeout(patience))
		replay := func() string {
			out := s.cli(t, "ledger", "replay", "ONE", "--json")
			return decode[struct{ Buckets []struct{ HeadHash string } }](t, out).Buckets[0].HeadHash
		}
		if i == 0 {
			s.cli(t, "events", "sinks", "create", "shop", "--webhook", hook.URL)
			s.cli(t, "campaign", "create", "ONE", "--currency", "BRL")
			s.cli(t, "campaign", "fund", "ONE", "--amount", "100.00")
		} else {
			s.cli(t, "events", "sinks", "resume", "shop")
			if got := replay(); got != heads || got == "" {
				t.Errorf("the chain's head on %s is %q, want %q", store, got, heads)
			}
		}
		prepare(t, c, i)
		unread = append(unread, reserve(t, c, fmt.Sprint("first", i), 5)...)
		f.follow(t, c, unread)
		all = append(all, unread...)
		(&follower{at: map[uint64]string{}, events: f.events}).follow(t, c, all) // a new subscriber
		for id, subject := range f.events {
			until(t, "the webhook gets "+subject, func() bool { _, ok := delivered.Load(id); return ok })
		}
		s.cli(t, "events", "sinks", "pause", "shop", "--reason", "to fall behind")
		unread = reserve(t, c, fmt.Sprint("last", i), 5)
		s.cli(t, "order", "hold", "cart", "--revision", fmt.Sprint(i+1), "--total", fmt.Sprint(50+i), "--benefit", fmt.Sprint("b,budget=ONE,amount=", i+1))
		heads = replay()
		checkAudit(t, s.cli(t, "audit"))
		c.Close()
		s.end(t)
	}
	if subjects := slices.Compact(slices.Sorted(maps.Values(f.events))); len(subjects) != len(f.events) {
		t.Errorf("%d events have %d IDs", len(subjects), len(f.events))
	}
}

func TestCopyRefusals(t *testing.T) {
	t.Parallel()
	from, to := newLedger(t), t.TempDir()
	fails(t, exitUsage, "two different stores", "store", "copy", from, "embedded:"+from)
	fails(t, exitUsage, "--force has no effect", "store", "copy", from, to, "--force")
	fails(t, exitFailed, "NOT_A_STORE", "store", "copy", to, from)
	fails(t, exitFailed, "already has a ledger", "store", "copy", from, newLedger(t))
	s := serve(t, from)
	fails(t, exitFailed, "IN_USE", "store", "copy", from, to)
	s.end(t)

	first := must(t, "store", "copy", from, to)
	if again := must(t, "store", "copy", from, to); again != first || strings.Contains(first, "standby") {
		t.Errorf("the copy says:\n%s\nand then:\n%s", first, again)
	}
	fails(t, exitFailed, "for which the source was sealed", "store", "copy", from, t.TempDir())
	fails(t, exitFailed, "for which the source was sealed", "store", "copy", from, t.TempDir(), "--abort")
	fails(t, exitFailed, "no unfinished copy", "store", "copy", from, to, "--abort")
	fails(t, exitFailed, "already has a ledger", "store", "copy", to, from)
	fails(t, exitFailed, "not the sealed source", "store", "copy", to, from, "--abort", "--force")
	fails(t, exitFailed, "SEALED", "store", "incarnation", "--store", from, "--next")

	must(t, "store", "copy", from, to, "--abort", "--force")
	rehearsal := t.TempDir()
	contains(t, must(t, "store", "copy", from, rehearsal), "standby")
	contains(t, must(t, "store", "check", "--store", rehearsal), "it is a copy in standby")
}
