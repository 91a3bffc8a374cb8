package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
)

// This file answers [ledger.NeedLimits]. The reads that it waits for were usually issued by batch_plan_limits.go.

// loadLimits loads the limits of a command that opens an attempt into v.
func (b *batch) loadLimits(c *ledger.Command, row *rows.Row, v *ledger.View) error {
	views, r, err := b.limitViews(v.Budget, c, row)
	if err != nil {
		return err
	}
	if r != nil {
		return r
	}

	claim := usage.Claim{Step: c.Step, Attributes: c.Attributes, Bucket: v.Bucket.ID, UpTo: c.UpTo, Force: c.Delivered}
	for i := range views {
		view := &views[i]
		claim.Amount = view.Use.Opening(c.Amount)

		view.Left, err = b.usage.Remaining(view, claim)
		if err != nil {
			return err
		}
	}

	v.Limits = views
	return nil
}

// limitViews returns the budget's limits that apply to a command that opens an attempt of row.
func (b *batch) limitViews(budget *ledger.Budget, c *ledger.Command, row *rows.Row) ([]ledger.LimitView, *ledger.Rejection, error) {
	// The plan and the decision ask the same question, so the row keeps the last answer.
	last := &row.Limits
	isSame := last.Views != nil && last.Budget == budget && slices.Equal(last.Attributes, c.Attributes)
	if isSame {
		return last.Views, nil, nil
	}

	active, err := b.usage.Active(budget)
	if err != nil {
		return nil, nil, err
	}

	views, r := active.Views(c.Attributes)
	row.Limits = rows.LimitViews{Budget: budget, Attributes: c.Attributes, Views: views}
	return views, r, nil
}

// loadReacquiredLimits loads the limits for a command, such as a late commit, that takes back usage after the attempt
// has released it. counts is the change in usage of each limit.
func (b *batch) loadReacquiredLimits(c *ledger.Command, counts []int64, v *ledger.View) (err error) {
	a := v.Row.Attempt(c.Attempt)
	v.Limits = make([]ledger.LimitView, len(a.Uses))

	for i := range a.Uses {
		view := &v.Limits[i]
		view.Use = a.Uses[i]
		if counts[i] <= 0 { // only more usage can exceed a limit
			continue
		}

		if view.Use.CodeID() != "" {
			err = b.codes.Reacquire(c, a, view)
		} else {
			err = b.usage.Reacquire(c, a, view, counts[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}
