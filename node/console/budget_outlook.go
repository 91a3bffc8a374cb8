package console

import (
	"cmp"
	"html/template"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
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

// budgetRowOf returns a budget with its display state, and without a forecast.
func (v *visit) budgetRowOf(b *cofferv1.Budget) budgetRow {
	balances := b.GetBalances()
	return budgetRow{Budget: b, State: v.budgetState(b), Spent: netSpent(balances), UsageBar: usageBar(balances), untilExhausted: never}
}

// budgetState returns a budget's display state. It depends on no forecast, so it is the same on every page.
func (v *visit) budgetState(b *cofferv1.Budget) string {
	switch {
	case b.GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN, b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET:
		return enumLabel(b.GetState())
	case b.GetEndTime() != nil && !v.now.Before(b.GetEndTime().AsTime()):
		return "ended"
	case b.GetBalances().GetFundedMinor() <= 0:
		return "not funded"
	case v.now.Before(b.GetStartTime().AsTime()):
		return "scheduled"
	case isSoldOut(v, b):
		return soldOut
	}
	return "open"
}

// isSoldOut reports whether a campaign has nothing left, or too little for its orders. One of 5,000.00 with 0.74 left is
// sold out from its first refusal for funds, until a smaller order fits.
func isSoldOut(v *visit, b *cofferv1.Budget) bool {
	left := b.GetBalances().GetAvailableMinor()
	if underOnePercent := left <= (b.GetBalances().GetFundedMinor()-1)/100; left <= 0 || !underOnePercent {
		return left <= 0
	}

	refused, err := latestHoldLackedFunds(v, b)
	if err != nil { // the page is also the way to add funds, so it must not fail
		v.log.Warn().Err(err).Msg("refusals unavailable")
	}
	return refused
}

func latestHoldLackedFunds(v *visit, b *cofferv1.Budget) (bool, error) {
	res, err := v.ledger.ListRefusals(v.ctx, &cofferv1.ListRefusalsRequest{Budget: b.GetBudget()})
	i := slices.IndexFunc(res.GetCounts(), func(r *cofferv1.Refusal) bool { return r.GetReason() == string(ledger.InsufficientBudget) })
	if i < 0 {
		return false, err
	}
	refusedAt := res.GetCounts()[i].GetLastTime().AsTime()

	// The minute allows for the server's clock, on which the period ends.
	since, err := v.spending(b, min(max(0, v.now.Sub(refusedAt))+time.Minute, maxPeriod), 1, 1)
	heldSince := len(since.GetOrderTimes()) > 0 && since.GetOrderTimes()[0].AsTime().After(refusedAt)
	return !heldSince, err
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

// timeLeft returns how long the available funds last at the rate of the window that ends now, or never.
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
	nanoseconds := float64(span) * float64(r.GetBalances().GetAvailableMinor()) / float64(growth)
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
