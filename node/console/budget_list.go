package console

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sortedCampaigns is the number of campaigns that a filter or a sort covers at once.
const sortedCampaigns = 1000

// campaignOrders lists the ways to sort campaigns. The API lists them by ID.
var campaignOrders = []option[func(a, b *cofferv1.Budget) int]{
	{"", "by ID", func(_, _ *cofferv1.Budget) int { return 0 }},
	{"newest", "newest first", func(a, b *cofferv1.Budget) int {
		return cmp.Compare(millis(b.GetCreateTime()), millis(a.GetCreateTime()))
	}},
	{"ends", "earliest end first", func(a, b *cofferv1.Budget) int {
		return cmp.Compare(cmp.Or(millis(a.GetEndTime()), math.MaxInt64), cmp.Or(millis(b.GetEndTime()), math.MaxInt64))
	}},
	{"spent", "most spent first", func(a, b *cofferv1.Budget) int { // amounts compare only within a currency
		return cmp.Or(cmp.Compare(a.GetCurrency(), b.GetCurrency()), cmp.Compare(netSpent(b.GetBalances()), netSpent(a.GetBalances())))
	}},
}

// campaignList is a page of campaigns, with what each has sold since its start.
type campaignList struct {
	listPage[budgetRow]
	Sales campaignSales

	Text, State, Sort string
	Sorts             any
	// States lists those of the campaigns that were read, and the chosen one.
	States []string
	// IsPartial is set if the tenant has more campaigns than the filter or the sort has covered.
	IsPartial bool
}

// IsFiltered reports whether the user has chosen a filter or a sort.
func (d *campaignList) IsFiltered() bool { return d.Text+d.State+d.Sort != "" }

// Covered returns sortedCampaigns.
func (*campaignList) Covered() int { return sortedCampaigns }

// readCampaigns returns the campaigns of one call that the page's filter selects, in the page's order.
func (v *visit) readCampaigns(d *campaignList, size uint32, token string) (selected []*cofferv1.Budget, next string, _ error) {
	d.Text, d.State, d.Sort, d.Sorts = v.arg("name"), v.arg("state"), v.arg("sort"), campaignOrders
	compare, err := optionArg(v, "sort", campaignOrders)
	if err != nil {
		return nil, "", err
	}

	if d.IsFiltered() {
		size = sortedCampaigns
	}
	res, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: size, PageToken: token})

	d.States = []string{"open", "ended", "closed", cmp.Or(d.State, "open")}
	for _, b := range res.GetBudgets() {
		d.States = append(d.States, budgetState(b))

		hasText := strings.Contains(strings.ToLower(b.GetBudget()+"\n"+b.GetDisplayName()), strings.ToLower(d.Text))
		if hasText && (d.State == "" || d.State == budgetState(b)) {
			selected = append(selected, b)
		}
	}

	slices.Sort(d.States)
	d.States = slices.Compact(d.States)

	slices.SortStableFunc(selected, compare)
	return selected, res.GetNextPageToken(), err
}

func showCampaigns(v *visit) (*page, error) {
	d := &campaignList{}
	campaigns, next, err := v.readCampaigns(d, pageSize, v.arg("page"))
	if err != nil {
		return nil, err
	}
	d.IsPartial = d.IsFiltered() && next+v.arg("page") != ""

	// The result of one call may fill several pages.
	skipped, _ := strconv.Atoi(v.arg("skip"))
	skipped = min(max(0, skipped), len(campaigns))
	campaigns = campaigns[skipped:]

	filter := []string{"name", d.Text, "state", d.State, "sort", d.Sort}
	switch {
	case len(campaigns) > pageSize:
		campaigns = campaigns[:pageSize]
		d.Next = v.To("budgets", append(filter, "page", v.arg("page"), "skip", strconv.Itoa(skipped+pageSize))...)
	case next != "":
		d.Next = v.To("budgets", append(filter, "page", next)...)
	}

	for _, b := range campaigns {
		d.Rows = append(d.Rows, budgetRowOf(b))
	}
	d.Sales = v.lifetimeSales(campaigns)

	return &page{Title: "Campaigns", Area: "Campaigns", Name: "budgets", Data: d, CLI: budgetListCLI(d.Rows)}, nil
}

// budgetListCLI returns the command that lists budgets, or "" if the tenant has none. In that case the page links to
// the form for a new campaign instead.
func budgetListCLI(rows []budgetRow) string {
	if len(rows) == 0 {
		return ""
	}
	return "coffer campaign list"
}

func (v *visit) lifetimeSales(campaigns []*cofferv1.Budget) campaignSales {
	if len(campaigns) == 0 {
		return campaignSales{}
	}

	names := make([]string, len(campaigns))
	for i, b := range campaigns {
		names[i] = b.GetBudget()
	}
	return readSales(v, &cofferv1.GetSalesRequest{Budgets: names}, 1)
}
