package console

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds the subjects of the forms on cases, payments, requests, sinks, sagas and keys.

func caseSubjectOf(c *cofferv1.Case) subject {
	state := "open"
	if c.GetCloseTime() != nil {
		state = "closed"
	}
	return subject{noun: "case", facts: []fact{
		{"It", state}, {"Its amount", money.Text(c.GetAmountMinor(), c.GetCurrency())}, opaque(c.GetDigest()),
	}}
}

// isOwnReason reports whether a stored text quotes the form's reason.
func (v *visit) isOwnReason(text string) bool {
	return v.arg("reason") != "" && strings.Contains(text, v.arg("reason"))
}

func (v *visit) caseSubject() (subject, error) {
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")})
	return v.subjectToSettle(res.GetCase()), err
}

func (v *visit) subjectToSettle(c *cofferv1.Case) subject {
	s := caseSubjectOf(c)
	s.repeated = c.GetCloseTime() != nil && v.isOwnReason(c.GetResolution())
	return s
}

// closingSubject also notices a colleague's request to repair the case, which closing it would end.
func (v *visit) closingSubject() (subject, error) {
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")})
	s := v.subjectToSettle(res.GetCase())
	s.facts = append(s.facts, opaque(res.GetApprovalId()))
	return s, err
}

func (v *visit) repairSubject() (subject, error) {
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")})
	s := caseSubjectOf(res.GetCase())
	s.repair = res.GetRepair()
	s.facts = append(s.facts, opaque(s.repair.GetRepairVersion(), res.GetRepairText()))

	// No repair is left once the discrepancy is gone.
	s.repeated = s.repair == nil && !res.GetCase().GetDismissed()
	return s, err
}

func (v *visit) paymentSubject() (subject, error) {
	res, err := v.payments.GetPayment(v.ctx, &cofferv1.GetPaymentRequest{PaymentId: v.arg("id")})
	state := enumLabel(res.GetPayment().GetState())
	return subject{noun: "payment", facts: []fact{{"Its state", state}}, repeated: state == v.arg("result")}, err
}

// requestSubject omits the approvers, so that two of them can approve at the same time.
func (v *visit) requestSubject() (subject, error) {
	r, err := v.loadApproval()
	s := subject{noun: "request", reopens: true, facts: []fact{
		{"Its state", enumLabel(r.GetState())}, {"Its amount", money.Text(r.GetAmountMinor(), r.GetCurrency())}, opaque(r.GetVersion()),
	}}

	for _, e := range r.GetStory() {
		switch e.GetAct() {
		case cofferv1.ApprovalAct_APPROVAL_ACT_ASKED, cofferv1.ApprovalAct_APPROVAL_ACT_CHANGED: // earlier decisions are void
			s.repeated = false
		default:
			isOwnDecision := v.isUser(e.GetPerson()) && e.GetReason() == v.arg("reason")
			s.repeated = s.repeated || isOwnDecision
		}
	}
	return s, err
}

func (v *visit) sinkSubject() (subject, error) {
	res, err := v.sinks.GetSink(v.ctx, &cofferv1.GetSinkRequest{Name: v.arg("id")})
	sink := res.GetSink()
	s := subject{noun: "sink", facts: []fact{{"Its state", enumLabel(sink.GetState())}, opaque(sink.GetReason(), sink.GetVersion())}}

	s.repeated = sink.GetState() == cofferv1.SinkState_SINK_STATE_RUNNING
	if v.Path() == "pause" {
		s.repeated = v.isOwnReason(sink.GetReason())
	}
	return s, err
}

func (v *visit) sagaSubject() (subject, error) {
	res, err := v.sagas.GetSaga(v.ctx, &cofferv1.GetSagaRequest{SagaId: v.arg("id")})
	saga := res.GetSaga()
	s := subject{noun: "saga", facts: []fact{{"Its state", enumLabel(saga.GetState())}, opaque(saga.GetReason())}}

	s.repeated = slices.ContainsFunc(saga.GetStory(), func(e *cofferv1.SagaEvent) bool { return v.isOwnReason(e.GetText()) })
	return s, err
}

// keySubject keeps a rotation from ending the token that a colleague has just deployed.
func (v *visit) keySubject() (subject, error) {
	res, err := v.keys.ListKeys(v.ctx, &cofferv1.ListKeysRequest{})

	var key *cofferv1.ApiKey
	for _, k := range res.GetKeys() {
		if k.GetName() == v.arg("id") {
			key = k
		}
	}

	_, isRemembered := v.newTokens.Load(v.submission())
	return subject{noun: "key", repeated: isRemembered, facts: []fact{
		{"The holder of its newest token", key.GetPerson()}, {"Its state", enumLabel(key.GetState())}, opaque(millis(key.GetExpireTime())),
	}}, err
}
