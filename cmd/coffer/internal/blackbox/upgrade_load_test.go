package blackbox

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// drillCall is one idempotent call of an order.
type drillCall func(context.Context, *client.Client) error

func drillRequest[Req, Res any](method func(*client.Client, context.Context, Req) (Res, error), req Req) drillCall {
	return func(ctx context.Context, c *client.Client) error {
		_, err := method(c, ctx, req)
		return err
	}
}

func drillFact(order string, kind cofferv1.FactKind) drillCall {
	fact := &cofferv1.NewFact{Source: "shop", EventId: order, Kind: kind, OrderId: order, ReferenceId: order}
	if kind == cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED {
		fact.Revision, fact.AmountMinor, fact.Currency = 1, new(int64(drillDue)), "BRL"
	}

	return func(ctx context.Context, c *client.Client) error {
		res, err := c.SubmitFacts(ctx, fact)
		if err == nil && res[0].GetError() != nil {
			return &client.Error{Detail: res[0].GetError()}
		}
		return err
	}
}

// drillDue is what each revision leaves to pay.
const drillDue = 900

func drillHold(id string, revision uint64, benefits ...*cofferv1.CartBenefit) drillCall {
	price := int64(drillDue)
	for _, b := range benefits {
		price += b.GetAmountMinor()
	}

	return drillRequest((*client.Client).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: id, Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Hour), Benefits: benefits,
		Lines: []*cofferv1.PricedLine{{LineId: "shoes", PriceMinor: &price}},
	})
}

// drillStart starts an order's payment, which has the order's ID.
func drillStart(id string, revision uint64) drillCall {
	return drillRequest((*client.Client).StartPayment, &cofferv1.StartPaymentRequest{
		PaymentId: id, OrderId: id, Revision: revision, AmountMinor: drillDue, Currency: "BRL", Channel: "acme",
	})
}

func drillReport(id, refund string, result cofferv1.PaymentResult) drillCall {
	return drillRequest((*client.Client).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: id, RefundId: refund, Result: result})
}

// drillRefund returns everything, and pays that out as the registered refund "r".
func drillRefund(id string) []drillCall {
	return []drillCall{
		drillRequest((*client.Client).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "back", PaymentId: id, Lines: []*cofferv1.RefundLine{{LineId: "shoes", Quantity: 1}}}),
		drillRequest((*client.Client).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: id, RefundId: "r"}),
		drillReport(id, "r", cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED),
	}
}

// drillOrder returns the calls of the i-th order of budget P, and the state that they lead to.
func drillOrder(id string, i int) (calls []drillCall, state string) {
	hold := drillHold(id, 1, &cofferv1.CartBenefit{BenefitKey: "b", Budget: "P", AmountMinor: 100})
	start := drillStart(id, 1)
	const succeeded = cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED
	switch i % 5 {
	case 0:
		return []drillCall{hold, start, drillReport(id, "", cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN), drillReport(id, "", succeeded)}, "COMMITTED"
	case 1:
		return append([]drillCall{hold, start, drillReport(id, "", succeeded)}, drillRefund(id)...), "REVERSED"
	case 2:
		return []drillCall{hold, drillFact(id, cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED)}, "COMMITTED"
	case 3: // the fact waits for its revision
		return []drillCall{drillFact(id, cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED), hold}, "COMMITTED"
	default:
		return []drillCall{hold, drillFact(id, cofferv1.FactKind_FACT_KIND_ORDER_CANCELLED)}, "RELEASED"
	}
}

// loadPayments sends orders that payments and facts settle, until the load is stopped. Each
// call of an order goes to another node, so the versions continue each other's work.
func (d *drill) loadPayments(callers int) {
	for range callers {
		d.wg.Go(func() {
			for n := 0; !d.stop.Load(); n++ {
				i := int(d.next.Add(1))
				id := fmt.Sprint("p", i)
				calls, state := drillOrder(id, n)
				for j, call := range calls {
					if err := d.retry(i+j, call); err != nil {
						d.Errorf("order %s, call %d: %v", id, j, err)
						return
					}
				}
				d.mu.Lock()
				d.outcomes[id] = state
				d.mu.Unlock()
				time.Sleep(d.pace)
			}
		})
	}
}

// retry tries the nodes in turn, as long as the error allows another attempt.
func (w *threeNodes) retry(first int, call drillCall) error {
	for try := first; ; try++ {
		err := call(w.Context(), w.nodes[try%len(w.nodes)].client.Load())
		if reason := client.ReasonOf(err); err == nil || (reason != "" && !reason.Retryable()) {
			return err
		}
		if try > first+1000 || w.Context().Err() != nil {
			return errors.Join(errors.New("no node takes it"), err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (d *drill) paymentOrders() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.outcomes)
}

// settle stops the load, and waits until every order of budget P has its outcome.
func (d *drill) settle(auditors ...string) {
	d.Helper()
	d.stop.Store(true)
	d.wg.Wait()
	c := d.nodes[0].client.Load()
	var spent int64
	for id, want := range d.outcomes {
		until(d.T, "order "+id+" to be "+want, func() bool {
			got, err := c.GetReservation(d.Context(), id, "b")
			return err == nil && display.StateName(got[0].GetState()) == want
		})
		if want == "COMMITTED" {
			spent += 100
		}
	}
	b, err := c.GetBudget(d.Context(), "P")
	if m := b.GetBudget().GetBalances(); err != nil || m.GetReservedMinor() != 0 || m.GetAvailableMinor() != m.GetFundedMinor()-spent {
		d.Errorf("balances of P: %v, %v; want %d spent and none reserved", m, err, spent)
	}
	if res, err := c.ListFacts(d.Context(), &cofferv1.ListFactsRequest{State: cofferv1.FactState_FACT_STATE_EXCEPTION}); err != nil || len(res.GetFacts()) > 0 {
		d.Errorf("facts that are exceptions: %v, %v", res, err)
	}
	d.healthy(auditors...)
}
