package blackbox

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestErasureReachesTheDecisionsOnAnOrder(t *testing.T) {
	t.Parallel()
	staff := openOffice(t)
	staff.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 1, Currency: "BRL"})
	o, ctx := release{world: staff.world}, t.Context()

	// Each customer pays too little, which one person accepts, and gets goodwill. Another person approves both. A person
	// also settles a further payment.
	for _, customer := range []string{"ann", "bob"} {
		id, text := "o-"+customer[:1], "lives in Road"+customer
		held, err := o.client.HoldOrder(ctx, shoeCart(ctx, o.client, id, map[string]string{"customer": customer}))
		o.must(nil, err)
		payment := paymentOf(held)
		payment.AmountMinor = new(int64(90))
		o.must(o.client.CommitOrder(ctx, payment))

		open, err := o.client.ListFacts(ctx, &cofferv1.ListFactsRequest{State: cofferv1.FactState_FACT_STATE_EXCEPTION})
		o.must(nil, err)
		gap := open.GetFacts()[0].GetFact()
		_, err = o.client.ResolveFact(ctx, gap.GetSource(), gap.GetEventId(), text)
		waiver := staff.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		o.must(staff.as("carla").Approve(ctx, waiver.GetApprovalId(), waiver.GetVersion(), ""))

		_, err = o.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "r", GoodwillMinor: 5, Reason: text})
		request := staff.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		if values := fmt.Sprint(request.GetValues()); !strings.Contains(values, text+" (ops,") {
			t.Errorf("the approver sees %s, without the reason", values)
		}
		o.must(staff.as("carla").Approve(ctx, request.GetApprovalId(), request.GetVersion(), text))

		o.must(o.client.StartPayment(ctx, &cofferv1.StartPaymentRequest{PaymentId: id, OrderId: id, Revision: 1, AmountMinor: 10, Currency: "BRL", Channel: "bank"}))
		o.must(o.client.SettlePayment(ctx, &cofferv1.SettlePaymentRequest{PaymentId: id, Result: cofferv1.PaymentResult_PAYMENT_RESULT_FAILED, Reason: text}))
	}

	o.must(o.client.EraseCustomer(ctx, &cofferv1.EraseCustomerRequest{ErasureId: "e-1", Customer: "ann"}))
	o.store.Clock.Advance(2 * time.Minute)
	for found := true; found; {
		var err error
		found, err = o.store.Privacy.Advance(ctx)
		o.must(nil, err)
	}

	for text, want := range map[string]string{"Roadann": "", "Roadbob": "CFmvvxxxz"} {
		tables := ""
		for _, row := range o.store.Rows(schema.Key(o.store.Keys.Prefix).All()) {
			if bytes.Contains(row.Value, []byte(text)) {
				tables += string(o.store.Keys.Relative(row.Key)[1])
			}
		}
		if tables != want {
			t.Errorf("%s is in rows of the tables %q, want %q", text, tables, want)
		}
	}
	o.audit()
}

func TestErasureReachesAnEarlierClosingOfACase(t *testing.T) {
	t.Parallel()
	o, ctx := release{world: openOffice(t).world}, t.Context()

	for _, customer := range []string{"ann", "bob"} {
		c := casefile.Case{Tenant: "default", Kind: casefile.HeldTwice, Order: "o-" + customer[:1], Subject: customer[:1], Evidence: "so it is"}
		find := func(tx kv.Tx) { o.must(nil, o.store.Cases.Change(tx, o.store.Now(), nil, []casefile.Case{c}, "")) }
		o.must(o.client.HoldOrder(ctx, shoeCart(ctx, o.client, c.Order, map[string]string{"customer": customer})))
		o.must(o.client.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: c.Order}))

		o.store.Tamper(find)
		_, _, err := o.store.Cases.Dismiss(ctx, "default", c.ID(), "", "lives in Road"+customer)
		o.must(nil, err)

		c.Amount = 5
		o.store.Tamper(find)
	}

	o.must(o.client.EraseCustomer(ctx, &cofferv1.EraseCustomerRequest{ErasureId: "e-1", Customer: "ann"}))
	o.store.Clock.Advance(2 * time.Minute)
	for found := true; found; {
		var err error
		found, err = o.store.Privacy.Advance(ctx)
		o.must(nil, err)
	}

	for id, want := range map[string]string{"HELD_TWICE/a": ledger.ErasedAttribute, "HELD_TWICE/b": "lives in Roadbob"} {
		c, err := o.store.Cases.Case(ctx, "default", id)
		o.must(nil, err)
		if got := c.Closings()[0].Resolution; got != want {
			t.Errorf("%s was closed with %q, want %q", id, got, want)
		}
	}
}
