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

// approvalRequired is the rejection reason of a command that needs approval.
const approvalRequired = "APPROVAL_REQUIRED"

// action is a change that a user can make.
type action struct {
	// procedure is the RPC that makes the change. Users who may not call it get 403.
	procedure string
	// confirm builds the confirmation page.
	confirm func(*visit) (*confirmation, error)
	// do makes the change and returns the URL to redirect to.
	do func(*visit) (to string, err error)
	// flash is the success message for the next page.
	flash string
}

// actions holds all actions by path.
var actions = map[string]action{
	"fund":     {cofferv1connect.BudgetServiceFundBudgetProcedure, (*visit).confirmFund, (*visit).fund, "The money was added."},
	"freeze":   {cofferv1connect.BudgetServiceFreezeBudgetProcedure, (*visit).confirmFreeze, (*visit).freeze, "The budget is frozen."},
	"unfreeze": {cofferv1connect.BudgetServiceUnfreezeBudgetProcedure, (*visit).confirmUnfreeze, (*visit).unfreeze, "The budget is open again."},
	"update":   {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmUpdate, (*visit).update, "The budget has changed."},
	"reshard":  {cofferv1connect.BudgetServiceReshardBudgetProcedure, (*visit).confirmReshard, (*visit).reshard, "The budget has its new buckets."},
	"grant":    {cofferv1connect.CreditServiceGrantProcedure, (*visit).confirmGrant, (*visit).grant, "The credits were granted."},

	"refund":  {cofferv1connect.ReservationServiceRefundProcedure, (*visit).confirmRefund, (*visit).refund, "The refund was made."},
	"release": {cofferv1connect.ReservationServiceReleaseProcedure, (*visit).confirmRelease, (*visit).release, "The hold was given back."},
	"reclaim": {cofferv1connect.ReservationServiceReclaimProcedure, (*visit).confirmReclaim, (*visit).reclaim, "The money was taken again, and is spent."},
	"resolve": {cofferv1connect.ReservationServiceResolveProcedure, (*visit).confirmResolve, (*visit).resolve, "The command is settled: it happened before, or it never will."},

	"refund-job":  {cofferv1connect.CreditServiceRefundProcedure, (*visit).confirmRefundJob, (*visit).refundJob, "The job was refunded."},
	"reclaim-job": {cofferv1connect.CreditServiceReclaimProcedure, (*visit).confirmReclaimJob, (*visit).reclaimJob, "The job is charged again."},
	"release-job": {cofferv1connect.CreditServiceReleaseHoldProcedure, (*visit).confirmReleaseJob, (*visit).releaseJob, "The hold was given back."},

	"settle-payment": {cofferv1connect.PaymentServiceSettlePaymentProcedure, (*visit).confirmSettlePayment, (*visit).settlePayment, "The payment is settled."},

	"repair-case":  {cofferv1connect.ReservationServiceExecuteProcedure, (*visit).confirmRepairCase, (*visit).repairCase, "The entry is written. The case closes by itself once what it is about has gone."},
	"close-case":   {cofferv1connect.CaseServiceCloseCaseProcedure, (*visit).confirmCloseCase, (*visit).closeCase, "The case is closed."},
	"restore":      {cofferv1connect.CaseServiceRestoreEventsProcedure, (*visit).confirmRestoreEvents, (*visit).restoreEvents, "The events were restored."},
	"retry-fact":   {cofferv1connect.FactServiceRetryFactProcedure, (*visit).confirmRetryFact, (*visit).retryFact, "The message was looked at again."},
	"resolve-fact": {cofferv1connect.FactServiceResolveFactProcedure, (*visit).confirmResolveFact, (*visit).resolveFact, "The message is settled."},

	"pause":  {cofferv1connect.SinkServicePauseSinkProcedure, (*visit).confirmPause, (*visit).pause, "Deliveries have stopped. What is not delivered is kept."},
	"resume": {cofferv1connect.SinkServiceResumeSinkProcedure, (*visit).confirmResume, (*visit).resume, "Deliveries go on."},
	"rewind": {cofferv1connect.SinkServiceRewindSinkProcedure, (*visit).confirmRewind, (*visit).rewind, "The sink goes on from there."},
	"retry":  {cofferv1connect.SinkServiceRetryParkedProcedure, (*visit).confirmRetry, (*visit).retry, "The events are being redelivered."},
	"skip":   {cofferv1connect.SinkServiceSkipParkedProcedure, (*visit).confirmSkip, (*visit).skip, "The event was skipped."},

	"replay":  {cofferv1connect.QueueServiceReplayDeadLetterProcedure, (*visit).confirmReplay, (*visit).replay, "The job is ready again."},
	"discard": {cofferv1connect.QueueServiceDiscardDeadLetterProcedure, (*visit).confirmDiscard, (*visit).discard, "The job was given up."},

	"retry-saga":      {cofferv1connect.SagaServiceRetrySagaProcedure, (*visit).confirmRetrySaga, (*visit).retrySaga, "The saga is tried again."},
	"compensate-saga": {cofferv1connect.SagaServiceCompensateSagaProcedure, (*visit).confirmCompensateSaga, (*visit).compensateSaga, "The saga is being rolled back."},
	"stop-saga":       {cofferv1connect.SagaServiceStopSagaProcedure, (*visit).confirmStopSaga, (*visit).stopSaga, "The saga has stopped."},
	"resume-saga":     {cofferv1connect.SagaServiceResumeSagaProcedure, (*visit).confirmResumeSaga, (*visit).resumeSaga, "The saga goes on."},
	"settle-saga":     {cofferv1connect.SagaServiceSettleSagaStepProcedure, (*visit).confirmSettleSaga, (*visit).settleSaga, "The step is settled."},

	"approve": {cofferv1connect.ApprovalServiceApproveProcedure, (*visit).confirmApprove, (*visit).approve, "You have approved it."},
	"reject":  {cofferv1connect.ApprovalServiceRejectProcedure, (*visit).confirmReject, (*visit).reject, "You have rejected it."},

	"drain":          {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).confirmDrain, (*visit).drain, "The node gives its buckets to the others."},
	"undrain":        {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).confirmUndrain, (*visit).undrain, "The node accepts buckets again."},
	"drain-region":   {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).confirmDrainRegion, (*visit).drainRegion, "The region gets no more money."},
	"undrain-region": {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).confirmUndrainRegion, (*visit).undrainRegion, "The region may have money again."},
	"live":           {cofferv1connect.OperatorServiceGoLiveProcedure, (*visit).confirmLive, (*visit).live, "The store is the live one. What waits is sent now."},
}

// confirmation is the page that previews an action and holds its form.
type confirmation struct {
	Title, Area, Text string
	// Changes lists the values that the command would change.
	Changes []change
	// Events describes the events that the command would emit.
	Events string
	Fields []field
	// Check is true if submitting the form shows a preview instead of performing the action.
	Check  bool
	Button string
	Danger bool
	// Back is the URL of the cancel link.
	Back string
	CLI  string

	// Fault is the error from the last submission or from the preview.
	Fault *userError
}

// change is a value before and after.
type change struct{ Name, Now, After string }

// field is a form input. A Hidden field carries a value from an earlier step.
type field struct {
	Name, Label, Hint, Value string
	Kind                     string // input type; empty for text
	Options                  []string
	Hidden, Optional         bool
	Max                      int
}

// confirm serves an action's confirmation page.
func (v *visit) confirm(at string, a action) {
	if !v.allowed(at, a) {
		return
	}
	q, err := a.confirm(v)
	if err != nil {
		v.renderError(err)
		return
	}
	v.renderConfirmation(q, http.StatusOK)
}

// do performs an action and redirects, or shows the form again with the error.
func (v *visit) do(at string, a action) {
	if !v.allowed(at, a) {
		return
	}
	key, ok := formKey(v.secret, v.r.PostFormValue("form"))
	t := userError{
		Title: "Nothing was done", Text: "This form belongs to another session or was modified. Review it and submit it again.",
		status: http.StatusForbidden,
	}
	if ok {
		v.key = key
		to, err := a.do(v)
		if d := detailOf(err); d.GetReason() == approvalRequired { // show the new approval request, so that the form is not resubmitted
			to, err = v.To("approval", "id", d.GetApprovalId()), nil
		}
		if err == nil {
			seeOther(v.w, to)
			return
		}
		t = userErrorOf(err)
	}
	if !t.unknown {
		v.key = newKey()
	}
	q, err := a.confirm(v)
	if err != nil { // the action's target no longer exists
		v.renderUserError(t)
		return
	}
	if t.unknown {
		t.Next = "Send it again: it takes effect once, whether it had or not."
	}
	if q.Fault == nil || !ok || t.unknown { // otherwise keep the preview's error
		q.Fault = &t
	}
	v.renderConfirmation(q, t.status)
}

func (v *visit) renderConfirmation(q *confirmation, status int) {
	v.render(&page{Title: q.Title, Area: q.Area, Name: "question", Data: q, CLI: q.CLI, Status: status})
}

// Kept returns the request parameters that the form must pass on as hidden fields.
func (f frame) Kept() (out []field) {
	q, _ := f.Data.(*confirmation)
	for name, values := range f.r.Form {
		sameName := func(k field) bool { return k.Name == name }
		if name != "form" && name != "said" && !slices.ContainsFunc(q.Fields, sameName) {
			out = append(out, field{Name: name, Value: values[0]})
		}
	}
	slices.SortFunc(out, func(a, b field) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// allowed reports whether the user may perform the action, and responds with 403 if not. Call it before reading any
// data.
func (v *visit) allowed(at string, a action) bool {
	if v.May(a.procedure) {
		return true
	}
	v.log.Info().Str("action", at).Str("token", v.person.Name).Msg("refused in the console")
	v.renderUserError(userError{
		Title: "You may not do this", Text: fmt.Sprintf("The roles of token %s do not allow it.", v.person.Name),
		Next: "Ask an operator, or log in with another token.", status: http.StatusForbidden,
	})
	return false
}

// successURL returns the URL of the page that shows the action's success message, or err if it is not nil.
func (v *visit) successURL(err error, page string, pairs ...string) (string, error) {
	if err != nil {
		return "", err
	}
	return v.To(page, append(pairs, "said", v.Path())...), nil
}

// maxID is the maximum length of an API id, in bytes.
const maxID = 128

// reasonField returns the form field for the reason of a change.
func reasonField(v *visit, hint string) field {
	return field{Name: "reason", Label: "Why", Hint: hint, Value: v.arg("reason"), Max: 80}
}

// attributedReason returns the form's reason, followed by the user's name and the form key. Budget commands use it as
// their idempotency key.
func (v *visit) attributedReason() (string, error) {
	reason := v.arg("reason")
	tail := fmt.Sprintf(" (%s, %s)", cmp.Or(v.person.Name, "console"), v.key)
	switch room := maxID - len(tail); {
	case reason == "":
		return "", badField("Enter a reason; it is recorded with the ledger entry.")
	case len(reason) > room || !utf8.ValidString(reason):
		return "", badField(fmt.Sprintf("The reason has %d bytes (allowed: up to %d).", len(reason), room))
	}
	return reason + tail, nil
}

// badField is a form validation error.
type badField string

// Error returns the message.
func (e badField) Error() string { return string(e) }
