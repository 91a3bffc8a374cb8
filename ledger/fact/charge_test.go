package fact

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// chargeView returns a view of a charge with one attempt and one fact of each kind, both for attempt 1.
func chargeView(st ledger.State, receipts ...ledger.Receipt) *View {
	wallet := ledger.BudgetID{Tenant: "t", Key: "w"}
	v := &View{Now: t0}
	for _, k := range []Kind{ChargeFailed, ChargeSucceeded} {
		v.Facts = append(v.Facts, Row{Fact: says(k, ""), State: Pending, Version: 1, Deadline: t0.Add(time.Hour)})
	}
	v.Reservations = []ledger.Reservation{{
		Key: ledger.ChargeKey("t", "o"),
		Attempts: []ledger.Attempt{{
			Number: 1, State: st, Receipts: receipts, Leg: ledger.Leg{Bucket: ledger.BucketID{Budget: wallet}, Currency: "BRL", Amount: 30, Committed: 30},
		}},
	}}
	return v
}

// The receipts determine the combined result of a charge's success and failure.
func TestJobFactsTogether(t *testing.T) {
	rc := func(op ledger.Op, id string) ledger.Receipt { return ledger.Receipt{Op: op, ID: id} }
	void := ledger.Receipt{Op: ledger.OpReclaimCharge, Void: true}
	for name, tc := range map[string]struct {
		view                *View
		change              func(*View)
		succeeded, failWith string // the expected command or state, and part of the reason
	}{
		"charged":            {chargeView(ledger.StateCommitted), nil, "RECLAIM_CHARGE", "PENDING its delivery is not recorded yet"},
		"refunded":           {chargeView(ledger.StateReversed, rc(ledger.OpRefund, "")), nil, "RECLAIM_CHARGE", "APPLIED"},
		"delivered":          {chargeView(ledger.StateCommitted, rc(ledger.OpReclaimCharge, "")), nil, "APPLIED", "APPLIED the job was delivered, so nothing is refunded"},
		"refund taken back":  {chargeView(ledger.StateCommitted, rc(ledger.OpRefund, ""), rc(ledger.OpReclaimCharge, "")), nil, "APPLIED", "APPLIED"},
		"settled":            {chargeView(ledger.StateCommitted, rc(ledger.OpSettle, "s1")), nil, "APPLIED", "APPLIED the job was delivered, so nothing is refunded"},
		"held":               {chargeView(ledger.StateReserved), nil, "PENDING its hold is not settled yet", "PENDING its hold is not settled yet"},
		"settled in part":    {chargeView(ledger.StateReserved, rc(ledger.OpSettle, "s1")), nil, "PENDING its hold is not settled yet", "PENDING its hold is not settled yet"},
		"released":           {chargeView(ledger.StateReleased), nil, "RECLAIM_CHARGE", "APPLIED"},
		"delivery ruled out": {chargeView(ledger.StateCommitted, void), nil, "RECLAIM_CHARGE", "PENDING its delivery is not recorded yet"},
		"success resolved":   {chargeView(ledger.StateCommitted), func(v *View) { v.Facts[1].State = Resolved }, "", "REFUND"},
		"held, success resolved": {
			chargeView(ledger.StateReserved), func(v *View) { v.Facts[1].State = Resolved }, "", "RELEASE",
		},
		"success of attempt 2": {chargeView(ledger.StateReserved), func(v *View) { v.Facts[1].Attempt = 2 }, "PENDING nothing is charged yet", "RELEASE"},
		"raced with a delivery": { // rejected, and the delivery is not yet in the view
			chargeView(ledger.StateCommitted), func(v *View) {
				v.Facts[1].State = Resolved
				v.Refused = map[CommandKey]*ledger.Rejection{{Op: ledger.OpRefund, Benefit: ledger.ChargeBenefit, Attempt: 1}: {Code: ledger.JobDelivered}}
			}, "", "PENDING REFUND was refused: JOB_DELIVERED",
		},
		"debt": {
			chargeView(ledger.StateReversed, rc(ledger.OpRefund, "")), func(v *View) {
				v.Refused = map[CommandKey]*ledger.Rejection{{Op: ledger.OpReclaimCharge, Benefit: ledger.ChargeBenefit, Attempt: 1}: {Code: ledger.DebtCapReached}}
			}, "PENDING RECLAIM_CHARGE was refused: DEBT_CAP", "APPLIED",
		},
	} {
		if tc.change != nil {
			tc.change(tc.view)
		}
		got := map[string]Verdict{}
		for _, v := range Plan(tc.view) {
			got[v.Event] = v
		}
		for event, want := range map[string]string{"JOB_SUCCEEDED": tc.succeeded, "JOB_FAILED": tc.failWith} {
			v, planned := got[event]
			what := v.State.String()
			if len(v.Send) > 0 {
				what = v.Send[0].Op.String()
			}
			if !planned {
				what = ""
			}
			state, words, _ := strings.Cut(want, " ")
			if what != state || !strings.Contains(v.Reason, words) {
				t.Errorf("%s: %s comes to %s (%s), want %s (%s)", name, event, what, v.Reason, state, words)
			}
		}
	}
}

// Facts about an order do not affect a charge with the same ID.
func TestOrderFactsLeaveJobsAlone(t *testing.T) {
	for k := PaymentSucceeded; k.Valid(); k++ {
		if k.isCharge() || k == RefundSucceeded {
			continue // a charge fact, or one that requires an amount
		}
		if k == PaymentReversed || k == OrderUnbalanced || k.AwaitsDate() {
			continue // the whole order decides it, and leaves charges out of its benefits
		}
		v := chargeView(ledger.StateReserved)
		v.Facts = []Row{{Fact: says(k, "r"), State: Pending, Version: 1, Deadline: t0.Add(time.Hour)}}
		state, reason := Pending, "the order has no reservation yet"
		if k == PaymentFailed || k == PaymentDeclined { // a failure does not wait for a reserve
			state, reason = Applied, "the order has no benefits"
		}
		if got := Plan(v)[0]; got.State != state || len(got.Send) != 0 || got.Reason != reason {
			t.Errorf("%s: %+v", k, got)
		}
	}
}

// Every code is classified as transient or permanent.
func TestEveryCodePassesOrIsFinal(t *testing.T) {
	final := map[ledger.Code]bool{}
	for _, c := range []ledger.Code{
		// The command is invalid, or an operator must intervene.
		ledger.InvalidArgument, ledger.CurrencyMismatch, ledger.TTLTooLong, ledger.AmountOverflow, ledger.DuplicateInBatch,
		ledger.BudgetNotFound, ledger.BudgetMismatch, ledger.BudgetKindMismatch, ledger.BudgetClosedCode, ledger.BudgetEnded, ledger.BudgetIllegalState,
		ledger.IdempotencyConflict, ledger.CancelledBeforeReserve, ledger.Voided, ledger.AttemptSuperseded, ledger.OverCommitRefused,
		ledger.LateCommitRejected, ledger.LateCommitCase, ledger.QuoteMissing, ledger.QuoteLineNotFound, ledger.JobCharged,
		ledger.OperationLimit, ledger.Gone, ledger.WrongRegion, ledger.GrantLimit, ledger.ApprovalRejected, ledger.Corrupt,
		// No command is rejected with these.
		ledger.BudgetChanged, ledger.GrantNotFound, ledger.GrantIllegalState, ledger.CutoffInFuture, ledger.CutoffTooRecent, ledger.BadPageToken, ledger.JobNotFound, ledger.JobIllegalState, ledger.LeaseLost, ledger.LeaseLimit,
		ledger.QueueFull, ledger.FactNotFound, ledger.FactIllegalState, ledger.FactLimit,
		ledger.PaymentNotFound, ledger.PaymentUnknown, ledger.PaymentIllegalState, ledger.PaymentLimit, ledger.RefundExceedsPaid, ledger.ChannelNotFound, ledger.StatementNotFound,
		ledger.SagaNotFound, ledger.SagaIllegalState, ledger.CaseNotFound, ledger.CaseIllegalState, ledger.LimitNotFound, ledger.LimitInUse, ledger.BadCursor, ledger.EventsTrimmed, ledger.SinkNotFound, ledger.SinkChanged, ledger.SinkLimit, ledger.ParkedNotFound, ledger.NodeNotFound, ledger.RegionNotFound,
		ledger.CodeRefused, ledger.TooManyGuesses, ledger.CodeNotFound, ledger.CodeExists, ledger.CodeIllegalState, ledger.OutOfStock, ledger.ClaimLimit, ledger.PatternExhausted, ledger.BatchNotFound,
		ledger.StaleRevision, ledger.PaymentInProgress, ledger.AmbiguousAmount, ledger.Unauthenticated, ledger.PermissionDenied, ledger.ApprovalNotFound, ledger.ApprovalChanged, ledger.ApprovalIllegalState,
		ledger.ErasureNotFound, ledger.APIKeyNotFound, ledger.APIKeyExists, ledger.TotalTooLow, ledger.PaymentTooLow, ledger.OrderPaid,
	} {
		final[c] = true
	}
	codes := ledger.Codes()
	if len(final)+len(transientCodes) != len(codes) {
		t.Errorf("%d final and %d passing of %d codes", len(final), len(transientCodes), len(codes))
	}
	for _, info := range codes {
		if Transient(info.Code) == final[info.Code] {
			t.Errorf("%s: passing %v, final %v", info.Code, Transient(info.Code), final[info.Code])
		}
	}
}
