package console

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/paste"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// listPage is one page of a list.
type listPage[T any] struct {
	Rows []T
	Next string // URL of the next page; empty on the last
}

// newListPage returns a page that holds rows. next is the page token of the following page, or "" if there is none.
func newListPage[T any](v *visit, rows []T, next string) listPage[T] {
	l := listPage[T]{Rows: rows}
	if next != "" {
		l.Next = v.WithParam("page", next)
	}
	return l
}

// periods lists the selectable time ranges of a budget's chart. Key is the value of the URL parameter "over", and Name
// is the label.
var periods = []struct {
	Key, Name string
	length    time.Duration
}{
	{"15m", "15 minutes", 15 * time.Minute},
	{"3h", "3 hours", 3 * time.Hour},
	{"1d", "1 day", 24 * time.Hour},
	{"7d", "7 days", 7 * 24 * time.Hour},
	{"30d", "30 days", 30 * 24 * time.Hour},
}

// salesPeriods lists the selectable numbers of days of a campaign's chart of sales.
var salesPeriods = []int{salesDays, 90, 365}

// campaignPage shows what a campaign has sold, and its funds, codes and limits.
type campaignPage struct {
	budgetRow
	v *visit

	Sales        campaignSales
	SalesPeriods []link
	CodeSales    *codeSales // nil if there are none

	Settings []labeledText
	History  []historyRow // recent changes; nil if the user may not see them
	Chart    template.HTML
	Periods  []link
	Limits   []limitRow
	Codes    campaignCodes
	// Redemptions is the number of held and paid uses, or -1 if no limit or code counts them.
	Redemptions int64
	// CountsAll is set if Redemptions includes orders without a code.
	CountsAll bool
	Refusals  []refusalRow                // most frequent first
	Refused   uint64                      // total of the counts in Refusals
	Shares    *cofferv1.GetSharesResponse // nil if the budget is not shared between regions
	Buckets   []*cofferv1.BucketStatus    // nil if the user may not see them
	Skew      string                      // describes an uneven distribution of funds; otherwise empty
	Holds     []*cofferv1.Reservation     // the oldest holds
}

// maxBuckets limits the buckets shown on the campaign page.
const maxBuckets = 16

func showCampaign(v *visit) (*page, error) {
	id := v.arg("id")
	got, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if err != nil {
		return nil, err
	}
	b := got.GetBudget()
	if b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		seeOther(v.w, v.To("wallet", "id", id, "done", v.arg("done"), "unconfirmed", v.arg("unconfirmed")))
		return nil, nil // already redirected
	}
	d := &campaignPage{v: v, Settings: budgetSettings(b, v.zone)}
	var g errgroup.Group
	for _, load := range []func(*cofferv1.Budget) error{d.loadSales, d.loadSpending, d.loadRedemptions, d.loadRefusals, d.loadActivity, d.loadDistribution} {
		g.Go(func() error { return load(b) })
	}
	return &page{Title: id, Area: "Campaigns", Name: "budget", Data: d, CLI: "coffer campaign get " + shellQuote(id)}, g.Wait()
}

// loadSales adds the sales. Their chart begins no earlier than the campaign.
func (d *campaignPage) loadSales(b *cofferv1.Budget) error {
	days, _ := strconv.Atoi(d.v.arg("days"))
	if !slices.Contains(salesPeriods, days) {
		days = salesDays
	}
	for _, n := range salesPeriods {
		d.SalesPeriods = append(d.SalesPeriods, link{d.v.WithParam("days", strconv.Itoa(n)), count(n, "day", "days"), n == days})
	}

	d.Sales = readSales(d.v, &cofferv1.GetSalesRequest{Budget: b.GetBudget()}, days)
	if d.Sales.Shown {
		created := b.GetCreateTime().AsTime().In(d.v.zone).Format(time.DateOnly)
		d.Sales.FirstDay = max(d.Sales.GetFirstDay(), created)
		d.CodeSales = readCodeSales(d.v, b.GetBudget(), d.Sales)
	}
	return nil
}

// Discounts groups the most used shared codes and the batches by the description of their own discount.
func (d *campaignPage) Discounts() map[string][]string {
	all := map[string][]string{}
	add := func(name string, terms *cofferv1.CodeTerms) {
		if text := discountText(launch.OwnPayload(terms), d.Budget); text != "" {
			all[text] = append(all[text], name)
		}
	}

	for _, c := range d.Codes.Top {
		add(c.GetCode(), c.GetTerms())
	}
	for _, b := range d.Codes.Batches {
		add("batch "+b.GetBatchId(), b.GetTerms())
	}
	return all
}

// loadSpending adds the forecast and the chart.
func (d *campaignPage) loadSpending(b *cofferv1.Budget) error {
	d.budgetRow = budgetRowOf(b)
	if err := d.forecast(d.v); err != nil {
		return err
	}

	// By default, the chart shows seven days, or three hours if the funds run out soon.
	chosen := periods[3]
	if d.RunsOutSoon {
		chosen = periods[1]
	}
	for _, p := range periods {
		if p.Key == d.v.arg("over") {
			chosen = p
		}
	}
	for _, p := range periods {
		d.Periods = append(d.Periods, link{d.v.WithParam("over", p.Key), p.Name, p == chosen})
	}

	length := max(10*time.Second, min(chosen.length, d.v.now.Sub(b.GetCreateTime().AsTime())))
	history, err := d.v.spending(b, length, chartIntervals(b.GetBuckets()), 0)
	fundsRunOut := d.RunsOut != "" && !d.UsesEndFirst()
	d.Chart = burnDown("Available funds of "+b.GetBudget(), b.GetCurrency(), history.GetPoints(), d.untilExhausted, fundsRunOut, d.v.zone)
	return err
}

// loadRedemptions adds the limits and codes. It takes the number of redemptions from the campaign's total limit, or
// else from its codes.
func (d *campaignPage) loadRedemptions(b *cofferv1.Budget) (err error) {
	d.Limits, err = d.v.limitRows(b.GetLimits())
	if err != nil {
		return err
	}

	d.Codes, err = d.v.campaignCodes(b.GetBudget())
	if err != nil {
		return err
	}

	d.Redemptions = -1
	if d.Codes.Total > 0 {
		d.Redemptions = d.Codes.Uses
	}
	for _, l := range d.Limits {
		if u := l.usage; l.Name == b.GetBudget()+launch.TotalSuffix && u != nil && u.GetCurrency() == "" && u.GetRenewTime() == nil {
			// Take the larger count, because the limit misses the uses made while it was paused.
			d.CountsAll, d.Redemptions = true, max(d.Redemptions, u.GetMax()-u.GetLeft())
		}
	}
	return nil
}

func (d *campaignPage) loadRefusals(b *cofferv1.Budget) error {
	res, err := d.v.ledger.ListRefusals(d.v.ctx, &cofferv1.ListRefusalsRequest{Budget: b.GetBudget()})
	d.Refusals = refusalRows(res.GetCounts())
	slices.SortStableFunc(d.Refusals, func(a, b refusalRow) int { return cmp.Compare(b.GetCount(), a.GetCount()) })
	for _, r := range d.Refusals {
		d.Refused += r.GetCount()
	}
	return err
}

// loadActivity adds the oldest holds and the latest changes.
func (d *campaignPage) loadActivity(b *cofferv1.Budget) error {
	if d.v.CanSee("orders") {
		holds, err := d.v.reservations.ListReservations(d.v.ctx, &cofferv1.ListReservationsRequest{Budget: b.GetBudget(), State: cofferv1.ReservationState_RESERVATION_STATE_RESERVED, PageSize: 8})
		if err != nil {
			return err
		}
		d.Holds = holds.GetReservations()
	}
	if !d.v.May(cofferv1connect.BudgetServiceListBudgetChangesProcedure) {
		return nil
	}
	res, err := d.v.budgets.ListBudgetChanges(d.v.ctx, &cofferv1.ListBudgetChangesRequest{Budget: b.GetBudget(), PageSize: 8})
	d.History = historyRows(res.GetChanges(), b.GetCurrency())
	return err
}

// loadDistribution adds the funds of each region and bucket.
func (d *campaignPage) loadDistribution(b *cofferv1.Budget) (err error) {
	d.Shares, err = d.v.shares(b)
	if err != nil || !d.v.May(cofferv1connect.BudgetServiceGetBucketsProcedure) {
		return err
	}
	res, err := d.v.budgets.GetBuckets(d.v.ctx, &cofferv1.GetBucketsRequest{Budget: b.GetBudget()})
	d.Buckets = res.GetBuckets()[:min(maxBuckets, len(res.GetBuckets()))]
	if res.GetSkew() >= 1 {
		d.Skew = fmt.Sprintf("The fullest and the emptiest bucket differ by %.1f times the average.", res.GetSkew())
	}
	return err
}

// entriesData is the template data of the ledger page.
type entriesData struct {
	*cofferv1.Budget
	Buckets []link // one tab per bucket
	Bucket  string // number of the selected bucket
	listPage[*cofferv1.Entry]
}

func (v *visit) entries() (*page, error) {
	if !v.CanSee("entries") {
		v.renderForbidden()
		return nil, nil // already rendered
	}
	id, bucket := v.arg("id"), v.arg("bucket")
	n, err := strconv.ParseUint(bucket, 10, 32)
	if err != nil {
		n, bucket = 0, "0"
	}
	got, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if err != nil {
		return nil, err
	}
	index := uint32(n)
	res, err := v.ledger.ListEntries(v.ctx, &cofferv1.ListEntriesRequest{Budget: id, Bucket: &index, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d := &entriesData{Budget: got.GetBudget(), Bucket: bucket, listPage: newListPage(v, res.GetEntries(), res.GetNextPageToken())}
	for _, b := range got.GetBuckets() {
		name := strconv.FormatUint(uint64(b.GetBucket()), 10)
		l := link{v.To("entries", "id", id, "bucket", name), name, name == bucket}
		if b.GetUnallocated() {
			l.Name = "unallocated"
		}
		d.Buckets = append(d.Buckets, l)
	}
	return &page{Title: "Ledger of " + id, Area: areaOf(got.GetBudget()), Name: "entries", Data: d, CLI: fmt.Sprintf("coffer ledger entries %s --bucket %s", shellQuote(id), bucket)}, nil
}

var shellQuote = paste.ShellQuote
