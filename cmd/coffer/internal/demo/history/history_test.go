//go:build long

package history

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestMain(m *testing.M) { testengine.Main(m) }

// figures are the counts and amounts of a history.
type figures struct {
	orders, toCollect, owing, cards, teams int
	// The prices of what was sold last month.
	cardsSold, creditsSold int64
}

// The history is whole on any day, from the shortest to the longest, and a seed gives the same figures every time.
func TestWrite(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, now, lastMonth string
		seed                 uint64
		want                 figures
	}{
		// In February 2023, 4 teams pay 179.00, 4 pay 49.00, and 9 packs sell at 60.00, which makes 1,452.00.
		{"shortest", "2023-03-01 00:00:00", "2023-02", 1, figures{395, 4, 3, 9, 11, 1400_00, 1452_00}},
		{"leap day", "2024-02-29 12:00:00", "2024-01", 2, figures{950, 4, 4, 20, 17, 1700_00, 1692_00}},
		{"after a leap day", "2024-03-01 09:30:00", "2024-02", 3, figures{431, 5, 5, 10, 11, 1350_00, 1572_00}},
		{"new year", "2025-01-15 18:00:00", "2024-12", 4, figures{703, 4, 5, 15, 15, 1600_00, 1632_00}},
		{"longest", "2025-08-31 23:00:00", "2025-07", 1, figures{1057, 5, 4, 21, 18, 1450_00, 1512_00}},
	} {
		t.Run(c.name, func(t *testing.T) {
			long.Test(t)
			now := must(time.Parse(time.DateTime, c.now))(t)
			opt := Options{Store: storage.Location{Kind: "embedded", Path: t.TempDir()}, Seed: c.seed, Now: now, Log: zerolog.Nop()}
			if err := Write(t.Context(), opt); err != nil {
				t.Fatal(err)
			}

			// A visitor comes a minute later.
			later := &timeline{first: now}
			later.behind.Store(int64(time.Since(now) - time.Minute))
			err := serve(t.Context(), opt, later.clock(), func(url string) error {
				shop, seller := client.New(url, client.WithTenant(ShopTenant)), client.New(url, client.WithTenant(CreditsTenant))
				defer shop.Close()
				defer seller.Close()

				checkCampaigns(t, shop)
				checkCases(t, shop, "COLLECTION_OVERDUE")
				checkCases(t, seller)
				checkSeller(t, seller)

				got := shopFigures(t, shop, now)
				got.teams = len(must(seller.ListWallets(t.Context(), &cofferv1.ListWalletsRequest{}))(t).Wallets)
				got.cardsSold, got.creditsSold = soldIn(t, shop, c.lastMonth), soldIn(t, seller, c.lastMonth)
				if got != c.want {
					t.Errorf("got %+v, want %+v", got, c.want)
				}

				if audit := must(shop.Audit(t.Context(), nil))(t); !audit.Ok || audit.Entries != audit.Events {
					t.Errorf("audit: %v", audit)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// checkCampaigns checks that each campaign has paid for orders, and that only one is near its end.
func checkCampaigns(t *testing.T, shop *client.Client) {
	t.Helper()
	budgets := must(shop.ListBudgets(t.Context(), &cofferv1.ListBudgetsRequest{}))(t).Budgets
	if len(budgets) != 7 {
		t.Errorf("%d campaigns, want 7", len(budgets))
	}

	for _, b := range budgets {
		spent, left := b.Balances.CommittedMinor, b.Balances.AvailableMinor
		switch {
		case b.Budget == "NEWSLETTER" && (spent != 20*15_00 || left != 0):
			t.Errorf("NEWSLETTER has spent %d and has %d left, want 20 orders of 1500 and nothing", spent, left)
		case b.Budget != "NEWSLETTER" && (spent < 100_00 || left < 500_00):
			t.Errorf("%s has spent %d and has %d left", b.Budget, spent, left)
		}
	}
}

// checkCases reconciles all orders, and compares the kinds of all cases, including closed ones.
func checkCases(t *testing.T, api *client.Client, want ...string) {
	t.Helper()
	for req := new(cofferv1.ReconcileRequest); ; {
		res := must(api.Reconcile(t.Context(), req))(t)
		if req.PageToken, req.CutoffTime = res.NextPageToken, res.CutoffTime; req.PageToken == "" {
			break
		}
	}

	var kinds []string
	for _, c := range must(api.ListCases(t.Context(), &cofferv1.ListCasesRequest{}))(t).Cases {
		kinds = append(kinds, c.Kind)
	}
	if !slices.Equal(kinds, want) {
		t.Errorf("cases %v, want %v", kinds, want)
	}
}

// checkSeller checks that the seller has no campaign, and that a team's tokens explain its spending.
func checkSeller(t *testing.T, seller *client.Client) {
	t.Helper()
	if budgets := must(seller.ListBudgets(t.Context(), &cofferv1.ListBudgetsRequest{}))(t).Budgets; len(budgets) != 0 {
		t.Errorf("the seller has the campaigns %v", budgets)
	}

	totals := map[string]*cofferv1.StatementTotal{}
	for _, total := range must(seller.Statement(t.Context(), &cofferv1.StatementRequest{Wallet: "team-101", TotalBy: "model"}))(t).Totals {
		totals[total.Value] = total
	}
	for _, m := range models {
		total := totals[m.name]
		exact := (total.GetUsage().GetInputTokens()*m.input + total.GetUsage().GetOutputTokens()*m.output) / 1_000_000
		// Each task is rounded down by less than a credit.
		if rounding := exact - total.GetSpentMinor(); rounding < 0 || rounding >= total.GetCount() {
			t.Errorf("%s: %v, of the models %v", m.name, total, slices.Sorted(maps.Keys(totals)))
		}
	}
}

func shopFigures(t *testing.T, shop *client.Client, now time.Time) (f figures) {
	t.Helper()
	f.toCollect = len(must(shop.ListOrdersToCollect(t.Context(), &cofferv1.ListOrdersToCollectRequest{}))(t).Orders)
	f.owing = len(must(shop.ListOwingOrders(t.Context(), &cofferv1.ListOwingOrdersRequest{}))(t).Orders)

	cards := must(shop.ListWallets(t.Context(), &cofferv1.ListWalletsRequest{}))(t).Wallets
	if f.cards = len(cards); !slices.ContainsFunc(cards, func(w *cofferv1.Wallet) bool { return w.SpentMinor > 0 && w.BalanceMinor > 0 }) {
		t.Error("no gift card is partly spent")
	}

	var orders []*cofferv1.PaidOrder
	for req := new(cofferv1.ListOrdersRequest); ; {
		res := must(shop.ListOrders(t.Context(), req))(t)
		orders = append(orders, res.Orders...)
		if req.PageToken = res.NextPageToken; req.PageToken == "" {
			break
		}
	}
	if age := now.Sub(orders[0].PayTime.AsTime()); age < -time.Minute || age > day {
		t.Errorf("the last order is %s older than the end of the history", age)
	}
	f.orders = len(orders)
	return f
}

// soldIn returns what the tenant has sold in the first month of its history.
func soldIn(t *testing.T, api *client.Client, month string) int64 {
	t.Helper()
	rows := must(api.GetReport(t.Context(), &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{PeriodStart: month, PeriodEnd: month}, Revenue: true}))(t).Revenue
	if len(rows) != 1 || rows[0].OpeningMinor != 0 || rows[0].RevenueMinor+rows[0].RedeemedMinor == 0 {
		t.Fatalf("revenue of %s: %v", month, rows)
	}
	return rows[0].SoldMinor
}
