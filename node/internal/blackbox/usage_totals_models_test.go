package blackbox

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// meterAgents holds calls, settles 30 of each for a large model, and a day later 10 for a small one. It then refunds 15 of
// every fourth call. So the parts of a call lie in different spans.
func (w *largeTeam) meterAgents(calls int) {
	settle := func(call int, amount int64, model string) ledger.Command {
		c := onCall(ledger.OpSettle, call, amount)
		c.ID, c.Partial = model, model == "large"
		c.Usage = &ledger.ModelUsage{Model: model, Tokens: ledger.Tokens{Input: 100 * amount, CostMicros: 7 * amount}}
		return c
	}

	w.each(0, calls, func(int) ledger.Command {
		c := w.newCall(ledger.OpHold, 50)
		c.TTL = 48 * time.Hour
		return c
	})
	w.each(0, calls, func(i int) ledger.Command { return settle(i+1, 30, "large") })
	w.Clock.Advance(24 * time.Hour)
	w.each(0, calls, func(i int) ledger.Command { return settle(i+1, 10, "small") })
	w.Clock.Advance(24 * time.Hour)
	w.each(0, calls/4, func(i int) ledger.Command {
		c := onCall(ledger.OpRefund, 4*(i+1), 15)
		c.ID = "correction"
		return c
	})
}

func TestStoredTotalsCountEachSettlementForItsModel(t *testing.T) {
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	began := w.Now()
	w.meterAgents(800)

	byModel := w.byMember()
	byModel.attribute = ledger.ModelAttribute
	byDay, later := byModel, byModel
	byDay.zone = time.UTC
	later.From = began.Add(time.Hour)

	queries := []usageQuery{byModel, byDay, later, w.byMember()}
	var untotalled []usageAnswer
	for _, q := range queries {
		untotalled = append(untotalled, w.fromTotals(q))
	}

	// The 200 refunds take 10 each from the small model, and 5 from the large one.
	w.expect("credits", fmt.Sprint(untotalled[0].totals), "map[large:[800 23000] small:[800 6000]]")
	w.expect("costs of the small model", untotalled[0].tokens["small"].CostMicros, int64(800*70))
	w.expect("credits after the first day", fmt.Sprint(untotalled[2].totals), "map[large:[200 -1000] small:[800 6000]]")

	w.total()
	w.expect("the totals have the small model", w.spansWith("small") > 0, true)
	for i, q := range queries {
		got, want := w.fromTotals(q), untotalled[i]
		if !maps.Equal(got.totals, want.totals) || !maps.Equal(got.tokens, want.tokens) {
			t.Errorf("query %d:\n got %v\nwant %v", i, got, want)
		}
	}

	// The member has the calls 4, 24, 44 and so on, which all have a refund.
	byModel.pageSize = 20
	ofMember := views.Grouping{By: ledger.ModelAttribute, Where: ledger.Attribute{Name: "member", Value: "member-04"}}
	filtered := w.sumPages(byModel, func(p db.Page) (*views.Statement, string, error) {
		return w.StatementTotals(t.Context(), byModel.StatementQuery, ofMember, nil, p)
	})
	w.expect("credits of one member", fmt.Sprint(filtered.totals), "map[large:[40 1000] small:[40 0]]")
	w.expect("the filter reads in pages", filtered.pages > 1, true)
}

// Format 9 has totalled a charge under its first model. Later totals are right, and a raise keeps them.
func TestMigrationDiscardsTotalsOfFormat9(t *testing.T) {
	t.Parallel()
	base := storetest.NewAtFormat(t, schema.OldestFormat)
	w := newLargeTeam(t, base)
	w.meter(300, time.Hour)
	w.total()

	base.RaiseFormat()
	w.expect("totals after the raise", len(w.spans()), 1)

	base.Tamper(func(tx kv.Tx) { base.Cluster.SetFormat(tx, 1, 9) })
	base.OpenPeer(base.Engine, store.Options{Migration: migrate.Options{Offline: true}})
	w.expect("totals after the migration", len(w.spans()), 0)

	w.total()
	w.expect("rebuilt totals", len(w.spans()), 1)
}
