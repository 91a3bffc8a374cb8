package bench

import (
	"context"
	"encoding/json"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

func (r *remote) createTenthOff(ctx context.Context, budget ledger.BudgetID, text string) error {
	terms := &cofferv1.CodeTerms{Payload: `{"percent":10}`}
	_, err := r.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget.String(), Code: text, Terms: terms})
	return err
}

// launch leaves the campaigns as coffer campaign create does with --percent, --code and --per-customer, and with --automatic.
func (r *remote) launch(ctx context.Context, p promotions) error {
	campaign := p.campaign.String()
	limit := &cofferv1.Limit{Limit: campaign + "-per-customer", By: []string{ledger.CustomerAttribute}, Max: new(int64(1))}
	if _, err := r.client.CreateLimit(ctx, limit); err != nil {
		return err
	}

	for _, update := range []*cofferv1.UpdateBudgetRequest{
		{Budget: campaign, Discount: &cofferv1.Discount{Percent: 10}, Limits: &cofferv1.BudgetLimits{Names: []string{limit.GetLimit()}}},
		{Budget: p.shipping.String(), Discount: &cofferv1.Discount{FreeShipping: true, Automatic: true, Combines: true, Requires: []string{p.tag}}},
	} {
		update.IdempotencyKey = "launch " + update.GetBudget()
		if _, err := r.client.UpdateBudget(ctx, update); err != nil {
			return err
		}
	}

	_, err := r.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: campaign, Code: p.code})
	return err
}

func (r *remote) endSale(ctx context.Context, campaign ledger.BudgetID) error {
	name := campaign.String()
	_, err := r.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: name, IdempotencyKey: "end " + name, Discount: &cofferv1.Discount{}})
	return err
}

func (r *remote) sendCart(ctx context.Context, c *cartCall) Reply {
	send := r.client.PriceCart
	if c.holds() {
		send = r.client.HoldCart
	}

	res, err := send(ctx, c.request)
	if err != nil {
		return failureOf(err)
	}
	return c.accept(res.GetRevision(), res.GetDueMinor())
}

func (g *nodeGroup) sendCart(ctx context.Context, c *cartCall) Reply {
	return g.next().sendCart(ctx, c)
}

func (t *httpTarget) sendCart(ctx context.Context, c *cartCall) Reply {
	procedure := cofferv1connect.ReservationServicePriceCartProcedure
	if c.holds() {
		procedure = cofferv1connect.ReservationServiceHoldCartProcedure
	}

	post := func(conn *httpConn, _ *ledger.Command) (Reply, error) {
		return conn.postMessage(procedure, c.request, c.parse)
	}
	return t.call(ctx, post, nil)
}

func (c *cartCall) parse(body []byte) (Reply, error) {
	var res struct {
		Revision uint64 `json:"revision,string"`
		Due      int64  `json:"due_minor,string"`
	}
	if err := json.Unmarshal(body, &res); err != nil {
		return Reply{}, err
	}

	return c.accept(res.Revision, res.Due), nil
}
