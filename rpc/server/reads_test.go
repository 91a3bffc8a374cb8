package server

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestReadViews(t *testing.T) {
	for name, test := range map[string]func(*testing.T, *testEnv, *client.Client){
		"budget":      readBudget,
		"reservation": readReservation,
		"list":        readList,
		"search":      readSearch,
		"entries":     readEntries,
		"replay":      readReplay,
		"explanation": readExplanation,
		"status":      readStatus,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newEnv(t)
			openBudget(w.store, summer)
			test(t, w, w.client(t))
		})
	}
}

// summer is an open budget of 100, beside spring.
var summer = ledger.BudgetID{Tenant: "default", Key: "summer"}

// holdTwice gives the order "o" a rejected attempt, and a second one that holds 10 of summer.
func (w *testEnv) holdTwice() ledger.OrderKey {
	w.store.Refused(ledger.InsufficientBudget, holdOf(summer, "o", 500))

	second := holdOf(summer, "o", 10)
	second.Attempt = 2
	w.store.Must(second)
	return second.Key
}

// expire lets a minute pass, and expires a hold.
func (w *testEnv) expire(key ledger.OrderKey, attempt uint32) {
	w.store.Clock.Advance(time.Minute)
	w.store.Must(ledger.Command{Op: ledger.OpExpire, Key: key, Attempt: attempt})
}

// index brings the order index up to date.
func (w *testEnv) index(t *testing.T) {
	t.Helper()
	for more := true; more; {
		var err error
		if _, more, err = w.store.Lists.Follow(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// logRefusals records three refused commands of an order, with the correlation IDs c-1 and c-2.
func (w *testEnv) logRefusals(t *testing.T, key ledger.OrderKey) (last time.Time) {
	t.Helper()
	first := w.store.Now().Add(time.Second)
	refused := schema.Calls{
		CallKey: schema.CallKey{OrderKey: key, Attempt: 1, Op: ledger.OpCommit, ID: "p-1", Reason: ledger.IllegalState},
		Count:   3, First: first, Last: first.Add(time.Second), Correlations: []string{"c-2", "c-1"},
	}
	if err := w.store.Calls.Add(t.Context(), []schema.Calls{refused}); err != nil {
		t.Fatal(err)
	}
	return refused.Last
}

func readBudget(t *testing.T, w *testEnv, c *client.Client) {
	unallocated := ledger.Bucket{ID: ledger.BucketID{Budget: spring, Index: ledger.Unallocated}}
	w.store.Set(w.store.Keys.Bucket(unallocated.ID), schema.EncodeBucket(&unallocated))

	b, err := c.GetBudget(t.Context(), "spring")
	if err != nil || b.GetBudget().GetBalances().GetReservedMinor() != 40 || len(b.GetBuckets()) != 2 || !b.GetBuckets()[1].GetUnallocated() ||
		b.GetBuckets()[0].GetLastSeq() != 4 {
		t.Errorf("budget %v: %v", b, err)
	}
}

func readReservation(t *testing.T, w *testEnv, c *client.Client) {
	w.holdTwice()

	attempts, err := c.GetReservation(t.Context(), "o", "b")
	if err != nil || len(attempts) != 2 || attempts[0].GetAttempt() != 1 || attempts[0].GetReceipts()[0].GetRejection() != "INSUFFICIENT_BUDGET" ||
		len(attempts[0].GetReceipts()[0].GetRequestHash()) != 32 {
		t.Errorf("attempts %v: %v", attempts, err)
	}
}

func readList(t *testing.T, w *testEnv, c *client.Client) {
	// Of these orders, only "o" and "oldest" have expired and are older than 90 seconds.
	w.expire(w.store.Must(holdOf(summer, "oldest", 1)).Key, 1)
	w.expire(w.holdTwice(), 2)
	w.store.Must(holdOf(summer, "reserved", 1))
	w.store.Clock.Advance(time.Minute)
	w.expire(w.store.Must(holdOf(summer, "recent", 1)).Key, 1)

	wallet := ledger.BudgetID{Tenant: "default", Key: "acme"}
	w.store.Must(
		ledger.Command{Op: ledger.OpCreate, Budget: wallet, Kind: ledger.KindWallet, Currency: "BRL"},
		ledger.Command{Op: ledger.OpFund, Budget: wallet, Currency: "BRL", Amount: 5, ID: "pack"},
		ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey("default", "j"), Budget: wallet, Currency: "BRL", Amount: 5},
	)
	w.index(t)

	listed, err := c.ListReservations(t.Context(), &cofferv1.ListReservationsRequest{
		Budget: "summer", State: cofferv1.ReservationState_RESERVATION_STATE_EXPIRED, OlderThan: durationpb.New(90 * time.Second), NewestFirst: true, PageSize: 1,
	})
	if err != nil || listed.GetNextPageToken() == "" || len(listed.GetReservations()) != 1 {
		t.Fatalf("listed %v: %v", listed, err)
	}
	if first := listed.GetReservations()[0]; first.GetOrderId() != "o" || first.GetAttempt() != 2 {
		t.Errorf("the first is %v, want attempt 2 of o", first)
	}

	listed, err = c.ListReservations(t.Context(), &cofferv1.ListReservationsRequest{Budget: "acme"})
	if err != nil || len(listed.GetReservations()) != 0 || len(listed.GetJobs()) != 1 || listed.GetJobs()[0].GetJobId() != "j" {
		t.Errorf("listed %v: %v", listed, err)
	}
}

func readSearch(t *testing.T, w *testEnv, c *client.Client) {
	key := w.holdTwice()
	w.store.Must(ledger.Command{Op: ledger.OpCommit, Key: key, Attempt: 2, ID: "p-1"})
	w.logRefusals(t, ledger.OrderKey{Tenant: "default", Order: "o-9", Benefit: "b"})
	w.index(t)

	found, err := c.FindReservations(t.Context(), &cofferv1.FindReservationsRequest{Id: "p-1"})
	if err != nil || len(found.GetReservations()) != 2 || found.GetReservations()[0].GetOrderId() != "o" || !slices.Equal(found.GetRefusedOrderIds(), []string{"o-9"}) {
		t.Errorf("found %v: %v", found, err)
	}
}

func readEntries(t *testing.T, w *testEnv, c *client.Client) {
	wide := ledger.BudgetID{Tenant: "default", Key: "wide"}
	w.store.Must(
		ledger.Command{Op: ledger.OpCreate, Budget: wide, Currency: "BRL", Buckets: 2},
		ledger.Command{Op: ledger.OpFund, Budget: wide, Currency: "BRL", Amount: 100, ID: "fund"},
		ledger.Command{Op: ledger.OpMove, Budget: wide, ID: "move", From: 0, To: 1, Amount: 5},
	)

	entries, err := c.ListEntries(t.Context(), &cofferv1.ListEntriesRequest{Budget: "wide", Bucket: proto.Uint32(0)})
	if err != nil || len(entries.GetEntries()) != 3 {
		t.Fatalf("entries %v: %v", entries, err)
	}
	if e := entries.GetEntries()[2]; e.GetType() != cofferv1.EntryType_ENTRY_TYPE_MOVE_OUT || e.GetDelta().GetFundedMinor() != -5 || e.GetPeer() != "wide#1" {
		t.Errorf("entry is %v", e)
	}

	for name, bucket := range map[string]*uint32{"the unallocated bucket": proto.Uint32(256), "all buckets": nil} {
		entries, err = c.ListEntries(t.Context(), &cofferv1.ListEntriesRequest{Budget: "wide", Bucket: bucket})
		hasOthers := slices.ContainsFunc(entries.GetEntries(), func(e *cofferv1.Entry) bool { return e.GetBucket() != 256 })
		if err != nil || hasOthers != (bucket == nil) {
			t.Errorf("%s: %v, %v", name, entries, err)
		}
	}
}

func readReplay(t *testing.T, w *testEnv, c *client.Client) {
	w.store.Clock.Advance(time.Hour)

	// The entries of spring say that 60 are available.
	id := ledger.BucketID{Budget: spring}
	key := w.store.Keys.Bucket(id)
	bucket, err := schema.DecodeBucket(id, w.store.Rows(kv.KeyRange(key))[0].Value)
	if err != nil {
		t.Fatal(err)
	}
	bucket.Funded, bucket.Available = 42, 2
	w.store.Set(key, schema.EncodeBucket(&bucket))

	cutoff := epoch.Add(time.Minute)
	replay, err := c.Replay(t.Context(), &cofferv1.ReplayRequest{Budget: "spring", CutoffTime: timestamppb.New(cutoff)})
	if err != nil || !replay.GetCutoffTime().AsTime().Equal(cutoff) {
		t.Errorf("replay to a cutoff %v: %v", replay, err)
	}

	replay, err = c.Replay(t.Context(), &cofferv1.ReplayRequest{Budget: "spring"})
	if err != nil || replay.GetOk() || replay.GetBuckets()[0].GetStored().GetAvailableMinor() != 2 || replay.GetTotal().GetFundedMinor() != 100 {
		t.Errorf("replay %v: %v", replay, err)
	}

	chain, err := c.VerifyChain(t.Context(), "spring")
	if err != nil || chain.GetOk() || chain.GetBuckets()[0].GetBlocks() != 4 || !bytes.Equal(chain.GetBuckets()[0].GetHeadHash(), bucket.Hash[:]) ||
		chain.GetBuckets()[0].GetProblem() == "" {
		t.Errorf("chain %v: %v", chain, err)
	}
}

func readExplanation(t *testing.T, w *testEnv, c *client.Client) {
	key := w.holdTwice()
	w.expire(key, 2)
	last := w.logRefusals(t, key)

	explained, err := c.ExplainOrder(t.Context(), "o", "")
	timeline := explained.GetTimeline()
	if err != nil || len(timeline) != 4 || timeline[2].GetOperation() != cofferv1.Operation_OPERATION_EXPIRE || len(explained.GetReservations()) != 2 {
		t.Fatalf("explanation %v: %v", explained, err)
	}
	if e := timeline[3]; e.GetCount() != 3 || !e.GetLastTime().AsTime().Equal(last) || e.GetReason() != "ILLEGAL_STATE" ||
		!slices.Equal(e.GetCorrelationIds(), []string{"c-2", "c-1"}) {
		t.Errorf("refused commands are %v", e)
	}
}

func readStatus(t *testing.T, _ *testEnv, c *client.Client) {
	status, err := c.GetStatus(t.Context())
	if err != nil || status.GetNodeId() != "n1" || status.GetOldestOverdueSeconds() != 1.5 {
		t.Errorf("status %v: %v", status, err)
	}
}
