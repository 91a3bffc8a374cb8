package store

import (
	"iter"

	"github.com/coffer-ledger/coffer/ledger"
)

// This file plans the reads of limits and their counters; see batch_plan.go.

// holdRequest is the part of a command that can open or raise the hold of one benefit.
type holdRequest struct {
	key    ledger.OrderKey
	budget ledger.BudgetID
	amount int64
}

// holdRequests yields the hold requests of cmds, each with its command. A HoldOrder has one for each benefit.
func holdRequests(cmds []*ledger.Command) iter.Seq2[*ledger.Command, holdRequest] {
	return func(yield func(*ledger.Command, holdRequest) bool) {
		for _, c := range cmds {
			isOwnRequest := c.Op.Opens() || c.Op == ledger.OpAdjust
			if isOwnRequest && !yield(c, holdRequest{c.Key, c.Budget, c.Amount}) {
				return
			}
			if c.Op != ledger.OpHoldOrder {
				continue
			}

			for i := range c.Order.Benefits {
				benefit := &c.Order.Benefits[i]
				key := c.Key
				key.Benefit = benefit.Key
				if !yield(c, holdRequest{key, benefit.Budget, benefit.Amount}) {
					return
				}
			}
		}
	}
}

// predictLimits prefetches limits and counters in the first round trip to a remote engine. It predicts the keys from
// the limit definitions that a budget's previous batch cached. Decisions never use the cached definitions. If the stored
// definitions have changed, prefetchLimits reads the right counters in a further round trip.
func (b *batch) predictLimits(cmds []*ledger.Command) {
	if !b.s.hints.remote() {
		return
	}

	for id := range b.books.Budgets() {
		b.predictLimitsOf(id, cmds)
	}
}

func (b *batch) predictLimitsOf(id ledger.BudgetID, cmds []*ledger.Command) {
	h := b.s.hints.of(id)
	if len(h.limits) == 0 {
		return
	}

	var active ledger.ActiveLimits
	for c, request := range holdRequests(cmds) {
		opensHere := request.budget == id && c.Op != ledger.OpAdjust
		if !opensHere {
			continue
		}

		// The definitions are read only once a command needs them.
		if active == nil {
			active = ledger.ActiveAt(h.limits, b.now)
			b.usage.PrefetchLimits(id.Tenant, h.budget.Limits...)
		}

		views, _ := active.Views(c.Attributes) // a rejected command has no views
		b.prefetchCounters(h.budget.Route(request.key), c.Attributes, views)
	}
}

// prefetchLimits issues the reads of the limits and counters that the commands need in the batch's budgets.
func (b *batch) prefetchLimits(cmds []*ledger.Command) error {
	// An attempt that exists names its counters. A new one gets them from its budget's limits, which are read first.
	var lastLimited *ledger.Budget
	for c, request := range holdRequests(cmds) {
		if !c.Op.Opens() {
			b.prefetchIncrease(b.rows.Reservation(request.key), request.amount)
		}

		budget := b.limitedBudget(c, request)
		if budget != nil && budget != lastLimited {
			b.usage.PrefetchLimits(budget.ID.Tenant, budget.Limits...)
			lastLimited = budget
		}
	}

	b.prefetchRetakes(cmds)
	b.prefetchSettlements(cmds)
	b.prefetchSpending(cmds)
	b.prefetchRefundedCards(cmds)

	if lastLimited == nil {
		return nil
	}
	return b.prefetchNewCounters(cmds)
}

// prefetchNewCounters waits for the limits of the attempts that cmds may open, and issues the reads of their counters.
func (b *batch) prefetchNewCounters(cmds []*ledger.Command) error {
	for c, request := range holdRequests(cmds) {
		budget := b.limitedBudget(c, request)
		row := b.rows.Row(request.key)

		a := row.Value.Attempt(c.Attempt)
		isOpened := a != nil && !a.Removed()
		if budget == nil || isOpened {
			continue
		}

		views, _, err := b.limitViews(budget, c, row) // a rejection is reported when the command runs
		if err != nil {
			return err
		}
		b.prefetchCounters(budget.Route(request.key), c.Attributes, views)
	}
	return nil
}

// limitedBudget returns the budget of a request if it is loaded and c may open an attempt under its limits.
func (b *batch) limitedBudget(c *ledger.Command, request holdRequest) *ledger.Budget {
	budget, _ := b.books.Cached(request.budget)
	if budget == nil || len(budget.Limits) == 0 {
		return nil
	}

	mayAccept := budget.State == ledger.BudgetOpen || c.Step != nil
	if c.Op == ledger.OpAdjust || !mayAccept {
		return nil
	}
	return budget
}

// prefetchIncrease issues the reads that a benefit needs if amount increases its hold.
func (b *batch) prefetchIncrease(res *ledger.Reservation, amount int64) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if amount > a.Leg.Held+a.Leg.Committed {
			b.prefetchUses(a)
		}
	}
}

// prefetchRetakes issues the reads that commits of whole orders need to take expired holds again. Late payments come in
// bursts, as after an outage.
func (b *batch) prefetchRetakes(cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op != ledger.OpCommitOrder {
			continue
		}

		for _, res := range b.rows.Order(c.Key).Benefits {
			for i := range res.Attempts {
				a := &res.Attempts[i]
				if a.Lapsed() && !a.Removed() {
					b.prefetchUses(a)
				}
			}
		}
	}
}

// prefetchSettlements issues the reads that settlements, reclaims and expiries need if they take more than is still held.
func (b *batch) prefetchSettlements(cmds []*ledger.Command) {
	for _, c := range cmds {
		settles := c.Op == ledger.OpSettle && c.Stage != ledger.StageRunning
		if !settles && c.Op != ledger.OpReclaimCharge && c.Op != ledger.OpExpire {
			continue
		}

		a := b.rows.Reservation(c.Key).Attempt(c.Attempt)
		if a == nil || len(a.Uses) == 0 {
			continue
		}

		var takesMore bool
		switch {
		case c.Op == ledger.OpExpire:
			takesMore = a.RecordedCost().Amount > a.Leg.Held
		case a.State == ledger.StateReserved:
			takesMore = c.Amount > a.Leg.Held
		default:
			takesMore = a.Returned() > 0 || c.Stage != 0 || a.Owed() > 0
		}
		if takesMore {
			b.prefetchUses(a)
		}
	}
}

// prefetchSpending issues the reads that the settlements and commits among cmds need: the codes of their gift cards, and
// the alerts that wait for them.
func (b *batch) prefetchSpending(cmds []*ledger.Command) {
	for _, c := range cmds {
		switch c.Op {
		case ledger.OpSettle, ledger.OpCommit:
			b.prefetchSpendingOf(b.rows.Reservation(c.Key))
		case ledger.OpExpire:
			res := b.rows.Reservation(c.Key)
			if a := res.Attempt(c.Attempt); a != nil && !a.RecordedCost().IsEmpty() {
				b.prefetchSpendingOf(res)
			}
		case ledger.OpCommitOrder:
			for _, res := range b.rows.Order(c.Key).Benefits {
				b.prefetchSpendingOf(res)
			}
		}
	}
}

func (b *batch) prefetchSpendingOf(res *ledger.Reservation) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if a.Leg.Held == 0 {
			continue
		}

		if paidByWallet := a.Charge != nil; paidByWallet {
			b.codes.PrefetchHeld(res.Key.Tenant, a)
		}
		for _, use := range a.Uses {
			if use.AlertOnSpend {
				b.prefetchUse(a, use)
			}
		}
	}
}

// prefetchUses issues the reads of the code, limits and counters that decide whether an attempt can hold more.
func (b *batch) prefetchUses(a *ledger.Attempt) {
	bucket := a.Leg.Bucket
	if !b.books.Issued(bucket.Budget) { // the budget is not in this batch
		return
	}

	b.codes.PrefetchHeld(bucket.Budget.Tenant, a)

	for _, use := range a.Uses {
		// A limit that counts uses, and not money, has counted this attempt already.
		isCounted := !use.Money && a.State.HoldsMoney()
		if !isCounted {
			b.prefetchUse(a, use)
		}
	}
}

// prefetchUse issues the reads of the limit and the counter of one use of an attempt.
func (b *batch) prefetchUse(a *ledger.Attempt, use ledger.Use) {
	bucket := a.Leg.Bucket
	if use.CodeID() == "" {
		b.usage.PrefetchLimits(bucket.Budget.Tenant, use.Limit)
	}

	view := ledger.LimitView{Limit: b.rememberedLimit(bucket.Budget, use.Limit), Use: use}
	b.prefetchCounters(bucket, a.Attributes, []ledger.LimitView{view})
}

// rememberedLimit returns a limit as a budget's previous batch has read it, or nil.
func (b *batch) rememberedLimit(budget ledger.BudgetID, name string) *ledger.Limit {
	for _, limit := range b.s.hints.of(budget).limits {
		if limit.Name == name {
			return limit
		}
	}
	return nil
}

// prefetchCounters issues the reads of the counters and shares that a benefit uses in a bucket.
func (b *batch) prefetchCounters(bucket ledger.BucketID, attributes []ledger.Attribute, views []ledger.LimitView) {
	for i := range views {
		view := &views[i]
		if !view.Use.Pooled() {
			b.usage.PrefetchSubject(bucket.Budget.Tenant, view, attributes)
			continue
		}

		// The commands of one bucket use the same share, and a nearby engine can read that when it is needed.
		worthPrefetching := b.s.hints.remote() || b.books.NumBuckets() > 1
		if worthPrefetching {
			b.usage.PrefetchShare(&view.Use, bucket)
		}
	}
}
