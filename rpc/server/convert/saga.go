package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// SagaStates maps the statuses of sagas.
var SagaStates = enumMap[cofferv1.SagaState, saga.Status]{
	{cofferv1.SagaState_SAGA_STATE_RUNNING, saga.Running},
	{cofferv1.SagaState_SAGA_STATE_COMPENSATING, saga.Compensating},
	{cofferv1.SagaState_SAGA_STATE_STUCK, saga.NeedsReview},
	{cofferv1.SagaState_SAGA_STATE_STOPPED, saga.Stopped},
	{cofferv1.SagaState_SAGA_STATE_COMPLETED, saga.Completed},
	{cofferv1.SagaState_SAGA_STATE_COMPENSATED, saga.Compensated},
}

var sagaStepStates = enumMap[cofferv1.SagaStepState, saga.State]{
	{cofferv1.SagaStepState_SAGA_STEP_STATE_WAITING, saga.Waiting},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_TRYING, saga.Trying},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_DONE, saga.Done},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_REFUSED, saga.Refused},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_UNCERTAIN, saga.Uncertain},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_CONFIRMING, saga.Confirming},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_CONFIRMED, saga.Confirmed},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_CANCELLING, saga.Cancelling},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_CANCELLED, saga.Cancelled},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_SKIPPED, saga.Skipped},
	{cofferv1.SagaStepState_SAGA_STEP_STATE_STUCK, saga.Stuck},
}

// SagaRequestOf converts a StartSaga request and validates its definition.
func SagaRequestOf(tenant string, m *cofferv1.StartSagaRequest) (saga.Request, *ledger.Rejection) {
	r := saga.Request{
		Key: saga.Key{Tenant: tenant, ID: m.GetSagaId()}, Input: m.GetInput(),
		Signer: saga.Signer{ID: m.GetSigningKey().GetId(), Secret: m.GetSigningKey().GetSecret()},
	}
	rej := r.Key.Validate()
	if rej == nil {
		r.Definition, rej = saga.Parse(m.GetDefinition())
	}
	return r, rej
}

// SagaOf converts a saga to a message. If full is true, it includes the history and the definition.
func SagaOf(s *saga.Saga, full bool) *cofferv1.Saga {
	m := &cofferv1.Saga{
		SagaId: s.ID, Name: s.Definition.Name, State: SagaStates.To(s.Status()), Input: s.Input, Reason: Text(s.Reason),
		CreateTime: Timestamp(s.Created), EndTime: Timestamp(s.Ended),
	}
	if !s.Finished() {
		m.DueTime = Timestamp(s.Due)
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		m.Steps = append(m.Steps, &cofferv1.SagaStep{
			Step: s.Definition.Steps[i].Name, State: sagaStepStates.To(step.State), Tries: step.Tries, Error: Text(step.Error), Result: string(step.Result),
		})
	}
	if !full {
		return m
	}
	for i := range s.Story {
		m.Story = append(m.Story, &cofferv1.SagaEvent{Time: Timestamp(s.Story[i].At), Step: s.Story[i].Step, Text: Text(s.Story[i].Describe())})
	}
	m.Definition = s.Definition.RedactedText()
	return m
}
