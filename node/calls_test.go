package node

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// timelineOf returns an order's timeline, split into commands that changed nothing and ledger entries.
func timelineOf(t *testing.T, c *client.Client, order string) (calls []*cofferv1.TimelineEvent, entries []*cofferv1.Entry) {
	t.Helper()
	story, err := c.ExplainOrder(t.Context(), order, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range story.GetTimeline() {
		if e.GetCount() > 0 {
			calls = append(calls, e)
		}
		if e.GetEntry() != nil {
			entries = append(entries, e.GetEntry())
		}
	}
	return calls, entries
}

// One order id resolves a "charged twice" complaint: the timeline shows applied, duplicate and rejected commands,
// even after a restart.
func TestRepeatedAndRefusedCommandsAreTold(t *testing.T) {
	long.Test(t)
	t.Parallel()
	deps := testDeps(t, nil)
	serve := func() (*running, *client.Client) {
		n, err := New(testConfig(), deps)
		if err != nil {
			t.Fatal(err)
		}
		r := start(t, n, nil)
		c := client.New(r.url, client.WithAttemptTimeout(waitTimeout))
		t.Cleanup(c.Close)
		return r, c
	}
	r, c := serve()
	fund(t, c, 1)
	if _, err := c.Reserve(t.Context(), &cofferv1.ReserveRequest{
		OrderId: "o-1", BenefitKey: "b", Budget: "B", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(time.Hour), CorrelationId: "cart-7",
	}); err != nil {
		t.Fatal(err)
	}
	const duplicates = 1000
	pay := func() {
		if _, err := c.Commit(context.Background(), &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "b", PaymentId: "p-1"}); err != nil {
			t.Error(err)
		}
	}
	pay()
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			for range duplicates / 20 {
				pay()
			}
		})
	}
	wg.Wait()
	refund := &cofferv1.ReverseRequest{OrderId: "o-1", BenefitKey: "b", RefundId: "r-1", AmountMinor: 101, CorrelationId: "ticket-9"}
	if _, err := c.Reverse(t.Context(), refund); client.ReasonOf(err) != ledger.RefundExceedsCommit {
		t.Fatalf("too high a refund: %v", err)
	}
	none := &cofferv1.CommitRequest{OrderId: "o-2", BenefitKey: "b", CorrelationId: "ticket-10"}
	if _, err := c.Commit(t.Context(), none); client.ReasonOf(err) != ledger.ReservationNotFound {
		t.Fatalf("a commit of nothing: %v", err)
	}
	r.stop()
	if err := r.ended(t); err != nil {
		t.Fatal(err)
	}

	_, c = serve()
	calls, entries := timelineOf(t, c, "o-1")
	if len(entries) != 2 || entries[1].GetType() != cofferv1.EntryType_ENTRY_TYPE_COMMIT || len(calls) != 2 {
		t.Fatalf("the story has %d entries and %v", len(entries), calls)
	}
	for _, e := range entries {
		if e.GetCorrelationId() != "cart-7" {
			t.Errorf("%s has the correlation id %q, want that of the reserve", e.GetType(), e.GetCorrelationId())
		}
	}
	if e := calls[0]; e.GetCount() != duplicates || e.GetReason() != "" || e.GetOperation() != cofferv1.Operation_OPERATION_COMMIT ||
		!strings.HasPrefix(e.GetText(), "commit (payment p-1) sent again 1000 times until ") || !strings.HasSuffix(e.GetText(), "; got the original response") {
		t.Errorf("the duplicates are told as %v", e)
	}
	const want = "refund r-1 refused: REFUND_EXCEEDS_COMMITTED, amount 1.01 BRL "
	if e := calls[1]; e.GetCount() != 1 || e.GetReason() != "REFUND_EXCEEDS_COMMITTED" || !strings.HasPrefix(e.GetText(), want) ||
		len(e.GetCorrelationIds()) != 1 || e.GetCorrelationIds()[0] != "ticket-9" {
		t.Errorf("the refund is told as %v", e)
	}
	if calls, entries = timelineOf(t, c, "o-2"); len(calls) != 1 || len(entries) != 0 || calls[0].GetReason() != "RESERVATION_NOT_FOUND" {
		t.Errorf("an order that was only refused is told as %v", calls)
	}
	for id, order := range map[string]string{"ticket-9": "o-1", "r-1": "o-1", "ticket-10": "o-2", "o-2": "o-2"} {
		found, err := c.FindReservations(t.Context(), &cofferv1.FindReservationsRequest{Id: id})
		if err != nil {
			t.Fatal(err)
		}
		orders := found.GetRefusedOrderIds()
		for _, f := range found.GetReservations() {
			orders = append(orders, f.GetOrderId())
		}
		if len(orders) != 1 || orders[0] != order {
			t.Errorf("%s finds %v, want %s", id, orders, order)
		}
	}
}
