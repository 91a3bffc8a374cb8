package shard

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
)

// routeCodes fills in the budget of each command that has only a coupon code, so that it can be routed like any other
// command.
func (r *router) routeCodes(ctx context.Context, tickets []*ticket) {
	var cmds []*ledger.Command
	for _, t := range tickets {
		if t.cmd.LacksCodeBudget() {
			cmds = append(cmds, &t.cmd)
		}
	}
	if cmds != nil {
		r.store.CodeBudgets(ctx, cmds)
	}
}
