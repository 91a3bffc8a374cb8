package convert

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestForwardedRepairKeepsOutcomeAndOrder(t *testing.T) {
	order := ledger.OrderKey{Tenant: "t", Order: "o"}
	coupon := ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "coupon"}
	command := &ledger.Command{Op: ledger.OpCommitOrder, Key: order}

	for _, repair := range []*ledger.Result{
		{Key: order},
		{Key: coupon, Attempt: 1, Outcome: ledger.Outcome{State: ledger.StateCommitted, Amount: 10, Committed: 10}},
	} {
		sent := ledger.Reply{Result: ledger.Result{Key: order, Replayed: true, Order: &ledger.Order{Revision: 2, Repair: repair}}}
		received, err := ReadReply(command, ForwardedReplyOf(command.Op, &sent))
		if err != nil {
			t.Fatal(err)
		}

		result := ReplyOf(command.Op, &received)
		if got := result.GetOutcome().GetAmountMinor(); got != repair.Outcome.Amount {
			t.Errorf("amount = %d, want %d", got, repair.Outcome.Amount)
		}
		if !result.GetOutcome().GetReplayed() {
			t.Error("the outcome is not marked as replayed")
		}
		if got := result.GetRepairedOrder().GetRevision(); got != 2 {
			t.Errorf("revision = %d, want 2", got)
		}
	}
}
