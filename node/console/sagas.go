package console

import (
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sagaStates lists the state filters, stuck sagas first.
var sagaStates = []cofferv1.SagaState{
	cofferv1.SagaState_SAGA_STATE_STUCK, cofferv1.SagaState_SAGA_STATE_RUNNING, cofferv1.SagaState_SAGA_STATE_COMPENSATING,
	cofferv1.SagaState_SAGA_STATE_STOPPED, cofferv1.SagaState_SAGA_STATE_COMPLETED, cofferv1.SagaState_SAGA_STATE_COMPENSATED,
}

// sagasData is the template data of the saga list.
type sagasData struct {
	State  string
	States []link
	listPage[*cofferv1.Saga]
}

func (v *visit) sagaList() (*page, error) {
	d := &sagasData{State: v.arg("state"), States: []link{{v.To("sagas"), "all", v.arg("state") == ""}}}
	chosen, cli := cofferv1.SagaState_SAGA_STATE_UNSPECIFIED, "coffer saga list"
	for _, s := range sagaStates {
		word := enumLabel(s)
		if word == d.State {
			chosen, cli = s, cli+" --state "+word
		}
		d.States = append(d.States, link{v.To("sagas", "state", word), word, word == d.State})
	}
	res, err := v.sagas.ListSagas(v.ctx, &cofferv1.ListSagasRequest{State: chosen, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d.listPage = newListPage(v, res.GetSagas(), res.GetNextPageToken())
	return &page{Title: "Sagas", Area: "Sagas", Name: "sagas", Data: d, CLI: cli}, nil
}

// sagaData is a saga with the flags that determine its available actions.
type sagaData struct {
	*cofferv1.Saga
	Open     bool // the saga has not ended
	Stopped  bool
	Undoable bool // the saga is open, and its compensation has not begun
}

// DefinitionJSON returns the saga's definition.
func (d *sagaData) DefinitionJSON() []byte { return []byte(d.GetDefinition()) }

func (v *visit) saga() (*page, error) {
	id := v.arg("id")
	res, err := v.sagas.GetSaga(v.ctx, &cofferv1.GetSagaRequest{SagaId: id})
	if err != nil {
		return nil, err
	}
	s := res.GetSaga()
	d := &sagaData{Saga: s, Open: s.GetEndTime() == nil, Stopped: s.GetState() == cofferv1.SagaState_SAGA_STATE_STOPPED}
	d.Undoable = d.Open && s.GetReason() == ""
	return &page{Title: "Saga " + id, Area: "Sagas", Name: "saga", Data: d, CLI: "coffer saga get " + shellQuote(id)}, nil
}

// sagaForm returns the base confirmation page for a saga.
func (v *visit) sagaForm(verb, text string, needsReason bool) (*confirmation, error) {
	id := v.arg("id")
	res, err := v.sagas.GetSaga(v.ctx, &cofferv1.GetSagaRequest{SagaId: id})
	if err != nil {
		return nil, err
	}
	form := &confirmation{
		Title: verb + " saga " + id, Area: "Sagas", Button: verb, Back: v.To("saga", "id", id), Text: "The saga is " + enumLabel(res.GetSaga().GetState()) + ". " + text,
	}
	if needsReason {
		form.Fields = []field{reasonField(v, "Recorded in the saga's history")}
	}
	return form, nil
}

func (v *visit) confirmRetrySaga() (*confirmation, error) {
	return v.sagaForm("Retry", "Failed and waiting steps are retried now.", false)
}

func (v *visit) retrySaga() (string, error) {
	_, err := v.sagas.RetrySaga(v.ctx, &cofferv1.RetrySagaRequest{SagaId: v.arg("id")})
	return v.successURL(err, "saga", "id", v.arg("id"))
}

func (v *visit) confirmCompensateSaga() (*confirmation, error) {
	form, err := v.sagaForm("Undo", "Running steps finish, and then all completed steps are undone.", true)
	if err == nil {
		form.Danger = true
	}
	return form, err
}

func (v *visit) compensateSaga() (string, error) {
	_, err := v.sagas.CompensateSaga(v.ctx, &cofferv1.CompensateSagaRequest{SagaId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "saga", "id", v.arg("id"))
}

func (v *visit) confirmStopSaga() (*confirmation, error) {
	return v.sagaForm("Stop", "Nothing more is sent until it is resumed.", true)
}

func (v *visit) stopSaga() (string, error) {
	_, err := v.sagas.StopSaga(v.ctx, &cofferv1.StopSagaRequest{SagaId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "saga", "id", v.arg("id"))
}

func (v *visit) confirmResumeSaga() (*confirmation, error) {
	return v.sagaForm("Resume", "It continues with its next step.", false)
}

func (v *visit) resumeSaga() (string, error) {
	_, err := v.sagas.ResumeSaga(v.ctx, &cofferv1.ResumeSagaRequest{SagaId: v.arg("id")})
	return v.successURL(err, "saga", "id", v.arg("id"))
}

func (v *visit) confirmSettleSaga() (*confirmation, error) {
	form, err := v.sagaForm("Settle", "Complete step "+v.arg("step")+" manually, and describe what you did. The step then counts as done.", true)
	if err == nil {
		form.Fields[0].Label = "What you did"
		form.Fields = append(form.Fields, field{Name: "step", Value: v.arg("step"), Hidden: true})
	}
	return form, err
}

func (v *visit) settleSaga() (string, error) {
	_, err := v.sagas.SettleSagaStep(v.ctx, &cofferv1.SettleSagaStepRequest{SagaId: v.arg("id"), Step: v.arg("step"), Reason: v.arg("reason")})
	return v.successURL(err, "saga", "id", v.arg("id"))
}
