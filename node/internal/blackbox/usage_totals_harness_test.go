package blackbox

import (
	"bytes"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// leafEntries is the number of entries in the shortest span that is totalled.
const leafEntries = 512

// largeTeam is a mall with one large wallet.
type largeTeam struct {
	*mall
	wallet ledger.BudgetID
	calls  int
	// statesUsage makes each settlement name one of two models, and its tokens.
	statesUsage bool
}

func newLargeTeam(t *testing.T, base *storetest.Store) *largeTeam {
	t.Helper()
	w := &largeTeam{mall: newMall(t, base, 2), wallet: storetest.Budget("team")}
	create := storetest.Create("team", 1, ledger.Policy{LateCommit: ledger.LateReclaim})
	create.Kind = ledger.KindWallet
	w.Must(create, storetest.OnBudget(ledger.OpFund, "team", "pack", 1<<40))
	return w
}

func onCall(op ledger.Op, call int, amount int64) ledger.Command {
	return ledger.Command{Op: op, Key: ledger.ChargeKey("t1", fmt.Sprint("call-", call)), Amount: amount}
}

// newCall returns a charge or a hold of one of 20 members.
func (w *largeTeam) newCall(op ledger.Op, amount int64) ledger.Command {
	w.calls++
	c := onCall(op, w.calls, amount)
	c.Budget, c.Currency = w.wallet, "BRL"
	c.Attributes = []ledger.Attribute{
		customerNumber(w.calls % 20),
		{Name: "member", Value: fmt.Sprintf("member-%02d", w.calls%20)},
		{Name: "model", Value: fmt.Sprint("model-", w.calls%3)},
	}
	if op == ledger.OpHold {
		c.TTL = 15 * time.Minute
	}
	return c
}

// meter holds and settles calls of 30 each, evenly over a period.
func (w *largeTeam) meter(calls int, period time.Duration) {
	const perBlock = 25
	for range calls / perBlock {
		var cmds []ledger.Command
		for range perBlock {
			cmds = append(cmds, w.newCall(ledger.OpHold, 50))
			cmds = append(cmds, w.settlement())
		}
		for _, applied := range w.Batch(ledger.BucketID{Budget: w.wallet}, cmds...) {
			w.check(applied.Err)
		}
		w.Clock.Advance(period * perBlock / time.Duration(calls))
	}
}

func (w *largeTeam) settlement() ledger.Command {
	c := onCall(ledger.OpSettle, w.calls, 30)
	if w.statesUsage {
		tokens := ledger.Tokens{Input: 1200, Output: 31, CacheRead: 7, CacheWrite: 1}
		c.Usage = &ledger.ModelUsage{Model: fmt.Sprint("used-", w.calls%2), Tokens: tokens}
	}
	return c
}

// buy pays 70 for an order of the member "buyer".
func (w *largeTeam) buy() {
	key := ledger.OrderKey{Tenant: "t1", Order: "order"}
	cart := &ledger.OrderCommand{Revision: 1, Total: new(int64(70)), Lines: oneLine(70), Currency: "BRL", Benefits: []ledger.CartBenefit{
		{Key: "credit", Budget: w.wallet, Wallet: true, Amount: 70, Currency: "BRL"},
	}}
	for _, c := range []ledger.Command{
		{Op: ledger.OpHoldOrder, Key: key, TTL: time.Hour, Order: cart, Attributes: []ledger.Attribute{{Name: "member", Value: "buyer"}}},
		{Op: ledger.OpCommitOrder, Key: key, ID: "payment", Order: &ledger.OrderCommand{Revision: 1, Paid: true}},
	} {
		w.check(w.exec.DoAll(w.t.Context(), []ledger.Command{c})[0].Err)
	}
}

func (w *largeTeam) queuedLeaves() int { return len(w.base.Rows(w.Keys.Sums().Uint(16).All())) }

func (w *largeTeam) spans() []kv.KeyValue { return w.base.Rows(w.Keys.Sums().Uint(17).All()) }

// spansWith counts the rows of totals that contain a text.
func (w *largeTeam) spansWith(text string) (n int) {
	for _, row := range w.spans() {
		if bytes.Contains(row.Value, []byte(text)) {
			n++
		}
	}
	return n
}

// total runs the follower until it has totalled all that it will.
func (w *largeTeam) total() {
	for w.follow(); w.queuedLeaves() > 0; w.follow() {
		w.Clock.Advance(time.Minute)
	}
}

type usageQuery struct {
	views.StatementQuery
	attribute string
	zone      *time.Location
	pageSize  int
}

func (w *largeTeam) byMember() usageQuery {
	q := views.StatementQuery{Wallet: w.wallet, ByCharge: true, WithArchive: true}
	return usageQuery{StatementQuery: q, attribute: "member", pageSize: db.MaxPageSize}
}

// usageAnswer is the sum of all pages.
type usageAnswer struct {
	// totals holds the count and the amount, by date and value.
	totals map[string][2]int64
	tokens map[string]ledger.Tokens
	// heading is the period and the balances, or the rejection.
	heading string
	pages   int
}

func (w *largeTeam) sumPages(q usageQuery, read func(db.Page) (*views.Statement, string, error)) usageAnswer {
	w.t.Helper()
	a := usageAnswer{totals: map[string][2]int64{}, tokens: map[string]ledger.Tokens{}}
	for p := (db.Page{Size: q.pageSize}); a.pages == 0 || p.Token != ""; a.pages++ {
		v, next, err := read(p)
		if err != nil {
			return usageAnswer{heading: storetest.WantCode(w.t, ledger.Gone, err).Error()}
		}

		p.Token, a.heading = next, fmt.Sprint(v.From, v.Cutoff, v.Opening, v.Closing, v.ArchiveOmitted)
		for _, t := range append(v.Totals, q.totalsOfRows(v)...) {
			sum := a.totals[t.Date+t.Value]
			a.totals[t.Date+t.Value] = [2]int64{sum[0] + t.Count, sum[1] + t.Spent}
			a.tokens[t.Date+t.Value] = a.tokens[t.Date+t.Value].Plus(t.Tokens)
		}
	}

	// A charge may be cancelled on a later page, and then has no row.
	for key, sum := range a.totals {
		if sum == [2]int64{} && a.tokens[key] == (ledger.Tokens{}) {
			delete(a.totals, key)
			delete(a.tokens, key)
		}
	}
	return a
}

func (q usageQuery) totalsOfRows(v *views.Statement) (totals []views.StatementTotal) {
	for _, row := range v.Rows {
		t := views.StatementTotal{Value: ledger.AttributeValue(v.Attributes[row.Seq], q.attribute), Count: 1, Spent: -row.Delta.Available}
		usage := v.Usage[row.Seq]
		if t.Tokens = usage.Tokens; q.attribute == ledger.ModelAttribute && usage.Model != "" {
			t.Value = usage.Model
		}
		if q.zone != nil {
			t.Date = row.Time.In(q.zone).Format(time.DateOnly)
		}
		if row.Order != "" {
			totals = append(totals, t)
		}
	}
	return totals
}

func (w *largeTeam) fromTotals(q usageQuery) usageAnswer {
	w.t.Helper()
	return w.sumPages(q, func(p db.Page) (*views.Statement, string, error) {
		return w.StatementTotals(w.t.Context(), q.StatementQuery, views.Grouping{By: q.attribute}, q.zone, p)
	})
}

func (w *largeTeam) fromScan(q usageQuery) usageAnswer {
	w.t.Helper()
	q.pageSize = db.MaxPageSize
	return w.sumPages(q, func(p db.Page) (*views.Statement, string, error) {
		return w.QueryStatement(w.t.Context(), q.StatementQuery, p)
	})
}

// compare requires the answer of the scan. It reports whether the totals have saved at least 100 reads.
func (w *largeTeam) compare(stage string, q usageQuery) (saved bool) {
	w.t.Helper()
	var got, want usageAnswer
	scanReads := w.reads(func() { want = w.fromScan(q) })
	reads := w.reads(func() { got = w.fromTotals(q) })

	if got.heading != want.heading || !maps.Equal(got.totals, want.totals) || !maps.Equal(got.tokens, want.tokens) {
		w.t.Fatalf("%s, %+v in %s:\n got %v\nwant %v", stage, q, q.zone, got, want)
	}
	return reads+100 <= scanReads
}

// expectTotalled requires that the usage by member is right, and comes from totals.
func (w *largeTeam) expectTotalled(stage string) {
	w.t.Helper()
	w.expect("the totals are used "+stage, w.compare(stage, w.byMember()), true)
}
