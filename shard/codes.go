package shard

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
)

// routeCodes gives each command that has a coupon code but no budget the budget of its code, so that it can be routed
// like any other.
func (r *router) routeCodes(ctx context.Context, tasks []*task) {
	var cmds []*ledger.Command
	for _, t := range tasks {
		if t.cmd.LacksCodeBudget() {
			cmds = append(cmds, &t.cmd)
		}
	}
	if cmds != nil {
		r.store.CodeBudgets(ctx, cmds)
	}
}
