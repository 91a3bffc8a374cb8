package blackbox

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A promotion is ended through one node while another takes orders. The second node immediately rejects new orders,
// but still serves existing ones.
func TestChangedBudgetCountsOnEveryNode(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		other := newWorld(t, w.store.OpenPeer(w.store.Engine, store.Options{Writer: "n2"}))
		b := w.budget("spring", 4, 1000, nil)
		w.ok(other.client.Reserve(ctx, reserve(b, "o1", 50)))
		ended, err := w.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: b, IdempotencyKey: "end", EndTime: timestamppb.New(w.store.Now().Add(-time.Second))})
		if err != nil || ended.GetBudget().GetVersion() != 1 {
			t.Fatalf("%v, %v", ended, err)
		}
		next := &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve(b, "o2", 50)}}}}
		if p, err := other.client.Preview(ctx, next); err != nil || p.GetResult().GetError().GetDetail().GetReason() != string(ledger.BudgetEnded) || p.GetBefore().GetVersion() != 1 {
			t.Errorf("a preview says %v, %v", p, err)
		}
		w.refused(lastError(other.client.Reserve(ctx, reserve(b, "o2", 50))), ledger.BudgetEnded)
		w.ok(other.client.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o1", BenefitKey: reserve(b, "o1", 50).GetBenefitKey()}))
	})
}
