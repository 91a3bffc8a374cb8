package blackbox

import (
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestChangesNameTheirActor(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.budget("spring", 1, 1000, nil)
	shop, ana := o.as("shop"), o.as("ana")
	o.ok(shop.Reserve(ctx, reserve("spring", "o-1", 10)))
	o.ok(ana.Commit(ctx, commit("o-1")))
	o.ok(shop.Commit(ctx, commit("o-1"))) // a duplicate changes nothing
	o.ok(shop.Reserve(ctx, reserve("spring", "o-2", 10)))
	o.expire(time.Hour)
	o.check(ana.FreezeBudget(ctx, &cofferv1.FreezeBudgetRequest{Budget: "spring", IdempotencyKey: "freeze"}))
	o.store.Clock.Advance(time.Second)
	want := []string{"CREATE ops", "FUND ops", "RESERVE shop", "COMMIT ana", "RESERVE shop", "EXPIRE", "FREEZE ana"}
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "type", "actor"), want...)

	events, _ := subscribe(t, o.client, &cofferv1.SubscribeRequest{Start: fromBeginning()}, len(want))
	var actors []string
	for _, e := range events {
		actors = append(actors, e.GetEntry().GetActor())
	}
	o.wantRows(actors, "ops", "ops", "shop", "ana", "shop", "", "ana")
	history, err := o.client.ListBudgetChanges(ctx, &cofferv1.ListBudgetChangesRequest{Budget: "spring"})
	if err != nil || len(history.GetChanges()) != 1 || history.GetChanges()[0].GetActor() != "ana" {
		t.Errorf("the history is %v (%v)", history, err)
	}
	o.audit()
}

func TestCartStepsNameTheirActor(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.world = newWorld(t, o.store, func(d *server.Deps) {
		d.Tokens = func() *access.Set { return o.known }
	})
	o.client = o.as("ops")
	hold := &cofferv1.HoldOrderRequest{OrderId: "o-1", Revision: 1, TotalMinor: new(int64(20)), Currency: "BRL", Ttl: durationpb.New(time.Minute)}
	for _, budget := range []string{"a", "b"} {
		o.budget(budget, 1, 1000, nil)
		hold.Benefits = append(hold.Benefits, &cofferv1.CartBenefit{BenefitKey: budget, Budget: budget, AmountMinor: 10, Currency: "BRL"})
	}
	o.check(o.as("shop").HoldOrder(ctx, hold))
	o.check(o.as("ana").CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o-1", Revision: 1, AmountMinor: new(int64)}))
	each := []string{"CREATE ops", "FUND ops", "RESERVE shop", "COMMIT ana"}
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "type", "actor"), slices.Concat(each, each)...)
}

// Entries name the user who reported or settled a payment.
func TestPaymentsNameTheirActor(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.budget("spring", 1, 1000, nil)
	for _, order := range []string{"o-1", "o-2"} {
		o.holdMugs("spring", order, 10)
		o.pay("p"+order, order)
	}
	const succeeded = cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED
	o.check(o.as("shop").ReportPayment(ctx, &cofferv1.ReportPaymentRequest{PaymentId: "po-1", Result: succeeded}))
	o.check(o.as("ana").SettlePayment(ctx, &cofferv1.SettlePaymentRequest{PaymentId: "po-2", Result: cofferv1.PaymentResult_PAYMENT_RESULT_FAILED, Reason: "declined"}))
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "type", "actor"),
		"CREATE ops", "FUND ops", "RESERVE ops", "RESERVE ops", "COMMIT shop", "RELEASE ana")
	o.audit()
}

func TestChargebacksAndStatementsNameTheirActor(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.budget("spring", 1, 1000, nil)
	for _, order := range []string{"o-1", "o-2"} {
		o.holdMugs("spring", order, 10)
	}
	o.pay("po-1", "o-1")
	booking := &cofferv1.StatementBooking{
		PaymentId: "po-1", AmountMinor: 10000, Currency: "BRL", Date: o.store.Now().Format(time.DateOnly), Occurrence: 1,
	}
	o.check(o.as("ben").BookStatement(ctx, &cofferv1.BookStatementRequest{Channel: "acme", Bookings: []*cofferv1.StatementBooking{booking}}))
	o.check(o.as("shop").SubmitFacts(ctx, saysPaid("o-2", "po-2")))
	o.check(o.as("ana").ReversePayment(ctx, &cofferv1.ReversePaymentRequest{
		OrderId: "o-1", PaymentId: "po-1", ReversalId: "c", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
	}))
	o.check(o.as("ben").SubmitFacts(ctx, saysReversed("o-2", "po-2", "c")))
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "type", "actor"),
		"CREATE ops", "FUND ops", "RESERVE ops", "RESERVE ops", "COMMIT ben", "COMMIT shop", "REVERSE ana", "REVERSE ben")
	o.audit()
}

func TestSagasNameTheirActor(t *testing.T) {
	t.Parallel()
	o := openOffice(t)
	o.budget("spring", 1, 1000, nil)
	o.check(o.as("shop").StartSaga(t.Context(), &cofferv1.StartSagaRequest{SagaId: "o-1", Definition: `{"name":"checkout","steps":[
		{"name":"coupon","command":"reserve","confirm":true,"with":{"benefit_key":"a","budget":"spring","amount_minor":10,"currency":"BRL","ttl":"1h"}}]}`}))
	o.becomes("o-1", func(s *cofferv1.Saga) bool { return s.GetEndTime() != nil })
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "type", "actor"), "CREATE ops", "FUND ops", "RESERVE shop", "COMMIT shop")
	o.audit()
}

func TestAdministrativeCallsAreRecorded(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	next := func() { o.store.Clock.Advance(time.Second) }
	o.budget("spring", 1, 1000, nil) // commands are in the ledger instead
	o.check(o.as("ana").CreateLimit(ctx, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}))
	next()
	o.webhook("hook", newEndpoint(t))
	next()
	id := o.offerCode(&cofferv1.CreateCodeRequest{Budget: "spring", Code: "SAVE20"})
	next()
	o.check(o.client.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{Code: "SAVE20", Reason: "leaked"}))
	next()
	_, err := o.as("ben").PauseSink(ctx, "missing", "too noisy")
	o.refused(err, ledger.SinkNotFound)
	o.store.Clock.Advance(time.Second)
	_, err = o.as("shop").PauseSink(ctx, "hook", "")
	o.refused(err, ledger.PermissionDenied)
	o.store.Clock.Advance(time.Second)
	rows := o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_ACTIVITY, "actor", "action", "subject", "outcome")
	rows[1] = regexp.MustCompile(`:\d+"`).ReplaceAllString(rows[1], `:PORT"`)
	o.wantRows(rows,
		`ana LimitService/CreateLimit {"by.0":"customer","limit":"once","max":"1"} OK`,
		`ops SinkService/CreateSink {"config.webhook.insecure":"true","config.webhook.url":"http://127.0.0.1:PORT","name":"hook","start.beginning":"true"} OK`,
		`ops CouponService/CreateCode {"budget":"spring","code_id":"`+id+`"} OK`,
		`ops CouponService/RevokeCode {"code_id":"`+id+`","reason":"leaked"} OK`,
		`ben SinkService/PauseSink {"name":"missing","reason":"too noisy"} SINK_NOT_FOUND`,
		`shop SinkService/PauseSink {"count":"1"} PERMISSION_DENIED`,
		`ops ReportService/Export {"dataset":"EXPORT_DATASET_ACTIVITY"} UNKNOWN`)
	o.audit()
}

// Only a sink or stream that asks for attributes gets them, also for events that were parked.
func TestEventsCarryAttributesOnRequest(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.budget("spring", 1, 1000, nil)
	attributes := map[string]string{"customer": "c-17"}
	for _, order := range []string{"o-1", "o-2"} {
		req := reserve("spring", order, 10)
		req.Attributes = attributes
		o.ok(o.client.Reserve(ctx, req))
		o.ok(o.client.Commit(ctx, commit(order)))
	}
	for _, asks := range []bool{true, false} {
		filter := &cofferv1.EventFilter{Types: []string{"coffer.reservation.committed.v1"}, Attributes: asks}
		events, _ := subscribe(t, o.client, &cofferv1.SubscribeRequest{Start: fromBeginning(), Filter: filter}, 1)
		if got := events[0].GetAttributes(); maps.Equal(got, attributes) != asks || !asks && len(got) > 0 {
			t.Errorf("a stream with attributes=%t gets %v", asks, got)
		}
	}
	plain, warehouse := newEndpoint(t), newEndpoint(t)
	o.webhook("plain", plain)
	o.webhook("warehouse", warehouse)
	sink, err := o.client.UpdateSink(ctx, &cofferv1.UpdateSinkRequest{Name: "warehouse", Filter: &cofferv1.EventFilter{Attributes: true}})
	if err != nil || !sink.GetFilter().GetAttributes() {
		t.Fatalf("updated: %v (%v)", sink, err)
	}
	warehouse.set(func(e *endpoint) { e.refuse = orderOne })
	defer o.relay()()
	warehouse.until(t, "the key to park", func() bool {
		res, err := o.client.GetParked(ctx, "warehouse", orderOne)
		return err == nil && len(res.GetEvents()) == 2
	})
	warehouse.set(func(e *endpoint) { e.refuse = "" })
	if err := o.client.RetryParked(ctx, "warehouse", orderOne); err != nil {
		t.Log(err) // a scheduled retry was faster
	}
	for e, want := range map[*endpoint]int{plain: 0, warehouse: 4} {
		var events []*event.Event
		e.until(t, "all events", func() bool { e.set(func(e *endpoint) { events = e.events }); return len(events) == 6 })
		with := 0
		for _, ev := range events {
			if ev.Order != nil && maps.Equal(ev.Order.Attributes, attributes) {
				with++
			}
			if ev.Entry.Actor != "ops" {
				t.Errorf("event %s has actor %q", ev.Key(), ev.Entry.Actor)
			}
		}
		if with != want {
			t.Errorf("%d events have attributes, want %d", with, want)
		}
	}
}
