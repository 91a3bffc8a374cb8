package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// exportOf returns a function that lists the rows of an export.
func exportOf[T any](m *mall, read func(context.Context, reports.Query, func(T) error) error, show func(T) string) func(reports.Query) []string {
	return func(q reports.Query) (rows []string) {
		m.check(read(m.t.Context(), q, func(row T) error {
			rows = append(rows, show(row))
			return nil
		}))
		return rows
	}
}

// There are more files than a reader keeps open, and more wallets than a page has.
func TestExportsReadEachFileOnce(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const days, day = 40, 24 * time.Hour
	m := newMall(t, storetest.New(t), 2)
	period := m.sellInSteps(days, day, 20, 600)

	q := reports.Query{Tenant: "t1", Period: period}
	q.From, q.Cutoff = q.From.Add(time.Hour), q.Cutoff.Add(-day-time.Hour)

	searches := 0
	r := m.OpenPeer(m.Engine, store.Options{Archive: searchedFiles{m.files, &searches}}).Reports()
	showLedger := func(l *reports.Ledger) string {
		text := fmt.Sprint(l.Span)
		m.check(l.Scan(func(b *ledger.Block) error {
			text += fmt.Sprint(b.First, b.Time, b.Entries[0].After)
			return nil
		}))
		return text
	}
	sales := func(ctx context.Context, q reports.Query, visit func(*reports.Sale) error) error {
		return r.Sales(ctx, q, false, visit)
	}
	exports := []struct {
		name     string
		ofOrders bool
		rows     func(reports.Query) []string
	}{
		{"entries", false, exportOf(m, r.Ledgers, showLedger)},
		{"journal", false, exportOf(m, r.Journal, func(d *reports.JournalDay) string { return fmt.Sprint(d.Budget.ID, d.Date, *d.Day) })},
		{"balances", false, exportOf(m, r.Balances, func(b *reports.Balance) string { return fmt.Sprint(b.Wallet.ID, b.Balances) })},
		{"roll-forward", false, exportOf(m, r.RollForward, func(row *report.Row) string { return fmt.Sprint(row.Group, row.Figures) })},
		{"orders", true, exportOf(m, r.Orders, func(o *reports.Order) string { return fmt.Sprint(o.Key, o.Attempt.Attributes) })},
		{"sales", true, exportOf(m, sales, func(s *reports.Sale) string { return fmt.Sprint(s.Order, s.Paid, *s.Sale) })},
		{"shares", true, exportOf(m, r.Shares, func(p *reports.Part) string { return fmt.Sprint(p.Order.Key, p.Part) })},
	}

	stored := map[string][]string{}
	for _, e := range exports {
		stored[e.name] = e.rows(q)
	}
	m.expect("the sales", len(stored["sales"]), 20*(days-2))

	m.archiveInSteps(period, day)
	m.expect("the files", m.scanner.Status().Files, 2*days)

	for _, e := range exports {
		m.files.opens.Store(0)
		searches = 0
		got, want, allowed := e.rows(q), stored[e.name], int64(2*days)

		if e.ofOrders {
			slices.Sort(got)
			slices.Sort(want)
			allowed += 4 // for the blocks that give each budget's position
		}
		m.expect(e.name, got, want)

		opens := m.files.opens.Load()
		t.Logf("%s: %d opens, %d searches", e.name, opens, searches)
		if opens > allowed {
			t.Errorf("%s: files were opened %d times, want at most %d", e.name, opens, allowed)
		}
		if searches > 2*days {
			t.Errorf("%s: orders were read %d times, want at most %d", e.name, searches, 2*days)
		}
	}
}
