package console

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// listPage is one page of a list.
type listPage[T any] struct {
	Rows []T
	Next string // URL of the next page; empty on the last
}

// listOf returns rows with a link to the page with token next.
func listOf[T any](v *visit, rows []T, next string) listPage[T] {
	l := listPage[T]{Rows: rows}
	if next != "" {
		l.Next = v.Here("page", next)
	}
	return l
}

func (v *visit) budgetList() (*page, error) {
	res, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	rows := make([]budgetRow, len(res.GetBudgets()))
	for i, b := range res.GetBudgets() {
		rows[i] = v.budgetRowOf(b, nil)
	}
	return &page{Title: "Budgets", Area: "Budgets", Name: "budgets", Data: listOf(v, rows, res.GetNextPageToken()), CLI: "coffer budget list"}, nil
}

// periods lists the selectable time ranges of a budget's chart.
var periods = []struct {
	Key, Name string
	length    time.Duration
}{
	{"15m", "15 minutes", 15 * time.Minute},
	{"", "3 hours", 3 * time.Hour},
	{"1d", "a day", 24 * time.Hour},
	{"7d", "7 days", 7 * 24 * time.Hour},
	{"30d", "30 days", 30 * 24 * time.Hour},
}

// budgetData is the template data of the budget page.
type budgetData struct {
	budgetRow
	Net     int64 // spent, net of refunds
	Terms   []term
	History []historyRow // recent changes; nil if the user may not see them
	Chart   template.HTML
	Periods []link
	Limits  []limitRow
	Shares  *cofferv1.GetSharesResponse // nil if the budget is not shared
	Buckets []*cofferv1.BucketStatus    // nil if the user may not see them
	Level   string
	Holds   []*cofferv1.Reservation // the oldest holds
	More    bool
}

// maxBuckets limits the buckets shown on the budget page.
const maxBuckets = 16

func (v *visit) budget() (*page, error) {
	id := v.arg("id")
	got, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if err != nil {
		return nil, err
	}
	if got.GetBudget().GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		seeOther(v.w, v.To("wallet", "id", id))
		return nil, nil //nolint:nilnil // already redirected
	}
	d := &budgetData{Terms: terms(got.GetBudget())}
	length := periods[1].length
	for _, p := range periods {
		chosen := p.Key == v.arg("over")
		if chosen {
			length = p.length
		}
		d.Periods = append(d.Periods, link{v.Here("over", p.Key), p.Name, chosen})
	}
	recent, err := v.spendingHistory(got.GetBudget(), rateWindow, 1)
	if err != nil {
		return nil, err
	}
	d.budgetRow = v.budgetRowOf(got.GetBudget(), recent)
	length = max(10*time.Second, min(length, v.now.Sub(d.GetCreateTime().AsTime())))
	history, err := v.spendingHistory(got.GetBudget(), length, intervals(d.GetBuckets()))
	if err != nil {
		return nil, err
	}
	d.Net = d.GetBalances().GetCommittedMinor() - d.GetBalances().GetReversedMinor()
	d.Chart = burnDown("What "+id+" had available", d.GetCurrency(), history, d.untilExhausted, d.Dry != "")
	if d.Limits, err = v.limitRows(got.GetBudget().GetLimits()); err != nil {
		return nil, err
	}
	if d.Shares, err = v.shares(got.GetBudget()); err != nil {
		return nil, err
	}
	if v.May(cofferv1connect.BudgetServiceGetBucketsProcedure) {
		res, err := v.budgets.GetBuckets(v.ctx, &cofferv1.GetBucketsRequest{Budget: id})
		if err != nil {
			return nil, err
		}
		d.Buckets = res.GetBuckets()[:min(maxBuckets, len(res.GetBuckets()))]
		if d.Level = "level"; res.GetSkew() >= 1 {
			d.Level = fmt.Sprintf("the fullest and the emptiest bucket differ by %.1f times the average", res.GetSkew())
		}
	}
	if v.May(cofferv1connect.BudgetServiceListBudgetChangesProcedure) {
		res, err := v.budgets.ListBudgetChanges(v.ctx, &cofferv1.ListBudgetChangesRequest{Budget: id, PageSize: 8})
		if err != nil {
			return nil, err
		}
		d.History = historyRows(res.GetChanges(), d.GetCurrency())
	}
	holds, err := v.reservations.ListReservations(v.ctx, &cofferv1.ListReservationsRequest{Budget: id, State: cofferv1.ReservationState_RESERVATION_STATE_RESERVED, PageSize: 8})
	if err != nil {
		return nil, err
	}
	d.Holds, d.More = holds.GetReservations(), holds.GetNextPageToken() != ""
	return &page{Title: id, Area: "Budgets", Name: "budget", Data: d, CLI: "coffer budget get " + shellQuote(id)}, nil
}

// entriesData is the template data of the ledger page.
type entriesData struct {
	*cofferv1.Budget
	Buckets []link
	Bucket  string
	listPage[*cofferv1.Entry]
}

func (v *visit) entries() (*page, error) {
	id, bucket := v.arg("id"), v.arg("bucket")
	n, err := strconv.ParseUint(bucket, 10, 32)
	if err != nil {
		n, bucket = 0, "0"
	}
	got, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if err != nil {
		return nil, err
	}
	index := uint32(n) //nolint:gosec // parsed as 32 bits
	res, err := v.ledger.ListEntries(v.ctx, &cofferv1.ListEntriesRequest{Budget: id, Bucket: &index, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d := &entriesData{Budget: got.GetBudget(), Bucket: bucket, listPage: listOf(v, res.GetEntries(), res.GetNextPageToken())}
	for _, b := range got.GetBuckets() {
		name := strconv.FormatUint(uint64(b.GetBucket()), 10)
		l := link{v.To("entries", "id", id, "bucket", name), name, name == bucket}
		if b.GetUnallocated() {
			l.Name = "unallocated"
		}
		d.Buckets = append(d.Buckets, l)
	}
	return &page{Title: "Ledger of " + id, Area: "Budgets", Name: "entries", Data: d, CLI: fmt.Sprintf("coffer ledger entries %s --bucket %s", shellQuote(id), bucket)}, nil
}

// proof serves the page that verifies a budget by replaying its ledger, in time proportional to the ledger's length.
func (v *visit) proof() (*page, error) {
	id := v.arg("id")
	res, err := v.ledger.Replay(v.ctx, &cofferv1.ReplayRequest{Budget: id})
	if err != nil {
		return nil, err
	}
	return &page{Title: "Proof of " + id, Area: "Budgets", Name: "proof", Data: res, CLI: "coffer ledger replay " + shellQuote(id)}, nil
}

// shellQuote quotes an id for a shell, if necessary.
func shellQuote(id string) string {
	if strings.IndexFunc(id, func(r rune) bool {
		return !strings.ContainsRune("-_./:@%+=,", r) && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}) < 0 && id != "" {
		return id
	}
	return "'" + strings.ReplaceAll(id, "'", `'\''`) + "'"
}
