package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var caseStates = enumMap[cofferv1.CaseState, casefile.State]{
	{cofferv1.CaseState_CASE_STATE_OPEN, casefile.Open},
	{cofferv1.CaseState_CASE_STATE_CLOSED, casefile.Closed},
}

var caseSeverities = enumMap[cofferv1.CaseSeverity, casefile.Severity]{
	{cofferv1.CaseSeverity_CASE_SEVERITY_NOTICE, casefile.Notice},
	{cofferv1.CaseSeverity_CASE_SEVERITY_WARNING, casefile.Warning},
	{cofferv1.CaseSeverity_CASE_SEVERITY_CRITICAL, casefile.Critical},
}

// CaseQueryOf converts a ListCases request to a query.
func CaseQueryOf(tenant string, m *cofferv1.ListCasesRequest) (cases.Query, *ledger.Rejection) {
	q := cases.Query{
		Tenant: tenant, State: caseStates.From(m.GetState()), Kind: casefile.KindOf(m.GetKind()), Severity: caseSeverities.From(m.GetSeverity()),
		Order: m.GetOrderId(), Budget: optionalBudget(tenant, m.GetBudget()),
	}
	before, r := TimeOf("open_before", m.GetOpenBefore())
	if r != nil {
		return q, r
	}
	q.Before = before
	if m.GetKind() != "" && q.Kind == 0 {
		return q, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "kind", Value: m.GetKind(), Limit: casefile.KindNames(), Message: "is unknown"}
	}
	return q, nil
}

// CaseOf converts a case to a message.
func CaseOf(c *casefile.Case) *cofferv1.Case {
	return &cofferv1.Case{
		CaseId: c.ID(), Kind: c.Kind.String(), Severity: caseSeverities.To(c.Kind.Severity()), Subject: c.Subject, OrderId: c.Order,
		Budget: c.Budget.String(), AmountMinor: c.Amount, Currency: c.Currency, Evidence: Text(c.Evidence),
		OpenTime: Timestamp(c.Opened), CloseTime: Timestamp(c.Closed), Resolution: Text(c.Resolution), Dismissed: c.Dismissed, SettleCommand: c.Kind.Settle(), Digest: c.Digest(),
	}
}
