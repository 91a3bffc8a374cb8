package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// waits is the reason of a refusal where other people have to agree first.
const waits = "APPROVAL_REQUIRED"

// action is something that a person can change.
type action struct {
	// procedure is the call that makes the change: who may not make it gets 403, whatever
	// is sent.
	procedure string
	// ask makes the page that says what there is, and what will be.
	ask func(*visit) (*question, error)
	// do makes the change and gives the page to go on with.
	do func(*visit) (to string, err error)
	// said tells the next page what was done.
	said string
}

// actions are all changes by their addresses.
var actions = map[string]action{
	"fund":     {cofferv1connect.BudgetServiceFundBudgetProcedure, (*visit).askFund, (*visit).fund, "The money was added."},
	"freeze":   {cofferv1connect.BudgetServiceFreezeBudgetProcedure, (*visit).askFreeze, (*visit).freeze, "The budget is frozen."},
	"unfreeze": {cofferv1connect.BudgetServiceUnfreezeBudgetProcedure, (*visit).askUnfreeze, (*visit).unfreeze, "The budget is open again."},
	"update":   {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).askUpdate, (*visit).update, "The budget has changed."},
	"reshard":  {cofferv1connect.BudgetServiceReshardBudgetProcedure, (*visit).askReshard, (*visit).reshard, "The budget has its new buckets."},
	"grant":    {cofferv1connect.CreditServiceGrantProcedure, (*visit).askGrant, (*visit).grant, "The credits were granted."},

	"refund":  {cofferv1connect.ReservationServiceRefundProcedure, (*visit).askRefund, (*visit).refund, "The refund was made."},
	"release": {cofferv1connect.ReservationServiceReleaseProcedure, (*visit).askRelease, (*visit).release, "The hold was given back."},
	"reclaim": {cofferv1connect.ReservationServiceReclaimProcedure, (*visit).askReclaim, (*visit).reclaim, "The money was taken again, and is spent."},
	"resolve": {cofferv1connect.ReservationServiceResolveProcedure, (*visit).askResolve, (*visit).resolve, "The command is settled: it happened before, or it never will."},

	"refund-job":  {cofferv1connect.CreditServiceRefundProcedure, (*visit).askRefundJob, (*visit).refundJob, "The job was refunded."},
	"reclaim-job": {cofferv1connect.CreditServiceReclaimProcedure, (*visit).askReclaimJob, (*visit).reclaimJob, "The job is charged again."},
	"release-job": {cofferv1connect.CreditServiceReleaseHoldProcedure, (*visit).askReleaseJob, (*visit).releaseJob, "The hold was given back."},

	"settle-payment": {cofferv1connect.PaymentServiceSettlePaymentProcedure, (*visit).askSettlePayment, (*visit).settlePayment, "The payment is settled."},

	"repair-case":  {cofferv1connect.ReservationServiceExecuteProcedure, (*visit).askRepairCase, (*visit).repairCase, "The entry is written. The case closes by itself once what it is about has gone."},
	"close-case":   {cofferv1connect.CaseServiceCloseCaseProcedure, (*visit).askCloseCase, (*visit).closeCase, "The case is closed."},
	"restore":      {cofferv1connect.CaseServiceRestoreEventsProcedure, (*visit).askRestoreEvents, (*visit).restoreEvents, "The events are there again."},
	"retry-fact":   {cofferv1connect.FactServiceRetryFactProcedure, (*visit).askRetryFact, (*visit).retryFact, "The message was looked at again."},
	"resolve-fact": {cofferv1connect.FactServiceResolveFactProcedure, (*visit).askResolveFact, (*visit).resolveFact, "The message is settled."},

	"pause":  {cofferv1connect.SinkServicePauseSinkProcedure, (*visit).askPause, (*visit).pause, "Deliveries have stopped. What is not delivered is kept."},
	"resume": {cofferv1connect.SinkServiceResumeSinkProcedure, (*visit).askResume, (*visit).resume, "Deliveries go on."},
	"rewind": {cofferv1connect.SinkServiceRewindSinkProcedure, (*visit).askRewind, (*visit).rewind, "The sink goes on from there."},
	"retry":  {cofferv1connect.SinkServiceRetryParkedProcedure, (*visit).askRetry, (*visit).retry, "The events are delivered again."},
	"skip":   {cofferv1connect.SinkServiceSkipParkedProcedure, (*visit).askSkip, (*visit).skip, "The event was skipped."},

	"replay":  {cofferv1connect.QueueServiceReplayDeadLetterProcedure, (*visit).askReplay, (*visit).replay, "The job is ready again."},
	"discard": {cofferv1connect.QueueServiceDiscardDeadLetterProcedure, (*visit).askDiscard, (*visit).discard, "The job was given up."},

	"retry-saga":      {cofferv1connect.SagaServiceRetrySagaProcedure, (*visit).askRetrySaga, (*visit).retrySaga, "The saga is tried again."},
	"compensate-saga": {cofferv1connect.SagaServiceCompensateSagaProcedure, (*visit).askCompensateSaga, (*visit).compensateSaga, "What the saga has done is being undone."},
	"stop-saga":       {cofferv1connect.SagaServiceStopSagaProcedure, (*visit).askStopSaga, (*visit).stopSaga, "The saga has stopped."},
	"resume-saga":     {cofferv1connect.SagaServiceResumeSagaProcedure, (*visit).askResumeSaga, (*visit).resumeSaga, "The saga goes on."},
	"settle-saga":     {cofferv1connect.SagaServiceSettleSagaStepProcedure, (*visit).askSettleSaga, (*visit).settleSaga, "The step is settled."},

	"approve": {cofferv1connect.ApprovalServiceApproveProcedure, (*visit).askApprove, (*visit).approve, "You have approved it."},
	"reject":  {cofferv1connect.ApprovalServiceRejectProcedure, (*visit).askReject, (*visit).reject, "You have rejected it."},

	"drain":          {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).askDrain, (*visit).drain, "The node gives its buckets to the others."},
	"undrain":        {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).askUndrain, (*visit).undrain, "The node takes buckets again."},
	"drain-region":   {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).askDrainRegion, (*visit).drainRegion, "The region gets no more money."},
	"undrain-region": {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).askUndrainRegion, (*visit).undrainRegion, "The region may have money again."},
	"live":           {cofferv1connect.OperatorServiceGoLiveProcedure, (*visit).askLive, (*visit).live, "The store is the live one. What waits is sent now."},
}

// question is the page of an action.
type question struct {
	Title, Area, Text string
	// Changes are what the command would make different now.
	Changes []change
	// Events says in words which events the command would emit.
	Events string
	Fields []field
	// Check: the button shows what the command would do, and nothing is done yet.
	Check  bool
	Button string
	Danger bool
	// Back leads to where the person came from.
	Back string
	CLI  string

	// Fault is what was wrong with the last try, or would be with the next one.
	Fault *trouble
}

// change is a value before and after.
type change struct{ Name, Now, After string }

// field is something to fill in, or with Hidden what was filled in before.
type field struct {
	Name, Label, Hint, Value string
	Kind                     string // of the input element; empty is text
	Options                  []string
	Hidden, Optional         bool
	Max                      int
}

// ask shows the page of an action.
func (v *visit) ask(at string, a action) {
	if !v.allowed(at, a) {
		return
	}
	q, err := a.ask(v)
	if err != nil {
		v.refuse(err)
		return
	}
	v.question(q, http.StatusOK)
}

// do makes a change and goes on, or shows the page again with what was wrong.
func (v *visit) do(at string, a action) {
	if !v.allowed(at, a) {
		return
	}
	key, ok := formKey(v.secret, v.r.PostFormValue("form"))
	t := trouble{
		Title: "Nothing was done", Text: "This page was made for another session, or changed on its way. Look at it once more, and send it again.",
		status: http.StatusForbidden,
	}
	if ok {
		v.key = key
		to, err := a.do(v)
		if d := detailOf(err); d.GetReason() == waits { // it has its request, which another press must not double
			to, err = v.To("approval", "id", d.GetApprovalId()), nil
		}
		if err == nil {
			seeOther(v.w, to)
			return
		}
		t = troubleOf(err)
	}
	if !t.unknown {
		v.key = newKey()
	}
	q, err := a.ask(v)
	if err != nil { // what it was about is gone
		v.tell(t)
		return
	}
	if t.unknown {
		t.Next = "Send it again: it takes effect once, whether it had or not."
	}
	if q.Fault == nil || !ok || t.unknown { // else the page says why it would be refused again
		q.Fault = &t
	}
	v.question(q, t.status)
}

func (v *visit) question(q *question, status int) {
	v.render(&page{Title: q.Title, Area: q.Area, Name: "question", Data: q, CLI: q.CLI, Status: status})
}

// Kept are the values of the address that a question is about, for its form.
func (f frame) Kept() (out []field) {
	q, _ := f.Data.(*question)
	for name, values := range f.r.Form {
		own := func(k field) bool { return k.Name == name }
		if name != "form" && name != "said" && !slices.ContainsFunc(q.Fields, own) {
			out = append(out, field{Name: name, Value: values[0]})
		}
	}
	slices.SortFunc(out, func(a, b field) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// allowed refuses a person who may not do something, before anything is read of it.
func (v *visit) allowed(at string, a action) bool {
	if v.May(a.procedure) {
		return true
	}
	v.log.Info().Str("action", at).Str("token", v.person.Name).Msg("refused in the console")
	v.tell(trouble{
		Title: "You may not do this", Text: fmt.Sprintf("The roles of token %s do not allow it.", v.person.Name),
		Next: "Ask an operator, or log in with another token.", status: http.StatusForbidden,
	})
	return false
}

// done leads from an action back to a page, which says what was done. With an error it leads nowhere.
func (v *visit) done(err error, page string, pairs ...string) (string, error) {
	if err != nil {
		return "", err
	}
	return v.To(page, append(pairs, "said", v.Path())...), nil
}

// maxID bounds every id of the API in bytes.
const maxID = 128

// reason is the field in which people say why.
func reason(v *visit, hint string) field {
	return field{Name: "reason", Label: "Why", Hint: hint, Value: v.arg("reason"), Max: 80}
}

// signed is a reason with who gave it and the command's key: what the ledger keeps as the key of a
// command on a budget.
func (v *visit) signed() (string, error) {
	why := v.arg("reason")
	tail := fmt.Sprintf(" (%s, %s)", cmp.Or(v.person.Name, "console"), v.key)
	switch room := maxID - len(tail); {
	case why == "":
		return "", badField("Say why: the ledger keeps it with the entry.")
	case len(why) > room || !utf8.ValidString(why):
		return "", badField(fmt.Sprintf("The reason has %d bytes (allowed: up to %d).", len(why), room))
	}
	return why + tail, nil
}

// badField is the error of a form that is filled in wrongly.
type badField string

// Error gives its words.
func (e badField) Error() string { return string(e) }
