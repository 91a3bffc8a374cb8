package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Domain and schema enums are mapped by tables, never by number, so each side can change independently. A test checks
// that the tables are complete.

// enumMap maps wire values to domain values and back. Unlisted values map to zero.
type enumMap[W, D comparable] []struct {
	wire W
	own  D // the value in Coffer's own Go type
}

// From converts a wire value to a domain value.
func (p enumMap[W, D]) From(w W) (d D) {
	for _, e := range p {
		if e.wire == w {
			return e.own
		}
	}
	return d
}

// To converts a domain value to a wire value.
func (p enumMap[W, D]) To(d D) (w W) {
	for _, e := range p {
		if e.own == d {
			return e.wire
		}
	}
	return w
}

var lateCommits = enumMap[cofferv1.LateCommit, ledger.LateCommit]{
	{cofferv1.LateCommit_LATE_COMMIT_REJECT, ledger.LateReject},
	{cofferv1.LateCommit_LATE_COMMIT_RECLAIM, ledger.LateReclaim},
	{cofferv1.LateCommit_LATE_COMMIT_CASE, ledger.LateCase},
}

var exhaustions = enumMap[cofferv1.Exhaustion, ledger.Exhaustion]{
	{cofferv1.Exhaustion_EXHAUSTION_EXACT, ledger.Exact},
	{cofferv1.Exhaustion_EXHAUSTION_STRICT, ledger.Strict},
}

var onUnavailables = enumMap[cofferv1.OnUnavailable, ledger.OnUnavailable]{
	{cofferv1.OnUnavailable_ON_UNAVAILABLE_FAIL_CLOSED, ledger.FailClosed},
	{cofferv1.OnUnavailable_ON_UNAVAILABLE_SKIP_BENEFIT, ledger.SkipBenefit},
}

var risks = enumMap[cofferv1.RiskClass, ledger.Risk]{
	{cofferv1.RiskClass_RISK_CLASS_DEFAULT, ledger.RiskDefault},
	{cofferv1.RiskClass_RISK_CLASS_STRICT, ledger.RiskStrict},
}

var budgetStates = enumMap[cofferv1.BudgetState, ledger.BudgetState]{
	{cofferv1.BudgetState_BUDGET_STATE_OPEN, ledger.BudgetOpen},
	{cofferv1.BudgetState_BUDGET_STATE_FROZEN, ledger.BudgetFrozen},
	{cofferv1.BudgetState_BUDGET_STATE_CLOSED, ledger.BudgetClosed},
}

// StateOf converts a reservation state. An unspecified state is ledger.StateNone.
func StateOf(s cofferv1.ReservationState) ledger.State { return states.From(s) }

var states = enumMap[cofferv1.ReservationState, ledger.State]{
	{cofferv1.ReservationState_RESERVATION_STATE_NONE, ledger.StateNone},
	{cofferv1.ReservationState_RESERVATION_STATE_RESERVED, ledger.StateReserved},
	{cofferv1.ReservationState_RESERVATION_STATE_COMMITTED, ledger.StateCommitted},
	{cofferv1.ReservationState_RESERVATION_STATE_PARTLY_REVERSED, ledger.StatePartlyReversed},
	{cofferv1.ReservationState_RESERVATION_STATE_REVERSED, ledger.StateReversed},
	{cofferv1.ReservationState_RESERVATION_STATE_RELEASED, ledger.StateReleased},
	{cofferv1.ReservationState_RESERVATION_STATE_EXPIRED, ledger.StateExpired},
	{cofferv1.ReservationState_RESERVATION_STATE_REJECTED, ledger.StateRejected},
	{cofferv1.ReservationState_RESERVATION_STATE_CANCELLED, ledger.StateCancelled},
	{cofferv1.ReservationState_RESERVATION_STATE_VOID, ledger.StateVoid},
}

var operations = enumMap[cofferv1.Operation, ledger.Op]{
	{cofferv1.Operation_OPERATION_RESERVE, ledger.OpReserve},
	{cofferv1.Operation_OPERATION_COMMIT, ledger.OpCommit},
	{cofferv1.Operation_OPERATION_EXTEND, ledger.OpExtend},
	{cofferv1.Operation_OPERATION_HOLD_ORDER, ledger.OpHoldOrder},
	{cofferv1.Operation_OPERATION_COMMIT_ORDER, ledger.OpCommitOrder},
	{cofferv1.Operation_OPERATION_RELEASE_ORDER, ledger.OpReleaseOrder},
	{cofferv1.Operation_OPERATION_REFUND_ORDER, ledger.OpRefundOrder},
	{cofferv1.Operation_OPERATION_UNDO_REFUND, ledger.OpUndoRefund},
	{cofferv1.Operation_OPERATION_ADJUST, ledger.OpAdjust},
	{cofferv1.Operation_OPERATION_RELEASE, ledger.OpRelease},
	{cofferv1.Operation_OPERATION_RECLAIM, ledger.OpReclaim},
	{cofferv1.Operation_OPERATION_REVERSE, ledger.OpReverse},
	{cofferv1.Operation_OPERATION_REINSTATE, ledger.OpReinstate},
	{cofferv1.Operation_OPERATION_EXPIRE, ledger.OpExpire},
	{cofferv1.Operation_OPERATION_RESOLVE, ledger.OpResolve},
	{cofferv1.Operation_OPERATION_CHARGE, ledger.OpCharge},
	{cofferv1.Operation_OPERATION_REFUND, ledger.OpRefund},
	{cofferv1.Operation_OPERATION_RECLAIM_CHARGE, ledger.OpReclaimCharge},
	{cofferv1.Operation_OPERATION_HOLD, ledger.OpHold},
	{cofferv1.Operation_OPERATION_SETTLE, ledger.OpSettle},
}

var kinds = enumMap[cofferv1.BudgetKind, ledger.BudgetKind]{
	{cofferv1.BudgetKind_BUDGET_KIND_PROMOTION, ledger.KindPromotion},
	{cofferv1.BudgetKind_BUDGET_KIND_WALLET, ledger.KindWallet},
}

var roundings = enumMap[cofferv1.Rounding, ledger.Rounding]{
	{cofferv1.Rounding_ROUNDING_HALF_UP, ledger.RoundHalfUp},
	{cofferv1.Rounding_ROUNDING_HALF_EVEN, ledger.RoundHalfEven},
	{cofferv1.Rounding_ROUNDING_DOWN, ledger.RoundDown},
	{cofferv1.Rounding_ROUNDING_UP, ledger.RoundUp},
}

// chargeStates maps the states of a wallet charge. DELIVERED has no ledger state of its own; jobStateOf derives it.
var chargeStates = enumMap[cofferv1.JobState, ledger.State]{
	{cofferv1.JobState_JOB_STATE_NONE, ledger.StateNone},
	{cofferv1.JobState_JOB_STATE_HELD, ledger.StateReserved},
	{cofferv1.JobState_JOB_STATE_CHARGED, ledger.StateCommitted},
	{cofferv1.JobState_JOB_STATE_REFUNDED, ledger.StateReversed},
	{cofferv1.JobState_JOB_STATE_RELEASED, ledger.StateReleased},
	{cofferv1.JobState_JOB_STATE_EXPIRED, ledger.StateExpired},
	{cofferv1.JobState_JOB_STATE_REJECTED, ledger.StateRejected},
	{cofferv1.JobState_JOB_STATE_CANCELLED, ledger.StateCancelled},
	{cofferv1.JobState_JOB_STATE_VOID, ledger.StateVoid},
}

// opOf converts an operation. An unknown operation maps to an invalid Op, which the domain rejects.
func opOf(o cofferv1.Operation) ledger.Op {
	if op := operations.From(o); op != 0 || o == cofferv1.Operation_OPERATION_UNSPECIFIED {
		return op
	}
	return ^ledger.Op(0)
}

var entryTypes = enumMap[cofferv1.EntryType, ledger.EntryType]{
	{cofferv1.EntryType_ENTRY_TYPE_RESERVE, ledger.EntryReserve},
	{cofferv1.EntryType_ENTRY_TYPE_COMMIT, ledger.EntryCommit},
	{cofferv1.EntryType_ENTRY_TYPE_EXTEND, ledger.EntryExtend},
	{cofferv1.EntryType_ENTRY_TYPE_ADJUST, ledger.EntryAdjust},
	{cofferv1.EntryType_ENTRY_TYPE_RELEASE, ledger.EntryRelease},
	{cofferv1.EntryType_ENTRY_TYPE_EXPIRE, ledger.EntryExpire},
	{cofferv1.EntryType_ENTRY_TYPE_RECLAIM, ledger.EntryReclaim},
	{cofferv1.EntryType_ENTRY_TYPE_REVERSE, ledger.EntryReverse},
	{cofferv1.EntryType_ENTRY_TYPE_REINSTATE, ledger.EntryReinstate},
	{cofferv1.EntryType_ENTRY_TYPE_CREATE, ledger.EntryCreate},
	{cofferv1.EntryType_ENTRY_TYPE_FUND, ledger.EntryFund},
	{cofferv1.EntryType_ENTRY_TYPE_DEFUND, ledger.EntryDefund},
	{cofferv1.EntryType_ENTRY_TYPE_FREEZE, ledger.EntryFreeze},
	{cofferv1.EntryType_ENTRY_TYPE_UNFREEZE, ledger.EntryUnfreeze},
	{cofferv1.EntryType_ENTRY_TYPE_CLOSE, ledger.EntryClose},
	{cofferv1.EntryType_ENTRY_TYPE_MOVE_OUT, ledger.EntryMoveOut},
	{cofferv1.EntryType_ENTRY_TYPE_MOVE_IN, ledger.EntryMoveIn},
	{cofferv1.EntryType_ENTRY_TYPE_RESHARD, ledger.EntryReshard},
	{cofferv1.EntryType_ENTRY_TYPE_UPDATE, ledger.EntryUpdate},
	{cofferv1.EntryType_ENTRY_TYPE_THRESHOLD, ledger.EntryThreshold},
	{cofferv1.EntryType_ENTRY_TYPE_NOTE, ledger.EntryNote},
	{cofferv1.EntryType_ENTRY_TYPE_CHECKPOINT, ledger.EntryCheckpoint},
	{cofferv1.EntryType_ENTRY_TYPE_CHARGE, ledger.EntryCharge},
	{cofferv1.EntryType_ENTRY_TYPE_REFUND, ledger.EntryRefund},
	{cofferv1.EntryType_ENTRY_TYPE_HOLD, ledger.EntryHold},
	{cofferv1.EntryType_ENTRY_TYPE_SETTLE, ledger.EntrySettle},
	{cofferv1.EntryType_ENTRY_TYPE_BREAKAGE, ledger.EntryBreakage},
	{cofferv1.EntryType_ENTRY_TYPE_ISSUE, ledger.EntryIssue},
	{cofferv1.EntryType_ENTRY_TYPE_ROLLOVER, ledger.EntryRollover},
	{cofferv1.EntryType_ENTRY_TYPE_VOID, ledger.EntryVoid},
	{cofferv1.EntryType_ENTRY_TYPE_SCHEDULE, ledger.EntrySchedule},
	{cofferv1.EntryType_ENTRY_TYPE_UNDO_VOID, ledger.EntryUndoVoid},
}

// SinkStates maps the states of sinks.
var SinkStates = enumMap[cofferv1.SinkState, schema.SinkState]{
	{cofferv1.SinkState_SINK_STATE_RUNNING, schema.SinkRunning},
	{cofferv1.SinkState_SINK_STATE_PAUSED, schema.SinkPaused},
}

var orderRefundStates = enumMap[cofferv1.OrderRefundState, ledger.RefundState]{
	{cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED, ledger.RefundApplied},
	{cofferv1.OrderRefundState_ORDER_REFUND_STATE_WAITING, ledger.RefundWaiting},
	{cofferv1.OrderRefundState_ORDER_REFUND_STATE_UNDONE, ledger.RefundUndone},
}

var orderVerdicts = enumMap[cofferv1.OrderVerdict, ledger.Verdict]{
	{cofferv1.OrderVerdict_ORDER_VERDICT_UNPAID, ledger.VerdictUnpaid},
	{cofferv1.OrderVerdict_ORDER_VERDICT_SHIP, ledger.VerdictShip},
	{cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID, ledger.VerdictUnderpaid},
	{cofferv1.OrderVerdict_ORDER_VERDICT_OVERPAID, ledger.VerdictOverpaid},
	{cofferv1.OrderVerdict_ORDER_VERDICT_REFUNDED, ledger.VerdictRefunded},
	{cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW, ledger.VerdictReview},
}

// CodeTypes converts the types of codes.
var CodeTypes = enumMap[cofferv1.CodeType, ledger.CodeType]{
	{cofferv1.CodeType_CODE_TYPE_COUPON, ledger.CodeTypeCoupon},
	{cofferv1.CodeType_CODE_TYPE_GIFT_CARD, ledger.CodeTypeGiftCard},
}

var orderStatuses = enumMap[cofferv1.OrderStatus, ledger.State]{
	{cofferv1.OrderStatus_ORDER_STATUS_OPEN, ledger.StateReserved},
	{cofferv1.OrderStatus_ORDER_STATUS_EXPIRED, ledger.StateExpired},
	{cofferv1.OrderStatus_ORDER_STATUS_RELEASED, ledger.StateReleased},
	{cofferv1.OrderStatus_ORDER_STATUS_PAID, ledger.StateCommitted},
	{cofferv1.OrderStatus_ORDER_STATUS_PARTLY_REFUNDED, ledger.StatePartlyReversed},
	{cofferv1.OrderStatus_ORDER_STATUS_REFUNDED, ledger.StateReversed},
}

var stages = enumMap[cofferv1.ChargeStage, ledger.Stage]{
	{cofferv1.ChargeStage_CHARGE_STAGE_RUNNING, ledger.StageRunning},
	{cofferv1.ChargeStage_CHARGE_STAGE_ENDED, ledger.StageEnded},
	{cofferv1.ChargeStage_CHARGE_STAGE_FINAL, ledger.StageFinal},
}
