package convert

import (
	"reflect"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Forwarding must keep every field of a command on a whole order, of its steps and of its replies.
func TestForwardWholeOrder(t *testing.T) {
	t.Parallel()
	at := time.UnixMilli(1_700_000_000_000).UTC()
	order, budget := ledger.OrderKey{Tenant: "t", Order: "o"}, ledger.BudgetID{Tenant: "t", Key: "b"}
	benefit := ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "a"}
	quote := &ledger.Quote{ID: "q", Lines: []ledger.QuoteLine{{ID: "l", Quantity: 1, Amount: 5}}}
	refusals := []ledger.Refusal{{Benefit: "a", Rejection: &ledger.Rejection{Code: ledger.InsufficientBudget, Message: "short", Requested: 5, Available: 1}}}
	step := &ledger.Step{Fence: 4, Revision: 3, Expires: at, Undo: true, Discard: true, Credits: []ledger.LimitCredit{{Limit: "once", Subject: "ann", Window: at, Amount: 1}}}
	steps := []ledger.Command{
		{Op: ledger.OpAdjust, Key: benefit, Attempt: 1, Budget: budget, Amount: 5, Step: &ledger.Step{Retake: true}},
		{Op: ledger.OpAdjust, Key: benefit, Attempt: 1, Budget: budget, Amount: 5, Step: &ledger.Step{Retake: true, Reported: true}},
		{
			Op: ledger.OpAdjust, Key: benefit, Attempt: 1, Budget: budget, Step: &ledger.Step{Relabel: true},
			Attributes: []ledger.Attribute{{Name: "address", Value: "home"}},
		},
		{Op: ledger.OpCommit, Key: benefit, Attempt: 1, Budget: budget, Quote: quote, Step: &ledger.Step{Exact: true, Refunded: 2}},
		{Op: ledger.OpAdjust, Key: benefit, Attempt: 2, Budget: budget, Amount: 5, UpTo: true, TTL: time.Minute, Quote: quote, Step: step},
		{Op: ledger.OpAdjust, Key: benefit, Attempt: 1, Budget: budget, Step: step},
		{Op: ledger.OpCommit, Key: benefit, Attempt: 1, Budget: budget, ID: "p", Step: step},
	}
	for _, c := range append([]ledger.Command{
		{
			Op: ledger.OpHoldOrder, Key: order, Budget: budget, TTL: time.Minute, Attributes: []ledger.Attribute{{Name: "customer", Value: "ann"}}, Correlation: "c",
			Order: &ledger.OrderCommand{Revision: 3, Done: 4, Refusals: refusals, Via: "a", Net: true, UpToTotal: 7, Benefits: []ledger.CartBenefit{
				{Key: "a", Budget: budget, Amount: 5, Currency: "BRL", UpTo: true, Wallet: true, Quote: quote},
				{Key: "b", Budget: budget, Currency: "BRL", ZeroCost: true},
			}},
		},
		{Op: ledger.OpCommitOrder, Key: order, ID: "p", Order: &ledger.OrderCommand{Revision: 3, Paid: true, Benefits: []ledger.CartBenefit{{Key: "a", Quote: quote}}}},
		{Op: ledger.OpReleaseOrder, Key: order, Order: &ledger.OrderCommand{Revision: 3}},
		ledger.ResumeOrder("t", "o"),
	}, steps...) {
		got, err := ReadCommand(ForwardedOf(&c))
		if len(got.Attributes) == 0 {
			got.Attributes = nil
		}
		if err != nil || !reflect.DeepEqual(got, c) { //nolint:govet // the errors inside are all nil
			t.Errorf("%s arrives as %+v, %v; want %+v", c.Op, got, err, c)
		}
	}

	hold := &ledger.Command{Op: ledger.OpHoldOrder, Key: order}
	leg := ledger.Leg{Bucket: ledger.BucketID{Budget: budget}, Currency: "BRL", Amount: 5, Held: 2, Committed: 3}
	sent := []ledger.Reply{
		{Result: ledger.Result{Key: order, Replayed: true, Order: &ledger.Order{
			Revision: 3, Note: "short", Benefits: []ledger.OrderBenefit{{Key: "a", Attempt: 2, State: ledger.StateReserved, Leg: leg, Expires: at}},
		}}},
		{Result: ledger.Result{Key: order, Order: &ledger.Order{Pending: &ledger.PendingSteps{Steps: steps[6:], Fence: 4, Budget: budget, Via: "a", Own: true}}}},
		{Result: ledger.Result{Key: order, Replayed: true, Order: &ledger.Order{
			Revision: 3, Pending: &ledger.PendingSteps{Steps: steps[2:4], Fence: 4, Budget: budget},
		}}},
		{Err: ledger.RefuseCart(refusals, "remove it")},
	}
	got := make([]ledger.Reply, len(sent))
	for i := range sent {
		var err error
		if got[i], err = ReadReply(hold, ForwardedReplyOf(hold.Op, &sent[i])); err != nil {
			t.Fatal(err)
		}
	}
	if err := ReadPendingSteps(PendingStepsOf(sent), got); err != nil || !reflect.DeepEqual(got, sent) { //nolint:govet // the errors inside are all nil
		t.Errorf("the replies arrive as %+v, %v; want %+v", got, err, sent)
	}
}
