package blackbox

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// costOfMonth returns the mean reads and bytes of 30 days' usage by member. They depend on where the period's ends fall
// among the spans, so it takes the mean of several periods.
func costOfMonth(t *testing.T, charges int) (reads, bytes int64) {
	t.Helper()
	const month, periods = 30 * 24 * time.Hour, 20
	w := newLargeTeam(t, storetest.New(t))
	began, blockInterval := w.Now(), 25*month/time.Duration(charges)
	w.meter(charges+25*periods, month+periods*blockInterval)
	w.total()

	before := w.counter.BytesRead()
	for i := range periods {
		q := w.byMember()
		q.From = began.Add(time.Duration(i) * blockInterval)
		q.Cutoff = q.From.Add(month - time.Second)

		var got usageAnswer
		reads += w.reads(func() { got = w.fromTotals(q) })
		w.expect("pages", got.pages, 1)
		w.expect("one member's usage", got.totals["member-07"], []int{charges / 20, 30 * charges / 20})
	}
	return reads / periods, (w.counter.BytesRead() - before) / periods
}

func wantFlatUsageCost(t *testing.T, few int) {
	t.Helper()
	fewReads, fewBytes := costOfMonth(t, few)
	reads, bytes := costOfMonth(t, 10*few)
	t.Logf("%d charges: %d reads and rows, %d bytes; ten times as many: %d, %d", few, fewReads, fewBytes, reads, bytes)

	if reads > 2*fewReads {
		t.Errorf("ten times the charges take %d reads and rows, want at most twice %d", reads, fewReads)
	}
	if bytes > 2*fewBytes {
		t.Errorf("ten times the charges take %d bytes, want at most twice %d", bytes, fewBytes)
	}
}

func TestUsageTotalsCostAPage(t *testing.T) {
	t.Parallel()
	t.Run("6,000 charges", func(t *testing.T) { wantFlatUsageCost(t, 600) })

	// COFFER_TEST_CHARGES=300000 is a month of seven calls a minute, and takes minutes.
	t.Run("more charges", func(t *testing.T) {
		long.Test(t)
		charges, err := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_CHARGES"), "30000"))
		if err != nil {
			t.Fatal(err)
		}
		wantFlatUsageCost(t, charges/10)
	})
}

func TestUsageTotalsAreCheapToKeep(t *testing.T) {
	t.Parallel()
	const calls = 1025
	w := newLargeTeam(t, storetest.New(t))
	w.meter(250, 250*time.Minute/7)
	w.follow()
	w.expect("rows for a small wallet", w.queuedLeaves()+len(w.spans()), 0)

	w.meter(calls-250, (calls-250)*time.Minute/7)
	w.follow()
	w.expect("queued leaves", w.queuedLeaves(), 4)

	before := w.counter.Counts()
	w.follow()
	used, size := w.counter.Counts().Sub(before), 0
	for _, row := range w.spans() {
		size += len(row.Key) + len(row.Value)
	}

	t.Logf("%d calls: %d reads, %d writes, %d bytes kept", calls, used.Reads(), used.Writes(), size)
	w.expect("spans", len(w.spans()), 4)
	w.expect("a call takes at most 1.1 reads", used.Reads() <= calls*11/10, true)
	w.expect("a call takes at most 0.02 writes", used.Writes() <= calls/50, true)
	w.expect("a call keeps at most 4 bytes", size <= 4*calls, true)
}

func TestUsageTotalsLeaveOutManyValues(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	w.each(0, 2*leafEntries, func(i int) ledger.Command {
		c := w.newCall(ledger.OpCharge, 1)
		c.Attributes = append(c.Attributes,
			ledger.Attribute{Name: "request", Value: fmt.Sprint("unique-", i)},
			ledger.Attribute{Name: "session", Value: fmt.Sprint(strings.Repeat("long", 25), i/2)})
		if i > leafEntries+200 {
			c.Attributes = append(c.Attributes, ledger.Attribute{Name: fmt.Sprint("tag", i), Value: "set"})
		}
		return c
	})
	w.total()

	for text, rows := range map[string]int{"member-07": 1, "unique-": 0, "longlong": 0, "tag": 0} {
		w.expect("rows with "+text, w.spansWith(text), rows)
	}
	q := w.byMember()
	for _, q.attribute = range []string{"member", "request", "session", "tag900"} {
		w.compare("with many values", q)
	}
}

func TestUsageTotalsAreBuiltFromHistory(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	w.meter(525, time.Hour)
	for i := range 9 { // more buckets before the wallet's than one step of the backfill visits
		w.Must(storetest.Create(fmt.Sprint("campaign-", i), 32, ledger.Policy{}))
	}

	for i, step := range []struct {
		name string
		run  func()
	}{
		{"a reindex", func() { w.check(w.Lists.DropTotals(t.Context())) }},
		{"a restore", func() {
			_, _, err := w.Cluster.NextIncarnation(t.Context())
			w.check(err)
		}},
	} {
		step.run()
		w.expect("spans right after "+step.name, len(w.spans()), 0)

		w.total()
		w.expect("spans of the idle wallet after "+step.name, len(w.spans()), 2+i)
		w.expectTotalled("in the idle wallet after " + step.name)

		w.meter(275, time.Hour)
		w.total()
		w.expect("spans after "+step.name, len(w.spans()), 3+i)
		w.expectTotalled("after " + step.name)
	}
}

func TestUsageTotalsSurviveFaults(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it injects faults")
	w := newLargeTeam(t, storetest.New(t))
	w.meter(800, time.Hour)
	w.follow()

	w.base.NextCommits(embedded.FaultUnknownLanded, embedded.FaultUnknownLost, embedded.FaultConflict)
	w.total()
	w.expect("spans", len(w.spans()), 3)
	w.expectTotalled("after unknown commits")

	row := w.spans()[1]
	w.Set(row.Key, []byte(strings.Replace(string(row.Value), "member-07", "member-08", 1)))
	w.expectTotalled("beside a damaged row")
}

// No charge is left in the store, so only the archive leads to the totals.
func TestUsageTotalsForgetArchivedNames(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	began := w.Now()
	w.meter(525, time.Hour)
	w.total()
	w.Clock.Advance(48 * time.Hour)
	w.ArchiveBudget("team", time.Hour)
	w.expect("rows with a name after archiving", w.spansWith("member-07"), 2)

	w.sweep(began.Add(time.Minute))
	w.expect("rows with a name after a sweep of the first charges", w.spansWith("member-07"), 1)

	w.erase(7)
	w.total()
	w.expect("rows with a name after the erasure", w.spansWith("member-07"), 0)
}

// overtakenEngine runs a function once, before the first transaction that sets a key with a prefix can commit.
type overtakenEngine struct {
	kv.Store
	prefix   string
	overtake func()
}

func (e *overtakenEngine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	return overtakenTx{tx, e}, err
}

type overtakenTx struct {
	kv.Tx
	engine *overtakenEngine
}

func (tx overtakenTx) Set(key, value []byte) {
	if overtake := tx.engine.overtake; overtake != nil && strings.HasPrefix(string(key), tx.engine.prefix) {
		tx.engine.overtake = nil
		overtake()
	}
	tx.Tx.Set(key, value)
}

func TestUsageTotalsYieldToASweep(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	w.meter(275, time.Hour)
	w.follow()

	engine := &overtakenEngine{w.base.Engine, string(w.Keys.Sums().Uint(17)), func() { w.sweep(w.Now()) }}
	_, _, err := w.OpenPeer(engine, store.Options{}).Lists.Follow(t.Context())
	w.check(err)

	w.expect("rows with a name", w.spansWith("member-"), 0)
	w.expectTotalled("after the sweep")
}

// A cart can change the attributes of an order that is paid and already lies in a span.
func TestUsageTotalsLeaveOutOrders(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	w.buy()
	w.meter(525, time.Hour)
	w.total()

	w.expect("rows with the order's attribute", w.spansWith("buyer"), 0)
	w.expect("the order's total", w.fromTotals(w.byMember()).totals["buyer"], []int{1, 70})
	w.expectTotalled("beside an order")
}

func TestUsageAddsNoKeyAndNoRead(t *testing.T) {
	t.Parallel()

	cost := func(statesUsage bool) (reads int64, keys int) {
		w := newLargeTeam(t, storetest.New(t))
		w.statesUsage = statesUsage
		reads = w.reads(func() { w.meter(50, time.Hour) })
		return reads, len(w.base.Rows(kv.Range{End: []byte{0xff}}))
	}

	plainReads, plainKeys := cost(false)
	if reads, keys := cost(true); reads != plainReads || keys != plainKeys {
		t.Errorf("50 calls with usage take %d reads and leave %d keys, and %d and %d without", reads, keys, plainReads, plainKeys)
	}
}
