package bench

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// bulkStep labels a step whose reserves differ only in their order IDs and amounts.
const bulkStep = "execute"

// bulkTarget is a target with a compact call for the commands of a bulkStep.
type bulkTarget interface {
	doBulk(ctx context.Context, cmds []ledger.Command) []Reply
}

// doBulk implements bulkTarget with ExecuteBulk.
func (r *remote) doBulk(ctx context.Context, cmds []ledger.Command) []Reply {
	template := cmds[0]
	template.Key.Order, template.Amount = "", 0
	req := &cofferv1.ExecuteBulkRequest{Template: convert.MessageOf(&template), OrderIds: make([]string, len(cmds)), AmountsMinor: make([]int64, len(cmds))}
	for i := range cmds {
		req.OrderIds[i], req.AmountsMinor[i] = cmds[i].Key.Order, cmds[i].Amount
	}
	res, err := r.client.ExecuteBulk(ctx, req)
	out := make([]Reply, len(cmds))
	if res == nil {
		for i := range out {
			out[i] = failureOf(err)
		}
		return out
	}
	// The response does not say which bucket took each reserve, so compute that from the budget's initial bucket layout.
	budget := ledger.Budget{ID: template.Budget}
	if epoch, ok := r.epochs.Load(budget.ID); ok {
		budget.Epoch, _ = epoch.(ledger.Epoch)
	}
	for i, status := range res.GetStatuses() {
		out[i] = Reply{Replayed: status == cofferv1.RowStatus_ROW_STATUS_REPLAYED, Bucket: budget.Route(cmds[i].Key).Index, Amount: res.GetAmountsMinor()[i]}
	}
	for _, e := range res.GetErrors() {
		out[e.GetRow()] = rejectionOf(e.GetError().GetDetail(), err)
	}
	return out
}
