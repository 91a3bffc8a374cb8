package console_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// newSalesOffice sells for 100.00 at 23:00 UTC, and two hours later for 50.01 with two campaigns and 70.00 with none.
func newSalesOffice(t *testing.T) *office {
	o := &office{world: newWorld(t, access.Operator, access.Marketing, access.Finance)}
	o.mux = o.node(t)
	o.at = serve(t, o.mux)

	for _, id := range []string{"SPRING", "FRIENDS"} {
		o.do("operator",
			`BudgetService/CreateBudget {"budget":"`+id+`","currency":"BRL"}`,
			`BudgetService/FundBudget {"budget":"`+id+`","currency":"BRL","amount_minor":90000,"idempotency_key":"`+id+`"}`)
	}
	o.do("operator", `CouponService/CreateCode {"budget":"SPRING","code":"SAVE10","terms":{"payload":"{\"percent\":10}"}}`)

	sell := func(order string, price, due int, benefits string) {
		o.do("operator",
			fmt.Sprintf(`ReservationService/HoldOrder {"order_id":%q,"revision":1,"currency":"BRL","ttl":"900s",`+
				`"lines":[{"line_id":"l","quantity":1,"price_minor":%d}],"benefits":[%s]}`, order, price, benefits),
			fmt.Sprintf(`ReservationService/CommitOrder {"order_id":%q,"revision":1,"payment_id":%[1]q,"amount_minor":%d,"paid":true}`, order, due))
	}
	const spring = `{"benefit_key":"a","budget":"SPRING","amount_minor":1000}`

	now := o.Clock.Now()
	o.Clock.Advance(now.Truncate(24 * time.Hour).Add(47 * time.Hour).Sub(now))
	sell("first", 10000, 9000, spring)

	o.Clock.Advance(2 * time.Hour)
	sell("both", 5001, 3501, spring+`,{"benefit_key":"b","budget":"FRIENDS","amount_minor":500}`)
	sell("plain", 7000, 7000, "")

	o.Clock.Advance(time.Minute)
	o.catchUp()
	return o
}

func figure(name, value string) string { return "<dt>" + name + "</dt><dd>" + value }

func TestMarketingSeesSales(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)
	b := o.browserOf(t, "marketing")

	b.open("budget?id=SPRING").figures().has(t, figure("Orders", "2<"), figure("Gross sales", "150.01"), figure("Average order", "75.01"),
		figure("Cost", "20.00"), "10% off", ": 100.00 BRL</title>", ": 50.01 BRL</title>")
	b.open("budgets").has(t, ">150.01 <", ">50.01 <")
	b.open("").figures().has(t, figure("Orders today", "1<"), figure("Gross sales today", "50.01"), figure("Cost today", "15.00"),
		figure("Orders in 30 days", "2<"), figure("Gross sales in 30 days", "150.01"), figure("Cost in 30 days", "25.00"), ": 50.01 BRL</title>")

	// In São Paulo, all orders are of today.
	b.fill(b.open("zone"), "zone", "America/Sao_Paulo")
	b.open("").figures().has(t, figure("Orders today", "2<"))
	b.open("budget?id=SPRING").has(t, ": 150.01 BRL</title>")

	o.Clock.Advance(30 * 24 * time.Hour)
	b = o.browserOf(t, "marketing")
	b.open("").has(t, "No campaign has sold anything")
	b.open("budget?id=SPRING").figures().has(t, figure("Gross sales", "150.01"), "No sales are recorded in this period")
	b.open("budget?id=SPRING&days=365").has(t, ": 100.00 BRL</title>")
}

func TestSalesOfSomeCampaigns(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)

	for request, want := range map[string]string{
		`{}`:                               "[FRIENDS SPRING] and [FRIENDS SPRING]",
		`{"budgets":["SPRING","FRIENDS"]}`: "[FRIENDS SPRING] and [FRIENDS SPRING]",
		`{"budgets":["SPRING","UNKNOWN"]}`: "[SPRING] and [SPRING]",
		`{"budgets":[""]}`:                 "[] and []",
		`{"omit_lifetime":true}`:           "[FRIENDS SPRING] and []",
	} {
		res := salesOf(o, request)
		if got := fmt.Sprint(campaignsIn(res.GetTotals()), " and ", campaignsIn(res.GetLifetime())); got != want {
			t.Errorf("%s: the totals and the lifetime have %s, want %s", request, got, want)
		}
	}

	o.refused(ledger.InvalidArgument, "finance", `ReportService/GetSales {"budgets":["SPRING"],"budget":"FRIENDS"}`)
	o.refused(ledger.InvalidArgument, "finance", `ReportService/GetSales {"budgets":["SPRING"],"credits":true}`)
}

func salesOf(o *office, request string) *cofferv1.GetSalesResponse {
	o.Helper()
	res := &cofferv1.GetSalesResponse{}
	o.must(nil, protojson.Unmarshal([]byte(o.do("marketing", "ReportService/GetSales "+request)), res))
	return res
}

func campaignsIn(rows []*cofferv1.SalesRow) (names []string) {
	for _, r := range rows {
		names = append(names, r.GetBudget())
	}
	return names
}

func TestCostIsWhatTheCampaignHasSpentForAllFunders(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)
	const benefit = `"order_id":"joint","benefit_key":"a"`

	// FRIENDS has spent 5.00 before.
	for _, step := range []struct {
		call string
		cost int64
	}{
		{`ReservationService/Reserve {` + benefit + `,"budget":"FRIENDS","amount_minor":1001,"currency":"BRL","ttl":"900s","quote":{` +
			`"lines":[{"line_id":"l","quantity":1,"amount_minor":1001}],"funders":[{"funder_id":"acme","weight":1},{"funder_id":"shop","weight":2}]}}`, 500},
		{`ReservationService/Commit {` + benefit + `}`, 1501},
		{`ReservationService/Reverse {` + benefit + `,"refund_id":"r-1","amount_minor":100}`, 1401},
		{`BudgetService/CloseBudget {"budget":"FRIENDS","idempotency_key":"close"}`, 1401},
		{`ReservationService/Reverse {` + benefit + `,"refund_id":"r-2","amount_minor":7}`, 1394},
		{`ReservationService/Reinstate {` + benefit + `,"refund_id":"r-2"}`, 1401},
	} {
		o.do("operator", step.call)
		if got := salesOf(o, `{"budget":"FRIENDS"}`).GetLifetime()[0].GetCostMinor(); got != step.cost {
			t.Errorf("after %s, the cost is %d, want %d", step.call, got, step.cost)
		}
	}
}

func TestHiddenSalesAreNotZero(t *testing.T) {
	t.Parallel()
	o := newSalesOffice(t)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "brand", Roles: []string{"marketing", "finance"}, Budgets: []string{"SPRING"}})
	paths := []string{"", "budgets", "budget?id=SPRING"}

	brand := o.browserOf(t, "brand")
	brand.open("export").lacks(t, "Sales")
	for _, path := range paths {
		p := brand.open(path)
		p.has(t, "880.00")
		p.lacks(t, "Sales", " sales", "sold")
	}

	o.must(nil, o.Lists.Drop(t.Context()))
	for _, path := range paths {
		p := o.browserOf(t, "marketing").open(path)
		p.has(t, "880.00", "Sales are unavailable")
		p.lacks(t, " sales", "sold")
	}
}

func TestExportOfAllSales(t *testing.T) {
	t.Parallel()
	b := newSalesOffice(t).browserOf(t, "finance")
	b.open("export").has(t, `value="all-sales"`)
	b.open("download?dataset=all-sales").has(t, "first,", "plain,")

	for _, query := range []string{"dataset=sales", "dataset=all-sales&budget=SPRING"} {
		file := b.open("download?" + query)
		file.has(t, "first,")
		file.lacks(t, "plain,")
	}
}
