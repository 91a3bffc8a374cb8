package orders

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
)

// DoAll runs cmds and returns one final reply per command, in order. A whole-order command acts on every benefit, so it
// runs after the earlier commands of its order and before the later ones. If one of these fails with a retryable
// error, those that must follow it do not run.
func (e *Executor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	stages := stagesOf(cmds)
	if len(stages) <= 1 {
		return e.complete(ctx, cmds)
	}

	replies := make([]ledger.Reply, len(cmds))
	failed := map[ledger.OrderKey]*ledger.Rejection{}

	for _, stage := range stages {
		var runnable []ledger.Command
		var indexes []int
		for _, i := range stage {
			if r := failed[orderOf(&cmds[i])]; r != nil {
				replies[i].Err = r.ForSuccessor()
				continue
			}
			runnable = append(runnable, cmds[i])
			indexes = append(indexes, i)
		}
		if len(runnable) == 0 {
			continue
		}

		for n, reply := range e.complete(ctx, runnable) {
			i := indexes[n]
			replies[i] = reply
			if r := ledger.RetryableRejection(reply.Err); r != nil {
				failed[orderOf(&cmds[i])] = r
			}
		}
	}
	return replies
}

// stagesOf groups the indexes of cmds into stages that must run one after another. It may return nil if there is only
// one stage.
func stagesOf(cmds []ledger.Command) (stages [][]int) {
	wholeOrders := false
	for i := range cmds {
		wholeOrders = wholeOrders || cmds[i].Op.OnOrder()
	}
	if !wholeOrders || len(cmds) == 1 {
		return nil
	}

	type position struct {
		stage int
		whole bool
	}
	last := make(map[ledger.OrderKey]position, len(cmds))

	for i := range cmds {
		order := orderOf(&cmds[i])
		previous, seen := last[order]

		// Commands on single benefits can share a stage.
		at := position{stage: previous.stage, whole: cmds[i].Op.OnOrder()}
		if seen && (at.whole || previous.whole) {
			at.stage++
		}
		last[order] = at

		if at.stage == len(stages) {
			stages = append(stages, nil)
		}
		stages[at.stage] = append(stages[at.stage], i)
	}
	return stages
}

// orderOf returns the key of a command's order. A wallet charge belongs to no order, even one with the same ID.
func orderOf(c *ledger.Command) ledger.OrderKey {
	if c.Key.IsCharge() {
		return c.Key
	}
	return ledger.OrderKey{Tenant: c.Key.Tenant, Order: c.Key.Order}
}
