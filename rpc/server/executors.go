package server

// executorChain holds the entrances of the chain of executors. A command passes the wrappers that its entrance lists,
// from left to right, and its reply passes them from right to left:
//
//	gated       locating ──▶ gated ──▶ attributing ──▶ repairGuard ──▶ standby ──▶ Deps.Executor
//	ungated     locating ────────────▶ attributing ──▶ repairGuard ──▶ standby ──▶ Deps.Executor
//	attributed                         attributing ──▶ repairGuard ──▶ standby ──▶ Deps.Executor
//	approved                                           repairGuard ──▶ standby ──▶ Deps.Executor
//
// On a node, Deps.Executor is the entrance Clients of package shard/executors, which adds four more wrappers.
type executorChain struct {
	// gated is for ReservationService and CreditService. CommitOrder enters here, and passes the gate without waiting.
	gated Executor
	// ungated is for HoldCart, whose handler has already entered the gate, and for ExecuteBulk, which its sender paces.
	ungated Executor
	// attributed is for BudgetService and CaseService.
	attributed Executor
	// approved is for ApprovalService, whose commands run in the name of their proposer and not of their approver.
	approved Executor
}

// newExecutorChain stacks all wrappers of this package on deps.Executor, from the inside out.
func newExecutorChain(deps *Deps, gates *cartGates) executorChain {
	approved := deps.Executor

	// Mark new spending, which a restored store refuses until it is live.
	if deps.WaitsForLive {
		approved = standbyExecutor{next: approved}
	}

	// Stop the repair of a case if the order no longer needs it.
	approved = repairGuard{next: approved, store: deps.Store}

	// Name the caller in each command.
	attributed := attributingExecutor{next: approved}

	// Make new carts and charges wait during an overload.
	gated := gatedExecutor{next: attributed, gates: gates, shard: deps.Shard}

	// Name the right region in the reply to a misdirected command. That may ask other regions, so it is outside the gate.
	// Only HoldCart, which has entered the gate already, keeps its place there meanwhile.
	return executorChain{
		gated:      locatingExecutor{next: gated, regions: deps.Locator},
		ungated:    locatingExecutor{next: attributed, regions: deps.Locator},
		attributed: attributed,
		approved:   approved,
	}
}
