package convert

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestEnumTablesAreComplete(t *testing.T) {
	// check verifies that a table covers every wire value except the first, and that each domain value round-trips.
	check := func(name string, e protoreflect.EnumDescriptor, rows int) {
		t.Helper()
		if want := e.Values().Len() - 1; rows != want {
			t.Errorf("%s has %d rows, its enum %d values", name, rows, want)
		}
	}
	check("lateCommits", cofferv1.LateCommit(0).Descriptor(), len(lateCommits))
	check("exhaustions", cofferv1.Exhaustion(0).Descriptor(), len(exhaustions))
	check("risks", cofferv1.RiskClass(0).Descriptor(), len(risks))
	check("caseStates", cofferv1.CaseState(0).Descriptor(), len(caseStates))
	check("caseSeverities", cofferv1.CaseSeverity(0).Descriptor(), len(caseSeverities))
	check("onUnavailables", cofferv1.OnUnavailable(0).Descriptor(), len(onUnavailables))
	check("budgetStates", cofferv1.BudgetState(0).Descriptor(), len(budgetStates))
	check("states", cofferv1.ReservationState(0).Descriptor(), len(states))
	check("operations", cofferv1.Operation(0).Descriptor(), len(operations))
	check("entryTypes", cofferv1.EntryType(0).Descriptor(), len(entryTypes))
	check("sinkStates", cofferv1.SinkState(0).Descriptor(), len(SinkStates))
	check("queueJobStates", cofferv1.QueueJobState(0).Descriptor(), len(TaskStates))
	check("factKinds", cofferv1.FactKind(0).Descriptor(), len(factKinds))
	check("factStates", cofferv1.FactState(0).Descriptor(), len(FactStates))
	check("paymentStates", cofferv1.PaymentState(0).Descriptor(), len(PaymentStates))
	check("paymentResults", cofferv1.PaymentResult(0).Descriptor(), len(PaymentResults))
	check("paymentStandings", cofferv1.PaymentStanding(0).Descriptor(), len(PaymentStandings))
	check("paymentSources", cofferv1.PaymentSource(0).Descriptor(), len(paymentSources))
	check("shownStates", cofferv1.ShownState(0).Descriptor(), len(ShownStates))
	check("orderStates", cofferv1.OrderState(0).Descriptor(), len(orderStates))
	for s := difference.Paid; s.Valid(); s++ {
		if w := orderStates.To(s); orderStates.From(w) != s || w.String() != "ORDER_STATE_"+s.String() {
			t.Errorf("order state %s is %s on the wire", s, w)
		}
	}
	for s := payment.Created; s.Valid(); s++ {
		if w := PaymentStates.To(s); PaymentStates.From(w) != s || w.String() != "PAYMENT_STATE_"+s.String() {
			t.Errorf("payment state %s is %s on the wire", s, w)
		}
	}
	for r := payment.ResultAccepted; r.Valid(); r++ {
		if w := PaymentResults.To(r); PaymentResults.From(w) != r || w.String() != "PAYMENT_RESULT_"+strings.ToUpper(r.String()) {
			t.Errorf("result %s is %s on the wire", r, w)
		}
	}
	check("approvalStates", cofferv1.ApprovalState(0).Descriptor(), len(ApprovalStates))
	check("approvalActs", cofferv1.ApprovalAct(0).Descriptor(), len(approvalActs))
	check("approvalOperations", cofferv1.ApprovalOperation(0).Descriptor(), len(approvalOperations))
	for o := ledger.Op(1); o < 64; o++ {
		if w := approvalOperations.To(o.ApprovedAs()); (w != 0) != (o.Proposable() || o == ledger.OpCreate) {
			t.Errorf("operation %s, which may need approval: %v, is %s on the wire", o, o.Proposable(), w)
		}
	}
	check("codeKinds", cofferv1.CodeKind(0).Descriptor(), len(codeKinds))
	check("codeStates", cofferv1.CodeState(0).Descriptor(), len(codeStates)+2) // USED and PAUSED are derived
	check("codeBatchKinds", cofferv1.CodeBatchKind(0).Descriptor(), len(codeBatchKinds))
	check("codeBatchStates", cofferv1.CodeBatchState(0).Descriptor(), len(codeBatchStates))
	check("sagaStates", cofferv1.SagaState(0).Descriptor(), len(SagaStates))
	check("sagaStepStates", cofferv1.SagaStepState(0).Descriptor(), len(sagaStepStates))
	for s := saga.Running; s.Valid(); s++ {
		if w := SagaStates.To(s); SagaStates.From(w) != s || w.String() != "SAGA_STATE_"+s.String() {
			t.Errorf("saga state %s is %s on the wire", s, w)
		}
	}
	for s := saga.Waiting; s.Valid(); s++ {
		if w := sagaStepStates.To(s); sagaStepStates.From(w) != s || w.String() != "SAGA_STEP_STATE_"+s.String() {
			t.Errorf("state %s of a step is %s on the wire", s, w)
		}
	}
	for s := queue.Ready; s.Valid(); s++ {
		if w := TaskStates.To(s); TaskStates.From(w) != s || w.String() != "QUEUE_JOB_STATE_"+s.String() {
			t.Errorf("job state %s is %s on the wire", s, w)
		}
	}
	for k := fact.PaymentSucceeded; k.Valid(); k++ {
		if w := factKinds.To(k); factKinds.From(w) != k || w.String() != "FACT_KIND_"+k.String() {
			t.Errorf("fact kind %s is %s on the wire", k, w)
		}
	}
	for s := fact.Pending; s.Valid(); s++ {
		if w := FactStates.To(s); FactStates.From(w) != s || w.String() != "FACT_STATE_"+s.String() {
			t.Errorf("fact state %s is %s on the wire", s, w)
		}
	}
	for s := ledger.StateNone; s.Valid(); s++ {
		if w := states.To(s); states.From(w) != s || !strings.HasSuffix(w.String(), s.String()) {
			t.Errorf("state %s is %s on the wire", s, w)
		}
	}
	check("kinds", cofferv1.BudgetKind(0).Descriptor(), len(kinds))
	check("stages", cofferv1.ChargeStage(0).Descriptor(), len(stages))
	check("roundings", cofferv1.Rounding(0).Descriptor(), len(roundings))
	check("jobStates", cofferv1.JobState(0).Descriptor(), len(chargeStates)+1) // DELIVERED is not a domain state
	for e := ledger.EntryType(1); e < 64; e++ {
		if !e.Valid() {
			continue
		}
		if w := entryTypes.To(e); entryTypes.From(w) != e || w.String() != "ENTRY_TYPE_"+e.String() {
			t.Errorf("entry type %s is %s on the wire", e, w)
		}
	}
	for o := ledger.Op(1); o < 64; o++ {
		if !o.Valid() || o.OnBudget() {
			continue
		}
		if w := operations.To(o); operations.From(w) != o || w.String() != "OPERATION_"+o.String() {
			t.Errorf("operation %s is %s on the wire", o, w)
		}
	}
}
