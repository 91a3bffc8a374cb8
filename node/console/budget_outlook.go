package console

import (
	"cmp"
	"html/template"
	"math"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// A forecast uses the rate of the last seven days, or that of the last ten minutes during a rush.
	usualWindow, rushWindow = 7 * 24 * time.Hour, 10 * time.Minute
	// minOrders is the number of orders from which less than a day gives a rate.
	minOrders = 20
	// maxPeriod is the longest period of GetSpending, and the longest forecast.
	maxPeriod = 400 * 24 * time.Hour
	// never is the forecast of a campaign that is not expected to run out.
	never = time.Duration(math.MaxInt64)
	// exhaustionWarning is the remaining time below which a budget is highlighted.
	exhaustionWarning = 24 * time.Hour

	soldOut = "sold out"
)

// budgetRow is a budget in a list.
type budgetRow struct {
	*cofferv1.Budget
	State       string
	UsageBar    template.HTML
	Spent       int64  // net of refunds
	RunsOut     string // untilExhausted as text, such as "in 2 h"; empty without a forecast
	RunsOutSoon bool   // untilExhausted is below exhaustionWarning
	EndsFirst   bool   // the funds are expected to last until the campaign ends, so there is no forecast

	untilExhausted time.Duration // estimated time until the funds run out
}

// budgetRowOf returns a budget without a forecast.
func budgetRowOf(b *cofferv1.Budget) budgetRow {
	balances := b.GetBalances()
	return budgetRow{Budget: b, State: budgetState(b), Spent: netSpent(balances), UsageBar: usageBar(balances), untilExhausted: never}
}

// budgetState returns the availability of a campaign, or the state of a wallet.
func budgetState(b *cofferv1.Budget) string {
	if b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		return enumLabel(b.GetState())
	}
	return enumLabel(b.GetAvailability())
}

// isOver reports whether a campaign has ended or is closed.
func isOver(b *cofferv1.Budget) bool {
	return b.GetAvailability() == cofferv1.Availability_AVAILABILITY_ENDED || b.GetAvailability() == cofferv1.Availability_AVAILABILITY_CLOSED
}

// IsOver is isOver for templates.
func (r budgetRow) IsOver() bool { return isOver(r.Budget) }

// UsesAreGone reports whether the campaign has reached its limit on all uses.
func (r budgetRow) UsesAreGone() bool {
	return r.GetTotalUses() != nil && r.GetTotalUses().GetLeft() == 0
}

// UsesEndFirst reports whether the campaign is expected to run out of uses before it runs out of funds.
func (r budgetRow) UsesEndFirst() bool {
	return r.spendable() < float64(r.GetBalances().GetAvailableMinor())
}

// spendable estimates what the campaign will still give. After 40 uses for 600.00, the last 10 of its 50 uses take 150.00,
// however much is available.
func (r budgetRow) spendable() float64 {
	available, uses := float64(r.GetBalances().GetAvailableMinor()), r.GetTotalUses()
	if uses.GetUsed() == 0 {
		return available
	}

	perUse := float64(consumed(&cofferv1.SpendingPoint{Balances: r.GetBalances()})) / float64(uses.GetUsed())
	return min(available, perUse*float64(uses.GetLeft()))
}

// forecast estimates when an open campaign runs out.
func (r *budgetRow) forecast(v *visit) error {
	if r.State != "open" {
		return nil
	}

	usual, usualErr := r.timeLeft(v, usualWindow)
	rush, rushErr := r.timeLeft(v, rushWindow)
	left := min(usual, rush)

	switch {
	case left == never:
	case r.GetEndTime() != nil && r.GetEndTime().AsTime().Before(v.now.Add(left)):
		r.EndsFirst = true
	default:
		r.RunsOut, r.RunsOutSoon, r.untilExhausted = "in "+formatDuration(left), left < exhaustionWarning, left
	}
	return cmp.Or(usualErr, rushErr)
}

// timeLeft returns how long the available funds and uses last at the rate of the window that ends now, or never.
//
// A few orders are no rate: by one cart of 20.00 in ten minutes, 4,780.00 would last 40 hours, although the campaign
// spends 20.00 a day. So less than a day, which is also all that a new campaign has, needs minOrders orders.
func (r *budgetRow) timeLeft(v *visit, window time.Duration) (time.Duration, error) {
	span := min(window, v.now.Sub(r.GetCreateTime().AsTime()), v.now.Sub(r.GetStartTime().AsTime()))
	if span < time.Minute {
		return never, nil
	}

	res, err := v.spending(r.Budget, window, 1, 0)
	if res == nil {
		return never, err
	}

	growth := consumed(res.GetPoints()[1]) - consumed(res.GetPoints()[0])
	nanoseconds := float64(span) * r.spendable() / float64(growth)
	if growth <= 0 || nanoseconds >= float64(maxPeriod) {
		return never, nil
	}

	// The orders come last, because they cost most, and most campaigns are idle.
	if span < 24*time.Hour {
		res, err = v.spending(r.Budget, window, 1, minOrders)
		if len(res.GetOrderTimes()) < minOrders {
			return never, err
		}
	}
	return time.Duration(nanoseconds), nil
}

// spending returns a budget's balances at intervals over period, ending now, and the times of its latest orders. The
// result is nil if an archive file is unreadable.
func (v *visit) spending(b *cofferv1.Budget, period time.Duration, intervals, orders uint32) (*cofferv1.GetSpendingResponse, error) {
	res, err := v.budgets.GetSpending(v.ctx, &cofferv1.GetSpendingRequest{
		Budget: b.GetBudget(), Period: durationpb.New(period), Points: intervals + 1, Orders: orders,
	})
	if err != nil && detailOf(err).GetReason() == "GONE" {
		return nil, nil
	}
	return res, err
}
