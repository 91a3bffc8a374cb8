package bench

import (
	"context"
	"encoding/json"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

func (r *remote) createTenthOff(ctx context.Context, budget ledger.BudgetID, text string, usesPerCustomer int64) error {
	terms := &cofferv1.CodeTerms{Payload: `{"percent":10}`, UsesPerCustomer: usesPerCustomer}
	_, err := r.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget.String(), Code: text, Terms: terms})
	return err
}

func (r *remote) holdCart(ctx context.Context, c *cartCall) Reply {
	res, err := r.client.HoldCart(ctx, c.request)
	if err != nil {
		return failureOf(err)
	}

	return c.accept(res.GetRevision(), res.GetDueMinor())
}

func (g *nodeGroup) holdCart(ctx context.Context, c *cartCall) Reply {
	return g.next().holdCart(ctx, c)
}

func (t *httpTarget) holdCart(ctx context.Context, c *cartCall) Reply {
	post := func(conn *httpConn, _ *ledger.Command) (Reply, error) {
		return conn.postMessage(cofferv1connect.ReservationServiceHoldCartProcedure, c.request, c.parse)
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
