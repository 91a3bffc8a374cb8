package blackbox

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// update changes parts of a budget's policy.
func update(budget, id string, parts ledger.Changes, p ledger.Policy) ledger.Command {
	return ledger.Command{Op: ledger.OpUpdate, Budget: budgetID(budget), ID: id, Changes: parts, Policy: p}
}

// history returns a budget's changes, one per line, newest first.
func (b *bench) history(budget string, size int) (lines []string) {
	b.Helper()
	for p := (db.Page{Size: size}); ; {
		changes, next, err := b.Changes(context.Background(), budgetID(budget), p)
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		for _, c := range changes {
			line := fmt.Sprintf("%d %s %s", c.Version, c.Key, c.Op)
			for _, f := range c.Fields {
				line += fmt.Sprintf(" %s:%s>%s", f.Field, f.From, f.To)
			}
			lines = append(lines, line)
		}
		if p.Token = next; next == "" {
			return lines
		}
	}
}

// When a budget changes while in use, existing holds follow the new policy and the change history is kept.
func TestBudgetIsChangedWhileInUse(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	starts := storetest.Start.Add(time.Hour)
	c := create("spring", 2, ledger.Policy{})
	c.Policy.Starts, c.Policy.DisplayName = starts, "Spring sale"
	b.Must(c, onBudget(ledger.OpFund, "spring", "f1", 1000))
	r := b.Refused(ledger.BudgetNotStarted, reserve("spring", "early", 10))
	if want := "BUDGET_NOT_STARTED: budget spring has not started (allowed: from 2026-03-01T13:00:00.000Z on); wait until it starts, then send the next attempt"; r.Error() != want {
		t.Errorf("the refusal says %q, want %q", r.Error(), want)
	}
	b.Clock.Advance(time.Hour)
	b.Refused(ledger.BudgetNotStarted, reserve("spring", "early", 10)) // the rejection was recorded
	b.Must(withAttempt(reserve("spring", "early", 10), 2), reserve("spring", "late", 20), reserve("spring", "held", 30), reserve("spring", "gone", 40))
	b.Clock.Advance(16 * time.Minute)
	b.Must(on(ledger.OpExpire, "late", "", 0))
	b.Refused(ledger.LateCommitRejected, on(ledger.OpCommit, "late", "p", 0))

	// Only the given fields change, with immediate effect.
	got := b.Must(update("spring", "u1", ledger.ChangeLateCommit|ledger.ChangeOverCommit, ledger.Policy{LateCommit: ledger.LateReclaim, OverCommit: ledger.OverCommit{Percent: 50}, DisplayName: "no"}))
	if d := got.Definition; d.Version != 1 || d.Policy.LateCommit != ledger.LateReclaim || d.Policy.DisplayName != "Spring sale" || !d.Policy.Starts.Equal(starts) || got.Totals.Funded != 1000 {
		t.Errorf("the update leaves %+v", d)
	}
	b.Must(on(ledger.OpCommit, "late", "p", 0), on(ledger.OpCommit, "held", "p", 45))
	ends := b.Now()
	b.Must(update("spring", "u2", ledger.ChangeEnds|ledger.ChangeOverCommit, ledger.Policy{Ends: ends}))
	b.Refused(ledger.BudgetEnded, reserve("spring", "after", 10))
	b.Must(on(ledger.OpReverse, "held", "r", 5), on(ledger.OpRelease, "gone", "", 0), onBudget(ledger.OpFreeze, "spring", "z", 0))

	// Duplicates return the original result with the original policy.
	if r := b.Must(onBudget(ledger.OpFund, "spring", "f1", 1000)); !r.Replayed || r.Definition.Version != 0 || r.Definition.Policy.LateCommit != ledger.LateReject {
		t.Errorf("the first funding is answered with %+v", r.Definition)
	}
	if r := b.Must(c); !r.Replayed || r.Definition.Version != 0 || !r.Definition.Policy.Ends.IsZero() || r.Definition.Policy.LateCommit != ledger.LateReject {
		t.Errorf("the creation is answered with %+v", r.Definition)
	}
	refused := b.Refused(ledger.IdempotencyConflict, update("spring", "u2", ledger.ChangeEnds, ledger.Policy{Ends: ends.Add(time.Hour)}))
	if !slices.Equal(refused.Fields, []string{"policy.over_commit.percent", "policy.over_commit.amount_minor", "end_time"}) {
		t.Errorf("differing fields: %v", refused.Fields)
	}

	want := []string{
		"3 z FREEZE state:OPEN>FROZEN",
		"2 u2 UPDATE policy.over_commit.percent:50>0 end_time:>2026-03-01T13:16:00.000Z",
		"1 u1 UPDATE policy.late_commit:REJECT>RECLAIM policy.over_commit.percent:0>50",
	}
	for _, size := range []int{1, 2, 3, 100} {
		if got := b.history("spring", size); !slices.Equal(got, want) {
			t.Errorf("in pages of %d the history is\n%s\nwant\n%s", size, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	b.Audit() // passes even with a commit that the current over-commit policy forbids
	if r := b.replay(budgetID("spring"), time.Time{}); !r.OK() || r.Total != b.Totals(budgetID("spring")) {
		t.Errorf("replay: %+v", r)
	}
}

func TestUpdatesThatAreRefused(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	wallet := ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: budgetID("acme"), Currency: "CREDIT", Buckets: 1}
	dollars := create("dollars", 1, ledger.Policy{})
	dollars.Currency = "USD"
	b.Must(create("spring", 1, ledger.Policy{}), create("sink", 1, ledger.Policy{}), create("over", 1, ledger.Policy{}), wallet, dollars, onBudget(ledger.OpClose, "over", "c", 0))
	b.Must(update("spring", "u0", ledger.ChangeStarts, ledger.Policy{Starts: storetest.Start}))
	guarded := func(version uint64) ledger.Command {
		c := update("spring", fmt.Sprint("v", version), ledger.ChangeDisplayName, ledger.Policy{DisplayName: "x"})
		c.Version = version
		return c
	}
	sink := func(budget, to string) ledger.Command {
		return update(budget, "s", ledger.ChangeReversalSink, ledger.Policy{ReversalSink: budgetID(to)})
	}
	for _, tc := range []struct {
		name         string
		c            ledger.Command
		code         ledger.Code
		field, limit string
	}{
		{"nothing", update("spring", "n", 0, ledger.Policy{LateCommit: ledger.LateCase}), ledger.InvalidArgument, "update", ""},
		{"a closed budget", update("over", "n", ledger.ChangeLateCommit, ledger.Policy{}), ledger.BudgetIllegalState, "", ""},
		{"no budget", update("none", "n", ledger.ChangeLateCommit, ledger.Policy{}), ledger.BudgetNotFound, "budget", ""},
		{"an end before the start", update("spring", "n", ledger.ChangeEnds, ledger.Policy{Ends: storetest.Start}), ledger.InvalidArgument, "end_time", "after 2026-03-01T12:00:00.000Z"},
		{"a life of no time", update("spring", "n", ledger.ChangeMaxLifetime, ledger.Policy{}), ledger.InvalidArgument, "policy.max_lifetime", "1s to 9600h0m0s"},
		{"an older version", guarded(7), ledger.BudgetChanged, "version", "1"},
		{"a sink that is not there", sink("spring", "none"), ledger.BudgetNotFound, "policy.reversal_sink", ""},
		{"a sink of another currency", sink("spring", "dollars"), ledger.CurrencyMismatch, "policy.reversal_sink", "BRL"},
		{"itself as sink", sink("spring", "spring"), ledger.InvalidArgument, "policy.reversal_sink", "another budget, or empty for the unallocated bucket"},
		{"a wallet's sink", sink("acme", "sink"), ledger.InvalidArgument, "policy.reversal_sink", "empty"},
	} {
		if r := b.Refused(tc.code, tc.c); r.Field != tc.field || (tc.limit != "" && r.Limit != tc.limit) {
			t.Errorf("%s: %+v", tc.name, r)
		}
	}
	b.Must(guarded(1), sink("spring", "sink"), update("acme", "w", ledger.ChangeLateCommit, ledger.Policy{LateCommit: ledger.LateCase}))
	b.Audit()
}

// When a budget's limits change, usage is returned to the limits it was taken from.
func TestLimitsOfABudgetAreChanged(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	for _, name := range []string{"each", "all"} {
		l := &ledger.Limit{Tenant: "t1", Name: name, Max: 1}
		if name == "each" {
			l.By = []string{"customer"}
		}
		if _, _, err := b.Limits.Create(t.Context(), l, ledger.Caller{}); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	limits := func(id string, names ...string) ledger.Command {
		c := update("spring", id, ledger.ChangeLimits, ledger.Policy{})
		c.Limits = names
		return c
	}
	of := func(order string) ledger.Command {
		c := reserve("spring", order, 10)
		c.Attributes = []ledger.Attribute{{Name: "customer", Value: "c-17"}}
		return c
	}
	b.Must(create("spring", 2, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f", 100), limits("l1", "each"), of("a"))
	b.Refused(ledger.LimitReachedCode, of("b"))
	b.Refused(ledger.LimitNotFound, limits("l2", "each", "none"))
	b.Must(limits("l3"), of("c"), limits("l4", "all", "each"), on(ledger.OpRelease, "a", "", 0), of("d"))
	b.Refused(ledger.LimitReachedCode, of("e"))
	if got := b.history("spring", 1); got[0] != "3 l4 UPDATE limits:>all,each" || got[2] != "1 l1 UPDATE limits:>each" {
		t.Errorf("the history is %q", got)
	}
	b.Audit()
}

// Concurrent updates to different fields both apply. Of two updates based on the same version, one is rejected.
func TestUpdatesAtOnce(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 4, ledger.Policy{}))
	other := b.OpenPeer(b.Engine, store.Options{Writer: "n2"})
	parts := []struct {
		part ledger.Changes
		p    ledger.Policy
	}{
		{ledger.ChangeLateCommit, ledger.Policy{LateCommit: ledger.LateCase}},
		{ledger.ChangeDisplayName, ledger.Policy{DisplayName: "Spring"}},
		{ledger.ChangeMaxLifetime, ledger.Policy{MaxLifetime: time.Hour}},
		{ledger.ChangeAlertSpent, ledger.Policy{AlertSpent: 80}},
	}
	var wg sync.WaitGroup
	for i, u := range parts {
		wg.Go(func() {
			node := []*storetest.Store{b.Store, other}[i%2]
			if r := node.Do(update("spring", fmt.Sprint("u", i), u.part, u.p)); r.Err != nil {
				t.Error(storetest.Causes(r.Err))
			}
		})
	}
	wg.Wait()
	d, err := b.Definition(t.Context(), budgetID("spring"))
	if err != nil || d.Version != 4 || d.Policy != (ledger.Policy{LateCommit: ledger.LateCase, DisplayName: "Spring", MaxLifetime: time.Hour, AlertSpent: 80}) {
		t.Errorf("four updates leave %+v (%v)", d, err)
	}
	replies := make([]ledger.Reply, 2)
	for i, node := range []*storetest.Store{b.Store, other} {
		wg.Go(func() {
			c := update("spring", fmt.Sprint("g", i), ledger.ChangeDisplayName, ledger.Policy{DisplayName: fmt.Sprint(i)})
			c.Version = 4
			replies[i] = node.Do(c)
		})
	}
	wg.Wait()
	if replies[0].Err != nil {
		replies[0], replies[1] = replies[1], replies[0]
	}
	if replies[0].Err != nil {
		t.Errorf("both are refused: %v", replies[0].Err)
	}
	wantCode(t, ledger.BudgetChanged, replies[1].Err)
	b.Audit()
}

// allRows returns all rows of the store.
func (b *bench) allRows() []kv.KeyValue {
	return b.Rows(kv.Range{Begin: b.Keys.Prefix, End: append(slices.Clone(b.Keys.Prefix), 0xff)})
}

// text formats every field of a reply.
func (b *bench) text(r ledger.Reply) string {
	b.Helper()
	out, err := json.Marshal(r.Result)
	if err != nil {
		b.Fatal(err)
	}
	return fmt.Sprintf("%s %v", out, r.Err)
}

// previewed previews a command, checks that nothing was written, then runs it and compares the results.
func (b *bench) previewed(c ledger.Command) ledger.Reply {
	b.Helper()
	rows := b.allRows()
	p, err := b.Preview(context.Background(), c)
	if err != nil {
		b.Fatalf("preview of %s: %v", c.Op, storetest.Causes(err))
	}
	if !reflect.DeepEqual(b.allRows(), rows) {
		b.Fatalf("the preview of %s leaves a trace", c.Op)
	}
	var before ledger.Balances
	if p.Before != nil {
		before = b.Totals(p.Before.ID)
	}
	got := b.Do(c)
	if says, does := b.text(p.Reply), b.text(got); says != does {
		b.Fatalf("the preview of %s says\n%s\nand it does\n%s", c.Op, says, does)
	}
	if p.Before != nil && (p.Before.Total != before || p.After.Total != b.Totals(p.After.ID)) {
		b.Fatalf("the preview of %s says %+v and %+v; there were %+v and are %+v", c.Op, p.Before.Total, p.After.Total, before, b.Totals(p.After.ID))
	}
	return got
}

func TestPreview(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.previewed(create("spring", 4, ledger.Policy{}))
	b.previewed(onBudget(ledger.OpFund, "spring", "f", 100))
	for _, c := range []ledger.Command{
		reserve("spring", "a", 70), // more than any bucket has
		on(ledger.OpCommit, "a", "p", 0), on(ledger.OpCommit, "a", "p", 0), on(ledger.OpReverse, "a", "r", 10),
		reserve("spring", "b", 70), reserve("spring", "b", 70), reserve("none", "c", 1), on(ledger.OpRelease, "d", "", 0),
		onBudget(ledger.OpDefund, "spring", "d", 500), reshard("spring", "up", 9), update("spring", "u", ledger.ChangeDisplayName, ledger.Policy{DisplayName: "Spring"}),
		{Op: ledger.OpReserve, Key: orderKey("e")},
	} {
		b.previewed(c)
	}
	p, err := b.Preview(t.Context(), reserve("spring", "f", 30))
	if err != nil || p.Err != nil || p.Result.Outcome.Held != 30 || p.Before.Total.Available != 40 || p.After.Total != (ledger.Balances{Funded: 100, Available: 10, Reserved: 30, Committed: 70, Reversed: 10}) {
		t.Errorf("%+v, %v", p, err)
	}
	b.Audit()
}

// Updating a wallet preserves its grants and its create-only fields.
func TestChangedWalletKeepsItsGrants(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	for _, c := range []ledger.Command{
		wallet("acme", ledger.Policy{DebtCap: 10, RefundGrace: time.Hour}), onBudget(ledger.OpFund, "acme", "f", 100), grant("g", 10, 0, time.Minute),
		job(ledger.OpCharge, "a", 30), update("acme", "u", ledger.ChangeDisplayName, ledger.Policy{DisplayName: "Acme"}), grant("h", 20, 0, time.Hour),
		job(ledger.OpHold, "b", 15),
	} {
		if got := b.previewed(c); got.Err != nil {
			t.Errorf("%s: %v", c.Op, got.Err)
		}
	}
	def, err := b.Budget(t.Context(), budgetID("acme"))
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if p := def.Policy; p.DebtCap != 10 || p.RefundGrace != time.Hour || p.DisplayName != "Acme" {
		t.Errorf("%+v", p)
	}
	if got := b.grants(); got != "g 0 h 5 " {
		t.Errorf("grants: %s", got)
	}
	again := b.Do(update("acme", "u", ledger.ChangeDisplayName, ledger.Policy{DisplayName: "Acme"}))
	if again.Err != nil || !again.Result.Replayed || again.Result.Definition.Policy.RefundGrace != time.Hour {
		t.Errorf("a repeat answers %+v", again)
	}
	b.Must(grant("i", 7, 0, time.Minute))
	b.Clock.Advance(2 * time.Minute)
	b.previewed(onBudget(ledger.OpFund, "acme", "late", 1)) // expired grants are excluded
	b.expireGrants()
	b.Audit()
}
