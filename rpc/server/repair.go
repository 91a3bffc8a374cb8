package server

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// repairGuard is the wrapper that runs the repair of a case only if the order still needs it. A repair may wait days for
// confirmation or approval, and its order may be refunded in the meantime. All other commands pass unchanged.
type repairGuard struct {
	next  Executor
	store *store.Store
}

// DoAll implements Executor.
func (g repairGuard) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	var repairIndexes []int
	for i := range cmds {
		if casefile.IsRepair(&cmds[i]) {
			repairIndexes = append(repairIndexes, i)
		}
	}
	if len(repairIndexes) == 0 {
		return g.next.DoAll(ctx, cmds)
	}
	replies := make([]ledger.Reply, len(cmds))
	for part := range slices.Chunk(repairIndexes, reconciler.MaxOrders) {
		g.checkAll(ctx, cmds, part, replies)
	}
	var allowed []ledger.Command
	for i := range cmds {
		if replies[i].Err == nil {
			allowed = append(allowed, cmds[i])
		}
	}
	if len(allowed) == 0 {
		return replies
	}
	results := g.next.DoAll(ctx, allowed)
	for i := range replies {
		if replies[i].Err == nil {
			replies[i], results = results[0], results[1:]
		}
	}

	// One repair of a whole order can settle several cases. If this fails, the next comparison closes them.
	repaired := slices.DeleteFunc(repairIndexes, func(i int) bool { return !cmds[i].RepairsOrder() || replies[i].Err != nil })
	for part := range slices.Chunk(repaired, reconciler.MaxOrders) {
		_ = g.closeResolved(ctx, cmds, part)
	}
	return replies
}

// checkAll reconciles the orders of the given repairs together, and sets the replies of the repairs that must not run.
func (g repairGuard) checkAll(ctx context.Context, cmds []ledger.Command, repairIndexes []int, replies []ledger.Reply) {
	err := g.closeResolved(ctx, cmds, repairIndexes)

	var checks errgroup.Group
	checks.SetLimit(db.MaxParallel)
	for _, i := range repairIndexes {
		checks.Go(func() error {
			if replies[i].Err = err; err == nil {
				replies[i].Err = g.check(ctx, &cmds[i])
			}
			return nil
		})
	}
	_ = checks.Wait() // the replies hold the errors
}

// closeResolved closes the resolved cases of the orders of the given repairs.
func (g repairGuard) closeResolved(ctx context.Context, cmds []ledger.Command, repairIndexes []int) error {
	var orders []reconciler.Key
	for _, i := range repairIndexes {
		if k := (reconciler.Key{Tenant: cmds[i].Key.Tenant, Order: cmds[i].Key.Order}); !slices.Contains(orders, k) {
			orders = append(orders, k)
		}
	}
	// With an infinite grace period, reconciliation closes the cases that are resolved and opens no new ones.
	_, _, err := g.store.Reconciler.Orders(ctx, orders, reconciler.Look{Grace: math.MaxInt64})
	return err
}

// check returns nil if an open case still needs the repair c, or if c has already run.
func (g repairGuard) check(ctx context.Context, c *ledger.Command) error {
	order := c.Key
	openCases, _, err := g.store.Cases.List(ctx, cases.Query{Tenant: order.Tenant, Order: order.Order, State: casefile.Open}, db.Page{Size: db.MaxPageSize})
	if err != nil {
		return err
	}
	// Read the order after the cases: if a concurrent duplicate of c has closed the case, the order then shows that
	// duplicate's receipt.
	explanation, err := g.store.Explain(ctx, order.Tenant, order.Order, c.Key.Benefit)
	unknown := errors.Is(err, &ledger.Rejection{Code: ledger.ReservationNotFound})

	switch {
	case err != nil && !unknown:
		return err
	case c.RepairsOrder(): // the order itself recognizes a retry, and ends the request for an approval
		c.Order.Repair.Outdated = unknown || !slices.ContainsFunc(openCases, func(open casefile.Case) bool {
			suggested, _, ok := explanation.Repair(&open)
			return ok && isSuggested(c, &suggested)
		})
		return nil
	case unknown:
		return nil // the ledger will reject the command
	}

	for i := range explanation.Reservations {
		a := explanation.Reservations[i].Attempt(max(c.Attempt, 1))
		if a != nil && slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.Op == c.Op && r.ID == c.ID }) {
			return nil
		}
	}
	for i := range openCases {
		if needed, _, ok := explanation.Repair(&openCases[i]); ok && needed.Op == c.Op && needed.ID == c.ID && needed.Amount == c.Amount {
			return nil
		}
	}

	// Voiding the repair also ends its approval request. Its approver may do that, but not a caller who only proposes.
	sentByProposer := c.By.Proposes && c.By.Person == callerFrom(ctx).Person
	if strings.HasPrefix(c.ID, casefile.RepairPrefix) && !sentByProposer {
		void := ledger.Command{
			Op: ledger.OpResolve, Target: c.Op, Key: c.Key, Attempt: c.Attempt, ID: c.ID,
			Correlation: c.Correlation, By: ledger.Caller{Person: c.By.Person},
		}
		if res, err := execute(ctx, g.next, void); err != nil || !res.Void {
			return err // err is nil if a duplicate of c was applied before the repair could be voided
		}
	}
	return &ledger.Rejection{
		Code: ledger.CaseIllegalState, Message: "this repair no longer applies to the order: the cause of case " + c.Correlation + " has changed or is gone",
		Instead: "review the case again (coffer case get)",
	}
}

// isSuggested reports whether c is the suggested repair of a whole order, apart from what a person may state.
func isSuggested(c, suggested *ledger.Command) bool {
	withoutChoices := func(c ledger.Command) *cofferv1.Command {
		c.Correlation = ""
		m := convert.MessageOf(&c)

		if commit := m.GetCommitOrder(); commit != nil && commit.AmountMinor != nil {
			commit.Revision = 0
		}
		if reversal := m.GetReversePayment(); reversal != nil {
			reversal.Wallets = 0
		}
		return m
	}
	return proto.Equal(withoutChoices(*c), withoutChoices(*suggested))
}
