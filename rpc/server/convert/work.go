package convert

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// TaskStates maps the states of queued tasks.
var TaskStates = enumMap[cofferv1.QueueJobState, queue.State]{
	{cofferv1.QueueJobState_QUEUE_JOB_STATE_READY, queue.Ready},
	{cofferv1.QueueJobState_QUEUE_JOB_STATE_LEASED, queue.Leased},
	{cofferv1.QueueJobState_QUEUE_JOB_STATE_DONE, queue.Done},
	{cofferv1.QueueJobState_QUEUE_JOB_STATE_DEAD, queue.Dead},
	{cofferv1.QueueJobState_QUEUE_JOB_STATE_DISCARDED, queue.Discarded},
}

var factKinds = enumMap[cofferv1.FactKind, fact.Kind]{
	{cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, fact.PaymentSucceeded},
	{cofferv1.FactKind_FACT_KIND_PAYMENT_FAILED, fact.PaymentFailed},
	{cofferv1.FactKind_FACT_KIND_ORDER_CANCELLED, fact.OrderCancelled},
	{cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, fact.RefundSucceeded},
	{cofferv1.FactKind_FACT_KIND_REFUND_CANCELLED, fact.RefundCancelled},
	{cofferv1.FactKind_FACT_KIND_JOB_SUCCEEDED, fact.ChargeSucceeded},
	{cofferv1.FactKind_FACT_KIND_JOB_FAILED, fact.ChargeFailed},
	{cofferv1.FactKind_FACT_KIND_ORDER_COMPLETED, fact.OrderCompleted},
	{cofferv1.FactKind_FACT_KIND_PAYMENT_DECLINED, fact.PaymentDeclined},
	{cofferv1.FactKind_FACT_KIND_PAYMENT_REVERSED, fact.PaymentReversed},
	{cofferv1.FactKind_FACT_KIND_ORDER_UNBALANCED, fact.OrderUnbalanced},
	{cofferv1.FactKind_FACT_KIND_ORDER_OWES, fact.OrderOwes},
	{cofferv1.FactKind_FACT_KIND_ORDER_TO_COLLECT, fact.OrderToCollect},
}

var reversalWallets = enumMap[cofferv1.ReversalWallets, fact.Wallets]{
	{cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN, fact.WalletsReturn},
	{cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP, fact.WalletsKeep},
}

// FactStates maps the states of facts.
var FactStates = enumMap[cofferv1.FactState, fact.State]{
	{cofferv1.FactState_FACT_STATE_PENDING, fact.Pending},
	{cofferv1.FactState_FACT_STATE_APPLIED, fact.Applied},
	{cofferv1.FactState_FACT_STATE_EXCEPTION, fact.Exception},
	{cofferv1.FactState_FACT_STATE_RESOLVED, fact.Resolved},
}

// NewTaskOf converts and validates a task to enqueue.
func NewTaskOf(place queue.Place, m *cofferv1.NewJob) (queue.Request, *ledger.Rejection) {
	r := queue.Request{
		Key: queue.Key{Tenant: place.Tenant, Queue: place.Queue, ID: m.GetJobId()}, Payload: m.GetPayload(), Correlation: m.GetCorrelationId(),
		Policy: queue.Policy{MaxAttempts: m.GetPolicy().GetMaxAttempts()}, Charge: queue.Charge{ID: m.GetChargeJobId(), Attempt: m.GetChargeAttempt()},
	}
	var rej *ledger.Rejection
	if r.Policy.Base, rej = DurationOf("policy.backoff_base", m.GetPolicy().GetBackoffBase()); rej != nil {
		return r, rej
	}
	if r.Policy.Max, rej = DurationOf("policy.backoff_max", m.GetPolicy().GetBackoffMax()); rej != nil {
		return r, rej
	}
	if r.Policy.Keep, rej = DurationOf("policy.keep", m.GetPolicy().GetKeep()); rej != nil {
		return r, rej
	}
	if r.Delay, rej = DurationOf("delay", m.GetDelay()); rej != nil {
		return r, rej
	}
	r = r.Normalize()
	return r, r.Validate()
}

// TaskOf converts a task to a message. The message includes the lease token only if withLeaseToken is true. Pass true
// only if the recipient holds the lease.
func TaskOf(j *queue.Task, withLeaseToken bool) *cofferv1.QueueJob {
	m := &cofferv1.QueueJob{
		Queue: j.Key.Queue, JobId: j.Key.ID, State: TaskStates.To(j.State), Payload: j.Payload,
		Policy: &cofferv1.JobPolicy{
			MaxAttempts: j.Policy.MaxAttempts, BackoffBase: durationpb.New(j.Policy.Base), BackoffMax: durationpb.New(j.Policy.Max),
			Keep: durationpb.New(j.Policy.Keep),
		},
		Attempt: j.Attempt, DueTime: Timestamp(j.Due), CreateTime: Timestamp(j.Created), EndTime: Timestamp(j.Ended),
		Worker: j.Worker, LastError: Text(j.LastError), DiscardReason: j.Reason, CorrelationId: j.Correlation,
		Leases: j.Leases, Deaths: j.Deaths, Replays: j.Replays, ChargeJobId: j.Charge.ID, ChargeAttempt: j.Charge.Attempt,
	}
	if j.Delay > 0 {
		m.Delay = durationpb.New(j.Delay)
	}
	if withLeaseToken {
		m.LeaseToken = j.Token
	}
	return m
}

// TasksOf applies TaskOf to each task.
func TasksOf(tasks []queue.Task, withLeaseToken bool) []*cofferv1.QueueJob {
	out := make([]*cofferv1.QueueJob, len(tasks))
	for i := range tasks {
		out[i] = TaskOf(&tasks[i], withLeaseToken)
	}
	return out
}

// NewFactOf converts a message to a new fact.
func NewFactOf(tenant string, m *cofferv1.NewFact) fact.Fact {
	f := fact.Fact{
		ID: fact.ID{Tenant: tenant, Source: m.GetSource(), Event: m.GetEventId()}, Kind: factKinds.From(m.GetKind()), Order: m.GetOrderId(),
		Ref: m.GetReferenceId(), Attempt: m.GetAttempt(), Currency: m.GetCurrency(), Correlation: m.GetCorrelationId(),
		Revision: m.GetRevision(), Payment: m.GetPaymentId(), Wallets: reversalWallets.From(m.GetWallets()),
	}
	if m != nil {
		f.Amount = m.AmountMinor
	}
	f.Lines = factLinesOf(m.GetLines())
	return f
}

// FactOf converts a stored fact to a message.
func FactOf(r *fact.Row) *cofferv1.Fact {
	m := &cofferv1.Fact{
		Fact: &cofferv1.NewFact{
			Source: r.Source, EventId: r.Event, Kind: factKinds.To(r.Kind), OrderId: r.Order, ReferenceId: r.Ref, Attempt: r.Attempt,
			Revision: r.Revision, Currency: r.Currency, CorrelationId: r.Correlation,
			AmountMinor: r.Amount, PaymentId: r.Payment, Wallets: reversalWallets.To(r.Wallets),
		},
		State: FactStates.To(r.State), Reason: Text(r.Reason), Code: string(r.Code), ReceiveTime: Timestamp(r.Received), SettleTime: Timestamp(r.Settled),
		DeadlineTime: Timestamp(r.Deadline), DueTime: Timestamp(r.Due), Tries: r.Tries, Resolution: r.Resolution,
	}
	m.Fact.Lines = factLineMessages(r.Lines)
	for i := range r.Effects {
		e := &r.Effects[i]
		o := outcomeOf(ledger.OrderKey{Tenant: r.Tenant, Order: r.Order, Benefit: e.Benefit}, e.Attempt, &e.Outcome)
		o.Replayed = r.AlreadyApplied(e)
		m.Effects = append(m.Effects, &cofferv1.FactEffect{Operation: operations.To(e.Op), Outcome: o})
	}
	return m
}

// SubmittedOf converts the result of submitting one fact.
func SubmittedOf(s *facts.Submitted) *cofferv1.SubmitFactsResult {
	if s.Err != nil {
		return &cofferv1.SubmitFactsResult{Result: &cofferv1.SubmitFactsResult_Error{Error: DetailOf(RejectionOf(s.Err))}}
	}
	return &cofferv1.SubmitFactsResult{Result: &cofferv1.SubmitFactsResult_Fact{Fact: FactOf(&s.Row)}, Replayed: s.Replayed}
}
