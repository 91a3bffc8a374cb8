package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// approvalRequired is the rejection reason of a command that needs approval.
const approvalRequired = "APPROVAL_REQUIRED"

// action is a change that a user can make.
type action struct {
	// procedure is the RPC that makes the change or, if some roles may use only a part of that RPC, one with the roles
	// that the change needs. Users who may not call it get 403.
	procedure string
	// confirm builds the confirmation page.
	confirm func(*visit) (*confirmation, error)
	// submit makes the change and returns the URL to redirect to, or "" if it has written the response.
	submit func(*visit) (to string, err error)
	// flash is the success message for the next page.
	flash string
}

// actions holds all actions by path.
var actions = map[string]action{
	"create-campaign": {cofferv1connect.BudgetServiceCreateBudgetProcedure, (*visit).confirmCampaign, (*visit).launchCampaign, "The campaign was launched."},
	"create-wallet":   {cofferv1connect.CreditServiceCreateWalletProcedure, (*visit).confirmCreateWallet, (*visit).createWallet, "The wallet was created."},

	"create-limit": {cofferv1connect.LimitServiceCreateLimitProcedure, (*visit).confirmCreateLimit, (*visit).createLimit, "The limit was created. Attach it from a campaign's page."},
	"change-limit": {cofferv1connect.LimitServiceCreateLimitProcedure, (*visit).confirmChangeLimit, (*visit).changeLimit, "The maximum was changed."},
	"pause-limit":  {cofferv1connect.LimitServiceCreateLimitProcedure, (*visit).confirmPauseLimit, (*visit).pauseLimit, "The limit is paused."},
	"resume-limit": {cofferv1connect.LimitServiceCreateLimitProcedure, (*visit).confirmResumeLimit, (*visit).resumeLimit, "The limit is no longer paused."},
	"extra-use":    {cofferv1connect.LimitServiceUpdateLimitProcedure, (*visit).confirmExtraUse, (*visit).extraUse, "The customer has one more use, and can check out again."},

	"limit-alerts":     {cofferv1connect.LimitServiceCreateLimitProcedure, (*visit).confirmLimitAlerts, (*visit).changeLimitAlerts, "The alerts were changed."},
	"set-exception":    {cofferv1connect.LimitServiceUpdateLimitProcedure, (*visit).confirmSetException, (*visit).setException, "The exception was set."},
	"remove-exception": {cofferv1connect.LimitServiceUpdateLimitProcedure, (*visit).confirmRemoveException, (*visit).removeException, "The exception was removed."},

	"change-discount": {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmChangeDiscount, (*visit).changeDiscount, "The discount was saved."},

	"attach-limit": {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmAttachLimit, (*visit).attachLimit, "The limit was attached."},
	"detach-limit": {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmDetachLimit, (*visit).detachLimit, "The limit was detached."},

	// issue-code calls CreateCode, but requires the permission for GenerateCodes. The permission for CreateCode would
	// also admit service tokens, which may only create gift cards.
	"add-codes":   {cofferv1connect.CouponServiceGenerateCodesProcedure, (*visit).confirmAddCodes, (*visit).addCodes, "The codes were added."},
	"issue-code":  {cofferv1connect.CouponServiceGenerateCodesProcedure, (*visit).confirmIssueCode, (*visit).issueCode, "The code was issued. It is listed under Coupons."},
	"revoke-code": {cofferv1connect.CouponServiceRevokeCodeProcedure, (*visit).confirmRevokeCode, (*visit).revokeCode, "The code was revoked."},

	// Support may call UpdateCode only for exceptions and pauses, so the other forms require the permission for
	// UpdateCodeBatch.
	"change-code":  {cofferv1connect.CouponServiceUpdateCodeBatchProcedure, (*visit).confirmChangeCode, (*visit).changeCode, "The code was changed."},
	"pause-code":   {cofferv1connect.CouponServiceUpdateCodeProcedure, (*visit).confirmPauseCode, (*visit).pauseCode, "The code is paused."},
	"resume-code":  {cofferv1connect.CouponServiceUpdateCodeBatchProcedure, (*visit).confirmPauseCode, (*visit).pauseCode, "The code was resumed."},
	"change-batch": {cofferv1connect.CouponServiceUpdateCodeBatchProcedure, (*visit).confirmChangeBatch, (*visit).changeBatch, "The batch is being changed."},

	// Support may call FreezeBudget only for wallets, so freeze requires the permission for CreateBudget.
	"close":    {cofferv1connect.BudgetServiceCloseBudgetProcedure, (*visit).confirmClose, (*visit).closeBudget, "The campaign is closed."},
	"defund":   {cofferv1connect.BudgetServiceDefundBudgetProcedure, (*visit).confirmDefund, (*visit).defund, "The funds were withdrawn."},
	"fund":     {cofferv1connect.BudgetServiceFundBudgetProcedure, (*visit).confirmFund, (*visit).fund, "The funds were added."},
	"freeze":   {cofferv1connect.BudgetServiceCreateBudgetProcedure, (*visit).confirmFreeze, (*visit).freeze, "The campaign is frozen."},
	"unfreeze": {cofferv1connect.BudgetServiceUnfreezeBudgetProcedure, (*visit).confirmUnfreeze, (*visit).unfreeze, "The campaign is no longer frozen."},
	"update":   {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmUpdate, (*visit).update, "The changes were saved."},
	"end":      {cofferv1connect.BudgetServiceUpdateBudgetProcedure, (*visit).confirmEnd, (*visit).endNow, "The campaign has ended."},
	"reshard":  {cofferv1connect.BudgetServiceReshardBudgetProcedure, (*visit).confirmReshard, (*visit).reshard, "The budget was resharded."},
	"grant":    {cofferv1connect.CreditServiceGrantProcedure, (*visit).confirmGrant, (*visit).grant, "The credits were granted."},

	// sell-card requires the permission to replace a card, because only those users can read the new code on its page.
	"sell-card":    {cofferv1connect.CreditServiceReplaceGiftCardProcedure, (*visit).confirmSellCard, (*visit).sellCard, "The gift card was created."},
	"replace-card": {cofferv1connect.CreditServiceReplaceGiftCardProcedure, (*visit).confirmReplaceCard, (*visit).replaceCard, "This is the new code. The old one no longer works."},
	"extend-card":  {cofferv1connect.CreditServiceExtendGiftCardProcedure, (*visit).confirmExtendCard, (*visit).extendCard, "The card has its new end."},
	"goodwill":     {cofferv1connect.CreditServiceCreateWalletProcedure, (*visit).confirmGoodwill, (*visit).goodwill, "The goodwill credit was given."},
	"take-back":    {cofferv1connect.CreditServiceVoidGrantProcedure, (*visit).confirmTakeBack, (*visit).takeBack, "The credits were taken back."},
	"undo-void":    {cofferv1connect.CreditServiceUndoVoidProcedure, (*visit).confirmUndoVoid, (*visit).undoVoid, "The credits were given back."},
	"merge-wallet": {cofferv1connect.CreditServiceMergeWalletsProcedure, (*visit).confirmMerge, (*visit).merge, "The wallets were merged."},
	"move-credits": {cofferv1connect.CreditServiceTransferCreditsProcedure, (*visit).confirmTransferCredits, (*visit).transferCredits, "The credits were transferred."},
	"redeem-code":  {cofferv1connect.CreditServiceRedeemCodeProcedure, (*visit).confirmRedeemCode, (*visit).redeemCode, "The code was redeemed."},
	"wallet-debt":  {cofferv1connect.CreditServiceUpdateWalletProcedure, (*visit).confirmDebt, (*visit).setDebt, "The debt policy was saved."},
	"wallet-alert": {cofferv1connect.CreditServiceUpdateWalletProcedure, (*visit).confirmAlert, (*visit).setAlert, "The alert was saved."},

	"freeze-wallet":   {cofferv1connect.BudgetServiceFreezeBudgetProcedure, (*visit).confirmFreeze, (*visit).freeze, "The wallet is frozen."},
	"unfreeze-wallet": {cofferv1connect.BudgetServiceUnfreezeBudgetProcedure, (*visit).confirmUnfreeze, (*visit).unfreeze, "The wallet is no longer frozen."},

	"refund":  {cofferv1connect.ReservationServiceReverseProcedure, (*visit).confirmRefund, (*visit).refund, "The amount was refunded."},
	"release": {cofferv1connect.ReservationServiceReleaseProcedure, (*visit).confirmRelease, (*visit).release, "The hold was released."},
	"reclaim": {cofferv1connect.ReservationServiceReclaimProcedure, (*visit).confirmReclaim, (*visit).reclaim, "The funds were reclaimed and spent."},
	"resolve": {cofferv1connect.ReservationServiceResolveProcedure, (*visit).confirmResolve, (*visit).resolve, "The request is resolved: it either took effect earlier or is now void."},

	returnPath:       {cofferv1connect.ReservationServiceRefundOrderProcedure, (*visit).confirmReturn, (*visit).enterReturn, "The return was recorded."},
	payoutPath:       {cofferv1connect.ReservationServiceRefundOrderProcedure, (*visit).confirmPayout, (*visit).recordPayout, "The payout was recorded."},
	"store-credit":   {cofferv1connect.CreditServiceCreateWalletProcedure, (*visit).confirmStoreCredit, (*visit).giveStoreCredit, "The store credit was given."},
	undoRefundPath:   {cofferv1connect.ReservationServiceRefundOrderProcedure, (*visit).confirmUndoRefund, (*visit).undoRefund, "It is undone."},
	releaseOrderPath: {cofferv1connect.ReservationServiceReleaseOrderProcedure, (*visit).confirmReleaseOrder, (*visit).releaseOrder, "The holds were released."},

	collectPath:        {cofferv1connect.ReservationServiceCommitOrderProcedure, (*visit).confirmCollection, (*visit).recordCollection, "The collection was recorded."},
	collectByPath:      {cofferv1connect.ReservationServiceCommitOrderProcedure, (*visit).confirmCollectBy, (*visit).setCollectBy, "The date was saved."},
	undoCollectionPath: {cofferv1connect.ReservationServiceCommitOrderProcedure, (*visit).confirmUndoCollection, (*visit).undoCollection, "The collection is undone."},
	"write-off":        {cofferv1connect.FactServiceResolveFactProcedure, (*visit).confirmWriteOff, (*visit).acceptDifference, "The amount was written off."},

	"refund-job":  {cofferv1connect.CreditServiceRefundProcedure, (*visit).confirmRefundCharge, (*visit).refundCharge, "The charge was refunded."},
	"reclaim-job": {cofferv1connect.CreditServiceReclaimProcedure, (*visit).confirmReclaimCharge, (*visit).reclaimCharge, "The amount was charged again."},
	"release-job": {cofferv1connect.CreditServiceReleaseHoldProcedure, (*visit).confirmReleaseCharge, (*visit).releaseCharge, "The hold was released."},

	"settle-payment": {cofferv1connect.PaymentServiceSettlePaymentProcedure, (*visit).confirmSettlePayment, (*visit).settlePayment, "The payment is settled."},

	"repair-case":  {cofferv1connect.ReservationServiceExecuteProcedure, (*visit).confirmRepairCase, (*visit).repairCase, "The repair was recorded. The case closes once the discrepancy is gone."},
	"close-case":   {cofferv1connect.CaseServiceCloseCaseProcedure, (*visit).confirmCloseCase, (*visit).closeCase, "The case is closed."},
	"restore":      {cofferv1connect.CaseServiceRestoreEventsProcedure, (*visit).confirmRestoreEvents, (*visit).restoreEvents, "The events were restored."},
	"retry-fact":   {cofferv1connect.FactServiceRetryFactProcedure, (*visit).confirmRetryFact, (*visit).retryFact, "The message was processed again."},
	"resolve-fact": {cofferv1connect.FactServiceResolveFactProcedure, (*visit).confirmResolveFact, (*visit).resolveFact, "The message is resolved."},

	"accept-difference": {cofferv1connect.FactServiceResolveFactProcedure, (*visit).confirmAcceptDifference, (*visit).acceptDifference, "The difference is accepted."},

	"close-cases":  {cofferv1connect.CaseServiceCloseCaseProcedure, closeCases.confirm, closeCases.submit, "The cases are closed."},
	"repair-cases": {cofferv1connect.ReservationServiceExecuteProcedure, repairCases.confirm, repairCases.submit, "The repairs were recorded. Each case closes once its discrepancy is gone."},
	"retry-facts":  {cofferv1connect.FactServiceRetryFactProcedure, retryFacts.confirm, retryFacts.submit, "The messages were processed again."},

	"pause":  {cofferv1connect.SinkServicePauseSinkProcedure, (*visit).confirmPause, (*visit).pause, "Deliveries are paused. Undelivered events are kept."},
	"resume": {cofferv1connect.SinkServiceResumeSinkProcedure, (*visit).confirmResume, (*visit).resume, "Deliveries have resumed."},
	"rewind": {cofferv1connect.SinkServiceRewindSinkProcedure, (*visit).confirmRewind, (*visit).rewind, "The sink was rewound."},
	"retry":  {cofferv1connect.SinkServiceRetryParkedProcedure, (*visit).confirmRetry, (*visit).retry, "The events are being redelivered."},
	"skip":   {cofferv1connect.SinkServiceSkipParkedProcedure, (*visit).confirmSkip, (*visit).skip, "The event was skipped."},

	"replay":  {cofferv1connect.QueueServiceReplayDeadLetterProcedure, (*visit).confirmReplay, (*visit).replay, "The task was requeued."},
	"discard": {cofferv1connect.QueueServiceDiscardDeadLetterProcedure, (*visit).confirmDiscard, (*visit).discard, "The task was discarded."},

	"retry-saga":      {cofferv1connect.SagaServiceRetrySagaProcedure, (*visit).confirmRetrySaga, (*visit).retrySaga, "The saga is being retried."},
	"compensate-saga": {cofferv1connect.SagaServiceCompensateSagaProcedure, (*visit).confirmCompensateSaga, (*visit).compensateSaga, "The saga is being rolled back."},
	"stop-saga":       {cofferv1connect.SagaServiceStopSagaProcedure, (*visit).confirmStopSaga, (*visit).stopSaga, "The saga has stopped."},
	"resume-saga":     {cofferv1connect.SagaServiceResumeSagaProcedure, (*visit).confirmResumeSaga, (*visit).resumeSaga, "The saga has resumed."},
	"settle-saga":     {cofferv1connect.SagaServiceSettleSagaStepProcedure, (*visit).confirmSettleSaga, (*visit).settleSaga, "The step is settled."},

	"approve":  {cofferv1connect.ApprovalServiceApproveProcedure, (*visit).confirmApprove, (*visit).approve, "You approved the request."},
	"reject":   {cofferv1connect.ApprovalServiceRejectProcedure, (*visit).confirmReject, (*visit).reject, "You rejected the request."},
	"withdraw": {cofferv1connect.ApprovalServiceRejectProcedure, (*visit).confirmWithdraw, (*visit).reject, "You withdrew the request, and can ask again."},

	"create-key": {cofferv1connect.KeyServiceCreateKeyProcedure, (*visit).confirmCreateKey, (*visit).createKey, ""},
	"rotate-key": {cofferv1connect.KeyServiceRotateKeyProcedure, (*visit).confirmRotateKey, (*visit).rotateKey, ""},
	"revoke-key": {cofferv1connect.KeyServiceRevokeKeyProcedure, (*visit).confirmRevokeKey, (*visit).revokeKey, "The key was revoked."},

	"drain":          {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).confirmDrain, (*visit).drain, "The node is handing over its buckets."},
	"undrain":        {cofferv1connect.OperatorServiceDrainNodeProcedure, (*visit).confirmUndrain, (*visit).undrain, "The node accepts buckets again."},
	"drain-region":   {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).confirmDrainRegion, (*visit).drainRegion, "The region is being drained."},
	"undrain-region": {cofferv1connect.OperatorServiceDrainRegionProcedure, (*visit).confirmUndrainRegion, (*visit).undrainRegion, "The region receives funds again."},
	"live":           {cofferv1connect.OperatorServiceGoLiveProcedure, (*visit).confirmGoLive, (*visit).goLive, "The store is live. Pending messages are being sent."},

	"erase-customer": {cofferv1connect.CustomerServiceEraseCustomerProcedure, (*visit).confirmErase, (*visit).erase, "The erasure was requested."},
}

// confirmation is the page that previews an action and holds its form.
type confirmation struct {
	// Title is the heading, Area is the navigation section, and Text explains the action.
	Title, Area, Text string
	// Notes lists what the user should know before submitting the form.
	Notes []string
	// Chosen names the choices of the form's first step, if it has one, and leads back to that step.
	Chosen *link
	// Changes lists the values that the command would change.
	Changes []change
	// Summary describes what the action would create or affect. If it is set, the page shows it instead of the values
	// of the hidden fields.
	Summary []labeledText
	Fields  []field
	// NeedsPreview is true if submitting the form shows a preview instead of performing the action.
	NeedsPreview bool
	// Continues is true if it shows the form's next step instead of the preview.
	Continues bool
	// Editable is true if the page is a preview, which leads back to the form.
	Editable bool
	// Button is the label of the submit button. If it is empty, the action is not available.
	Button string
	// Danger marks the button as destructive.
	Danger bool
	// Back is the URL of the cancel link.
	Back string
	// TryURL, if set, links the preview of a discount to "Try a cart".
	TryURL string

	// Fingerprint identifies the state of the subject that the form shows.
	Fingerprint string

	// Error is the error from the last submission or from the preview.
	Error *userError

	// order, if set, is the order whose figures the preview compares with those after the action.
	order *cofferv1.Order
	// previewed is the order as the action would leave it, once the preview of an order command has run.
	previewed *cofferv1.Order
	// needsApproval is true if the preview has found that the action will wait for an approval.
	needsApproval bool
}

// change is a named value, as it is now and as it would be after an action.
type change struct{ Name, Now, After string }

// confirm serves an action's confirmation page.
func (v *visit) confirm(a action) {
	if err := v.readSubject(); err != nil {
		v.renderError(err)
		return
	}
	if v.isStale() {
		v.renderStale(a, http.StatusOK)
		return
	}

	form, err := a.confirm(v)
	if err != nil {
		v.renderError(err)
		return
	}
	form.Fingerprint = v.subject.fingerprint()
	v.renderConfirmation(form, http.StatusOK)
}

// submit performs an action and redirects, or shows the form again with the error.
func (v *visit) submit(a action) {
	key, tokenValid := formKey(v.secret, v.r.PostFormValue("form"))
	problem := userError{
		Title: "Nothing was changed", Text: "This form belongs to another session or was modified. Review it and submit it again.",
		status: http.StatusForbidden,
	}
	if tokenValid {
		v.key = key
		if reason := v.arg("reason"); reason != "" { // it may be kept for good
			v.r.Form.Set("reason", v.masked(reason))
		}
		to, err := v.perform(a)
		if errors.Is(err, errSubjectChanged) && v.readSubject() == nil {
			v.key = newKey()
			v.renderStale(a, http.StatusConflict)
			return
		}
		if d := detailOf(err); d.GetReason() == approvalRequired { // show the new approval request, so that the form is not resubmitted
			to, err = v.To("approval", "id", d.GetApprovalId()), nil
		}
		if err == nil {
			if to != "" {
				seeOther(v.w, to)
			}
			return
		}
		problem = userErrorOf(err)
	}
	// Use a new idempotency key for the next attempt, unless this attempt may have taken effect.
	if !problem.outcomeUnknown {
		v.key = newKey()
	}
	form, err := a.confirm(v)
	if err != nil { // the action's target no longer exists
		v.renderUserError(problem)
		return
	}
	if problem.outcomeUnknown {
		problem.Next = "Submit the form again. It takes effect only once."
	}
	// An error from the preview takes precedence, unless the form token was invalid or the outcome is unknown.
	if form.Error == nil || !tokenValid || problem.outcomeUnknown {
		form.Error = &problem
	}
	form.Fingerprint = v.arg(fingerprintField)
	v.renderConfirmation(form, problem.status)
}

// perform sends the action, unless its form is stale or would change nothing.
func (v *visit) perform(a action) (to string, err error) {
	v.submitting = true
	defer func() { v.submitting = false }()

	if err := v.checkSubject(); err != nil {
		return "", err
	}

	// A colleague's form has passed the same check at the same instant, and has reached the API first.
	to, err = a.submit(v)
	if strings.HasPrefix(detailOf(err).GetField(), "expected_") {
		return "", errSubjectChanged
	}
	return to, err
}

func (v *visit) renderConfirmation(form *confirmation, status int) {
	v.render(&page{Title: form.Title, Area: form.Area, Name: "confirmation", Data: form, Status: status})
}

// HiddenFields returns the request parameters that the form must pass on as hidden fields.
func (f frame) HiddenFields() (out []field) {
	form, _ := f.Data.(*confirmation)
	for name, values := range f.r.Form {
		sameName := func(other field) bool { return other.Name == name }
		isOfThisRequest := slices.Contains([]string{"form", "done", "edit", fingerprintField}, name)

		if !isOfThisRequest && !slices.ContainsFunc(form.Fields, sameName) {
			out = append(out, field{Name: name, Value: values[0]})
		}
	}
	slices.SortFunc(out, func(a, b field) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// ShowURL returns the target of the buttons that preview and edit the form. It repeats the parameters of the form's own
// URL, by which showForm tells them from typed values in the next step.
func (f frame) ShowURL() string {
	q := url.Values{"view": {f.Path()}}
	for _, hidden := range f.HiddenFields() {
		q.Add(hidden.Name, hidden.Value)
	}
	return "show?" + q.Encode()
}

// permitted returns a handler that calls serve if the user may perform the action, and otherwise responds with 403
// before any data is read.
func permitted(a action, serve func(*visit, action)) func(*visit) {
	return func(v *visit) {
		if v.May(a.procedure) {
			serve(v, a)
		} else {
			v.renderForbidden()
		}
	}
}

func (v *visit) renderForbidden() {
	v.log.Info().Str("action", v.Path()).Str("token", v.person.Name).Msg("refused in the console")
	_ = v.server.Record(v.ctx, "Console/"+v.Path(), true) // counting a denial cannot fail
	v.renderUserError(userError{
		Title: "Permission denied", Text: fmt.Sprintf("The roles of token %s do not allow this.", v.person.Name),
		Next: askOperator, status: http.StatusForbidden,
	})
}

// successURL returns the URL to redirect to after an action: the given page, with pairs as its query parameters and
// with the action's success message. If err is not nil, successURL returns err instead.
func (v *visit) successURL(err error, page string, pairs ...string) (string, error) {
	if err != nil {
		return "", err
	}
	return v.To(page, append(pairs, "done", v.Path())...), nil
}

// maxIDBytes is the maximum length of an API id, in bytes.
const maxIDBytes = 128

// formError is a form validation error.
type formError string

// Error returns the message.
func (e formError) Error() string { return string(e) }
