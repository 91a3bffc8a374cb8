package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Reserve holds an amount from a budget for one benefit of an order.
func (c *Client) Reserve(ctx context.Context, req *cofferv1.ReserveRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Reserve, req)
}

// Commit spends a hold, in full or in parts.
func (c *Client) Commit(ctx context.Context, req *cofferv1.CommitRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Commit, req)
}

// Extend postpones the expiry of a hold.
func (c *Client) Extend(ctx context.Context, req *cofferv1.ExtendRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Extend, req)
}

// Release returns a hold to its budget. If it arrives before the Reserve, it leaves a tombstone that blocks the
// Reserve.
func (c *Client) Release(ctx context.Context, req *cofferv1.ReleaseRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Release, req)
}

// Reclaim spends a hold that was released or has expired.
func (c *Client) Reclaim(ctx context.Context, req *cofferv1.ReclaimRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Reclaim, req)
}

// Reverse refunds all or part of a committed amount.
func (c *Client) Reverse(ctx context.Context, req *cofferv1.ReverseRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Reverse, req)
}

// Reinstate undoes a Reverse, for example because the customer's refund was cancelled.
func (c *Client) Reinstate(ctx context.Context, req *cofferv1.ReinstateRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.reservations.Reinstate, req)
}

// Resolve determines the outcome of a command whose response was lost. If the command was applied, Resolve returns
// its outcome. Otherwise it guarantees that the command never takes effect.
func (c *Client) Resolve(ctx context.Context, req *cofferv1.ResolveRequest) (*cofferv1.ResolveResponse, error) {
	return call(ctx, c, kindCommand, c.reservations.Resolve, req)
}

// Preview returns the result that a command would have, without applying it.
func (c *Client) Preview(ctx context.Context, req *cofferv1.PreviewRequest) (*cofferv1.PreviewResponse, error) {
	return call(ctx, c, kindRead, c.reservations.Preview, req)
}

// GetReservation returns all reservation attempts for a benefit of an order.
func (c *Client) GetReservation(ctx context.Context, order, benefit string) ([]*cofferv1.Reservation, error) {
	res, err := call(ctx, c, kindRead, c.reservations.GetReservation, &cofferv1.GetReservationRequest{OrderId: order, BenefitKey: benefit})
	if err != nil {
		return nil, err
	}
	return res.GetAttempts(), nil
}

// CreateBudget creates an unfunded budget.
func (c *Client) CreateBudget(ctx context.Context, req *cofferv1.CreateBudgetRequest) (*cofferv1.CreateBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.CreateBudget, req)
}

// GetBudget returns a budget and its buckets.
func (c *Client) GetBudget(ctx context.Context, budget string) (*cofferv1.GetBudgetResponse, error) {
	return call(ctx, c, kindRead, c.budgets.GetBudget, &cofferv1.GetBudgetRequest{Budget: budget})
}

// ListBudgets returns one page of the tenant's budgets.
func (c *Client) ListBudgets(ctx context.Context, req *cofferv1.ListBudgetsRequest) (*cofferv1.ListBudgetsResponse, error) {
	return call(ctx, c, kindRead, c.budgets.ListBudgets, req)
}

// FundBudget adds money to a budget.
func (c *Client) FundBudget(ctx context.Context, req *cofferv1.FundBudgetRequest) (*cofferv1.FundBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.FundBudget, req)
}

// DefundBudget removes unreserved money from a budget.
func (c *Client) DefundBudget(ctx context.Context, req *cofferv1.DefundBudgetRequest) (*cofferv1.DefundBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.DefundBudget, req)
}

// FreezeBudget makes a budget reject new reservations until it is unfrozen.
func (c *Client) FreezeBudget(ctx context.Context, req *cofferv1.FreezeBudgetRequest) (*cofferv1.FreezeBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.FreezeBudget, req)
}

// UnfreezeBudget makes a frozen budget accept new reservations again.
func (c *Client) UnfreezeBudget(ctx context.Context, req *cofferv1.UnfreezeBudgetRequest) (*cofferv1.UnfreezeBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.UnfreezeBudget, req)
}

// CloseBudget makes a budget reject new reservations permanently.
func (c *Client) CloseBudget(ctx context.Context, req *cofferv1.CloseBudgetRequest) (*cofferv1.CloseBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.CloseBudget, req)
}

// UpdateBudget updates a budget's policy, name, validity period or alerts. Fields that are not set stay unchanged.
func (c *Client) UpdateBudget(ctx context.Context, req *cofferv1.UpdateBudgetRequest) (*cofferv1.UpdateBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.UpdateBudget, req)
}

// ListBudgetChanges returns one page of a budget's change history.
func (c *Client) ListBudgetChanges(ctx context.Context, req *cofferv1.ListBudgetChangesRequest) (*cofferv1.ListBudgetChangesResponse, error) {
	return call(ctx, c, kindRead, c.budgets.ListBudgetChanges, req)
}

// ReshardBudget changes the number of buckets of a budget.
func (c *Client) ReshardBudget(ctx context.Context, req *cofferv1.ReshardBudgetRequest) (*cofferv1.ReshardBudgetResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.ReshardBudget, req)
}

// GetBuckets returns the balance and load of each bucket of a budget.
func (c *Client) GetBuckets(ctx context.Context, budget string) (*cofferv1.GetBucketsResponse, error) {
	return call(ctx, c, kindRead, c.budgets.GetBuckets, &cofferv1.GetBucketsRequest{Budget: budget})
}

// GetSpending returns the historical balances of a budget or wallet.
func (c *Client) GetSpending(ctx context.Context, req *cofferv1.GetSpendingRequest) (*cofferv1.GetSpendingResponse, error) {
	return call(ctx, c, kindRead, c.budgets.GetSpending, req)
}

// ListEntries returns one page of a budget's ledger entries.
func (c *Client) ListEntries(ctx context.Context, req *cofferv1.ListEntriesRequest) (*cofferv1.ListEntriesResponse, error) {
	return call(ctx, c, kindRead, c.ledger.ListEntries, req)
}

// Replay sums a budget's entries up to a cutoff. For a long ledger, raise the timeout with [WithAttemptTimeout].
func (c *Client) Replay(ctx context.Context, req *cofferv1.ReplayRequest) (*cofferv1.ReplayResponse, error) {
	return call(ctx, c, kindRead, c.ledger.Replay, req)
}

// VerifyChain recomputes the hash chain of a budget's buckets.
func (c *Client) VerifyChain(ctx context.Context, budget string) (*cofferv1.VerifyChainResponse, error) {
	return call(ctx, c, kindRead, c.ledger.VerifyChain, &cofferv1.VerifyChainRequest{Budget: budget})
}

// ExplainOrder returns an order's timeline. An empty benefit selects all benefits.
func (c *Client) ExplainOrder(ctx context.Context, order, benefit string) (*cofferv1.ExplainOrderResponse, error) {
	return call(ctx, c, kindRead, c.ledger.ExplainOrder, &cofferv1.ExplainOrderRequest{OrderId: order, BenefitKey: benefit})
}

// ListRefusals returns a customer's latest refused orders, or a budget's refusals by reason.
func (c *Client) ListRefusals(ctx context.Context, req *cofferv1.ListRefusalsRequest) (*cofferv1.ListRefusalsResponse, error) {
	return call(ctx, c, kindRead, c.ledger.ListRefusals, req)
}

// ListReservations returns one page of the reservations of a budget or wallet.
func (c *Client) ListReservations(ctx context.Context, req *cofferv1.ListReservationsRequest) (*cofferv1.ListReservationsResponse, error) {
	return call(ctx, c, kindRead, c.reservations.ListReservations, req)
}

// FindReservations finds orders and wallet charges by any associated ID.
func (c *Client) FindReservations(ctx context.Context, req *cofferv1.FindReservationsRequest) (*cofferv1.FindReservationsResponse, error) {
	return call(ctx, c, kindRead, c.reservations.FindReservations, req)
}

// Reconcile compares orders in the ledger with external records of them. Repeat the call with the returned page token
// until the token is empty.
func (c *Client) Reconcile(ctx context.Context, req *cofferv1.ReconcileRequest) (*cofferv1.ReconcileResponse, error) {
	return call(ctx, c, kindRead, c.ledger.Reconcile, req)
}

// GetStatus returns the status of the node that serves the call.
func (c *Client) GetStatus(ctx context.Context) (*cofferv1.GetStatusResponse, error) {
	return call(ctx, c, kindRead, c.operator.GetStatus, &cofferv1.GetStatusRequest{})
}

// GetCluster returns the status of all nodes, as seen by the node that serves the call.
func (c *Client) GetCluster(ctx context.Context) (*cofferv1.GetClusterResponse, error) {
	return call(ctx, c, kindRead, c.operator.GetCluster, &cofferv1.GetClusterRequest{})
}

// PlanArchive reports which data an archive run would move out of the store now.
func (c *Client) PlanArchive(ctx context.Context) (*cofferv1.PlanArchiveResponse, error) {
	return call(ctx, c, kindRead, c.operator.PlanArchive, &cofferv1.PlanArchiveRequest{})
}

// GoLive marks the store as the live store rather than a restored copy in standby. It is rejected if the store lacks
// commits that its backup has.
func (c *Client) GoLive(ctx context.Context) (*cofferv1.GoLiveResponse, error) {
	return call(ctx, c, kindCommand, c.operator.GoLive, &cofferv1.GoLiveRequest{})
}

// GoLiveAcceptingLoss is like GoLive, and gives up the commits that only the backup has.
func (c *Client) GoLiveAcceptingLoss(ctx context.Context) (*cofferv1.GoLiveResponse, error) {
	return call(ctx, c, kindCommand, c.operator.GoLive, &cofferv1.GoLiveRequest{AcceptLoss: true})
}

// DrainNode makes a node hand its buckets over to other nodes. If undo is true, it cancels the drain.
func (c *Client) DrainNode(ctx context.Context, node string, undo bool) (*cofferv1.DrainNodeResponse, error) {
	return call(ctx, c, kindCommand, c.operator.DrainNode, &cofferv1.DrainNodeRequest{NodeId: node, Undo: undo})
}

// SetRegion registers another region or changes its address.
func (c *Client) SetRegion(ctx context.Context, region, address string) (*cofferv1.SetRegionResponse, error) {
	return call(ctx, c, kindCommand, c.operator.SetRegion, &cofferv1.SetRegionRequest{Region: region, Address: address})
}

// ListRegions lists the other regions.
func (c *Client) ListRegions(ctx context.Context) (*cofferv1.ListRegionsResponse, error) {
	return call(ctx, c, kindRead, c.operator.ListRegions, &cofferv1.ListRegionsRequest{})
}

// DrainRegion stops transfers of shared budgets to another region. If undo is true, it allows them again.
func (c *Client) DrainRegion(ctx context.Context, region string, undo bool) (*cofferv1.DrainRegionResponse, error) {
	return call(ctx, c, kindCommand, c.operator.DrainRegion, &cofferv1.DrainRegionRequest{Region: region, Undo: undo})
}
