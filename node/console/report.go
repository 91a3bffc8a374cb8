package console

import (
	"cmp"
	"slices"
	"time"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// maxReportRows limits the rows of each table on the report page.
	maxReportRows = 200
	// monthLayout is the format of a month input.
	monthLayout = "2006-01"
)

// reportData is the template data of the report page.
type reportData struct {
	*cofferv1.GetReportResponse
	From, To, Funder, Kind string
	// Cutoff is the report's cutoff in RFC 3339. The page's download link includes it, so that the file has the same
	// figures as the page.
	Cutoff string
	Kinds  []link
	Tables []reportTable
	Error  *userError
	// Dataset is the export behind the page. Split replaces Tables on the tabs of shares and origins.
	Dataset string
	Split   []splitRow
	Close   monthClose
}

// splitRow is the spending of a funder or an origin.
type splitRow struct {
	*cofferv1.ReportRow
	Net int64
}

// reportTabs lists the reports, each with its dataset.
var reportTabs = []option[string]{
	{"campaigns", "Campaigns", "report"},
	{"wallets", "Wallets and gift cards", "report"},
	{"revenue", "Revenue", "revenue"},
	{"origins", "Bought and free", "spending"},
	{"shares", "Funders' shares", "shares"},
}

// reportTable is a roll-forward table: each row leads from an opening balance, through the period's movements, to a
// closing balance.
type reportTable struct {
	Title string
	// RowLabel is the heading of the first column: Campaign, Funder or Kind.
	RowLabel string
	Rows     []*cofferv1.ReportRow
	// Omitted is the number of further rows.
	Omitted int
}

// reportKinds maps the kind parameter of reports and downloads to a budget kind.
var reportKinds = map[string]cofferv1.BudgetKind{"campaigns": cofferv1.BudgetKind_BUDGET_KIND_PROMOTION, "wallets": cofferv1.BudgetKind_BUDGET_KIND_WALLET}

// report serves one of reportTabs. It opens on the revenue, or on the campaigns if there is none to see.
func (v *visit) report() (*page, error) {
	if v.arg("kind") == "" {
		var d reportData
		p, err := d.load(v, "revenue")
		if len(d.GetRevenue()) > 0 {
			return p, err
		}
	}
	return new(reportData).load(v, v.arg("kind"))
}

// load reads the report of a tab, by default for the last closed month.
func (d *reportData) load(v *visit, kind string) (*page, error) {
	d.From, d.Funder = v.arg("from"), v.arg("funder")
	d.To = cmp.Or(v.arg("to"), d.From, lastClosedMonth(v.now.In(v.zone)))

	tab := reportTabs[max(0, slices.IndexFunc(reportTabs, func(t option[string]) bool { return t.Key == kind }))]
	d.Kind, d.Dataset = tab.Key, tab.value
	for _, t := range reportTabs {
		d.Kinds = append(d.Kinds, link{v.WithParam("kind", t.Key), t.Name, t == tab})
	}

	budgetKind := reportKinds[d.Kind]
	if ofWallets := d.Kind == "revenue" || d.Kind == "origins"; ofWallets {
		budgetKind = cofferv1.BudgetKind_BUDGET_KIND_WALLET
	}
	res, err := v.reportUntilNow(&cofferv1.GetReportRequest{
		Scope:  &cofferv1.ReportScope{PeriodStart: d.From, PeriodEnd: d.To, TimeZone: v.Zone(), Funder: d.Funder, Kind: budgetKind},
		Shares: d.Kind == "shares", Origins: d.Kind == "origins", Revenue: d.Kind == "revenue", OmitBudgets: d.Dataset != "report",
	})
	if codeOf(err) == connect.CodeInvalidArgument || detailOf(err).GetField() == "key" { // keep the form, so that the user can correct it
		d.Error = new(userErrorOf(err))
		return &page{Title: "Monthly report", Area: "Reports", Name: "report", Data: d, Status: d.Error.status}, nil
	}
	if err != nil {
		return nil, err
	}
	cutoff := res.GetCutoffTime().AsTime()
	d.GetReportResponse, d.Cutoff = res, cutoff.Format(time.RFC3339Nano)
	d.To = cutoff.In(v.zone).Format(monthLayout)
	d.From = cmp.Or(d.From, d.To)
	d.Close = closeOf(v, d)

	hasNamedFunder := slices.ContainsFunc(res.GetFunders(), func(r *cofferv1.ReportRow) bool { return r.GetFunder() != "" })
	for _, t := range []reportTable{
		{Title: "By campaign", RowLabel: "Campaign", Rows: res.GetBudgets()},
		{Title: "Liability", RowLabel: "Kind", Rows: res.GetLiabilities()},
		{Title: "By funder", RowLabel: "Funder", Rows: res.GetFunders()},
	} {
		if d.Dataset == "report" && len(t.Rows) > 0 && (t.RowLabel != "Funder" || hasNamedFunder || len(res.GetBudgets()) > 1) {
			t.Rows, t.Omitted = t.Rows[:min(len(t.Rows), maxReportRows)], max(0, len(t.Rows)-maxReportRows)
			d.Tables = append(d.Tables, t)
		}
	}
	for _, r := range slices.Concat(res.GetShares(), res.GetOrigins()) {
		d.Split = append(d.Split, splitRow{r, r.GetSpentMinor() - r.GetRefundedMinor()})
	}
	cli := "coffer report --from " + shellQuote(d.From) + " --to " + d.To + " --time-zone " + v.Zone()
	cli += map[string]string{"shares": " --by funder", "origins": " --by origin", "revenue": " --revenue"}[d.Kind]
	return &page{Title: "Monthly report", Area: "Reports", Name: "report", Data: d, CLI: cli}, nil
}

// reportUntilNow returns a report. For the current month it sets the cutoff to the last whole second, because the
// server would have to wait for a later cutoff to become final.
func (v *visit) reportUntilNow(req *cofferv1.GetReportRequest) (*cofferv1.GetReportResponse, error) {
	scope := req.GetScope()
	requestedEnd := scope.GetPeriodEnd()
	if requestedEnd == "" || requestedEnd == v.now.In(v.zone).Format(monthLayout) {
		scope.PeriodEnd = v.now.Truncate(time.Second).Format(time.RFC3339)
	}
	res, err := v.reports.GetReport(v.ctx, req)
	// If the ledger's clock is behind this node's, the server rejects that cutoff. Retry with the original period end.
	if detailOf(err).GetReason() == "CUTOFF_IN_FUTURE" && scope.GetPeriodEnd() != requestedEnd {
		scope.PeriodEnd = requestedEnd
		return v.reports.GetReport(v.ctx, req)
	}
	return res, err
}
