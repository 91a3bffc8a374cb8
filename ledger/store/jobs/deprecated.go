package jobs

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Recall is the former name of [Jobs.RepairDueTimes].
//
// Deprecated: Use RepairDueTimes.
func (s *Jobs) Recall(ctx context.Context) error { return s.RepairDueTimes(ctx) }

// Tell is the former name of [QueueNote].
//
// Deprecated: Use QueueNote.
func Tell(tx kv.Tx, keys *schema.Keys, n *ledger.Noted) { QueueNote(tx, keys, n) }

// LaneAsked is the former name of [LaneApprovals].
//
// Deprecated: Use LaneApprovals.
const LaneAsked = LaneApprovals

// LaneKept is the former name of [LaneFinished].
//
// Deprecated: Use LaneFinished.
const LaneKept = LaneFinished

// SeeDead is the former name of [Jobs.UpdateDeadLetterCase].
//
// Deprecated: Use UpdateDeadLetterCase.
func (s *Jobs) SeeDead(tx kv.Tx, p work.Place) error { return s.UpdateDeadLetterCase(tx, p) }

// JobIn is the former name of [Jobs.AwaitJob].
//
// Deprecated: Use AwaitJob.
func (s *Jobs) JobIn(k work.Key, v kv.Value) (*work.Job, error) { return s.AwaitJob(k, v) }

// ForgetFact is the former name of [Jobs.DeleteFact].
//
// Deprecated: Use DeleteFact.
func (s *Jobs) ForgetFact(tx kv.Tx, row *fact.Row) { s.DeleteFact(tx, row) }

// HoldsAsked is the former name of [Jobs.HoldsAwaitingPayment].
//
// Deprecated: Use HoldsAwaitingPayment.
func (s *Jobs) HoldsAsked(ctx context.Context, holds []schema.DueKey) ([]payments.PendingHold, error) {
	return s.HoldsAwaitingPayment(ctx, holds)
}

// MissPayment is the former name of [Jobs.MarkPaymentMissing].
//
// Deprecated: Use MarkPaymentMissing.
func (s *Jobs) MissPayment(ctx context.Context, k payments.Key) (payment.Change, error) {
	return s.MarkPaymentMissing(ctx, k)
}

// StatementNamed is the former name of [Jobs.FindStatement].
//
// Deprecated: Use FindStatement.
func (s *Jobs) StatementNamed(r kv.Reader, tenant string, channel string, id string) (*payment.Statement, error) {
	return s.FindStatement(r, tenant, channel, id)
}

// LookAtPayment is the former name of [Jobs.CheckPayment].
//
// Deprecated: Use CheckPayment.
func (s *Jobs) LookAtPayment(ctx context.Context, k payments.Key) (payment.Change, error) {
	return s.CheckPayment(ctx, k)
}
