package console

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/bounds"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// caseStates lists the state filters.
var caseStates = []cofferv1.CaseState{cofferv1.CaseState_CASE_STATE_OPEN, cofferv1.CaseState_CASE_STATE_CLOSED}

// severities lists the severity filters, most severe first.
var severities = []cofferv1.CaseSeverity{cofferv1.CaseSeverity_CASE_SEVERITY_CRITICAL, cofferv1.CaseSeverity_CASE_SEVERITY_WARNING, cofferv1.CaseSeverity_CASE_SEVERITY_NOTICE}

// caseAges lists the minimum-age filters.
var caseAges = []labeledText{{"", "any time"}, {"1h", "an hour or longer"}, {"24h", "a day or longer"}, {"168h", "a week or longer"}}

// casesData is the template data of the case list.
type casesData struct {
	// These fields hold the selected filters. Older is a minimum age, such as "24h".
	State, Kind, Budget, Order, Severity, Older string

	// These fields list the choices of the filters. OpenFor lists the choices for Older.
	States         []link
	Severities     []string
	Kinds, OpenFor []labeledText

	// Batches links to the actions on all listed cases.
	Batches []link
	listPage[*cofferv1.Case]
}

// factException is the kind of case for a fact that could not be applied.
const factException = "FACT_EXCEPTION"

// casesRequest builds the request for the list's filters.
func (v *visit) casesRequest() *cofferv1.ListCasesRequest {
	state, _ := tabs(v, caseStates, "cases")
	req := &cofferv1.ListCasesRequest{State: state, Kind: v.arg("kind"), Budget: v.arg("budget"), OrderId: v.arg("order"), PageSize: pageSize, PageToken: v.arg("page")}
	for _, s := range severities {
		if enumLabel(s) == v.arg("severity") {
			req.Severity = s
		}
	}
	if older, err := bounds.ParseDuration(v.arg("older")); err == nil && older > 0 {
		req.OpenBefore = timestamppb.New(v.now.Add(-older))
	}
	return req
}

func (v *visit) cases() (*page, error) {
	d := &casesData{Kind: v.arg("kind"), Budget: v.arg("budget"), Order: v.arg("order"), Severity: v.arg("severity"), Older: v.arg("older"), OpenFor: caseAges}
	filters := []string{"kind", d.Kind, "budget", d.Budget, "order", d.Order, "severity", d.Severity, "older", d.Older}
	chosen, states := tabs(v, caseStates, "cases", filters...)
	d.State, d.States = enumLabel(chosen), states
	for _, s := range severities {
		d.Severities = append(d.Severities, enumLabel(s))
	}
	for kind, label := range caseLabels {
		d.Kinds = append(d.Kinds, labeledText{kind, label})
	}
	slices.SortFunc(d.Kinds, func(a, b labeledText) int { return strings.Compare(a.Text, b.Text) })
	res, err := v.caseService.ListCases(v.ctx, v.casesRequest())
	if err != nil {
		return nil, err
	}
	d.listPage = newListPage(v, res.GetCases(), res.GetNextPageToken())
	if d.Kind != "" && len(d.Rows) > 0 && d.State == "open" {
		closable := d.Rows[0].GetSettleCommand() == ""
		for _, b := range []struct {
			action, name string
			applies      bool
		}{{"repair-cases", "Repair all…", closable}, {"close-cases", "Close all…", closable}, {"retry-facts", "Retry all…", d.Kind == factException}} {
			if b.applies && v.Can(b.action) {
				d.Batches = append(d.Batches, link{To: v.To(b.action, filters...), Name: b.name})
			}
		}
	}
	cli := "coffer case list"
	// Add a flag for each filter that is set. The state "open" is the default and needs no flag.
	for _, f := range [][2]string{
		{"state", strings.Replace(d.State, "open", "", 1)}, {"kind", d.Kind}, {"severity", d.Severity}, {"budget", d.Budget}, {"order", d.Order}, {"older", d.Older},
	} {
		if f[1] != "" {
			cli += " --" + f[0] + " " + shellQuote(f[1])
		}
	}
	return &page{Title: "Cases", Area: "Cases", Name: "cases", Data: d, CLI: cli}, nil
}

// caseData is the template data of the case page.
type caseData struct {
	*cofferv1.GetCaseResponse
	// SubjectLink links to the case's subject. Source and Event identify its fact, if any.
	SubjectLink   link
	Source, Event string
	// Request is nil unless somebody has asked for approval to settle the case.
	Request *cofferv1.Approval
	// Timeline is the history of the case's order.
	Timeline []timelineRow
}

func (v *visit) casePage() (*page, error) {
	id := v.arg("id")
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: id})
	if err != nil {
		return nil, err
	}
	d, c := &caseData{GetCaseResponse: res}, res.GetCase()
	if !v.Can("repair-case") {
		res.RepairText = ""
	}
	if d.Request, err = v.caseRequest(res); err != nil {
		return nil, err
	}
	d.Timeline = timelineRows(res.GetTimeline(), res.GetReservations())
	switch kind := c.GetKind(); {
	case kind == "SAGA_STUCK" && v.CanSee("saga"):
		d.SubjectLink = link{To: v.To("saga", "id", c.GetOrderId()), Name: "Open the saga"}
	case kind == "DEAD_LETTERS" && v.CanSee("queue"):
		d.SubjectLink = link{To: v.To("queue", "id", c.GetSubject()), Name: "Open the queue"}
	case kind == "APPROVAL_ASKED" && v.CanSee("approval"):
		d.SubjectLink = link{To: v.To("approval", "id", c.GetSubject()), Name: "Open the request"}
	case kind == "EVENTS_PARKED" && v.CanSee("sink"):
		d.SubjectLink = link{To: v.To("sink", "id", c.GetSubject()), Name: "Open the sink"}
	case kind == factException, kind == "PAID_TWICE":
		d.Source, d.Event = res.GetFactSource(), res.GetFactEventId()
	case strings.HasPrefix(c.GetSettleCommand(), "coffer payment"):
		d.SubjectLink = link{To: v.To("payments", "order", c.GetOrderId()), Name: "Open the order's payments"}
	}
	return &page{Title: caseTitle(c), Area: "Cases", Name: "case", Data: d, CLI: "coffer case get " + shellQuote(id)}, nil
}

// caseRequest returns the request to settle a case, or nil if there is none that the user may see.
func (v *visit) caseRequest(res *cofferv1.GetCaseResponse) (*cofferv1.Approval, error) {
	if res.GetApprovalId() == "" {
		return nil, nil
	}
	got, err := v.approvals.GetApproval(v.ctx, &cofferv1.GetApprovalRequest{ApprovalId: res.GetApprovalId()})
	return got.GetApproval(), ignoreFailedLookup(err)
}

// Rejection returns the event that has rejected the case's request, or nil.
func (d *caseData) Rejection() *cofferv1.ApprovalEvent {
	if d.Request.GetState() != cofferv1.ApprovalState_APPROVAL_STATE_REJECTED {
		return nil
	}
	return d.Request.GetStory()[len(d.Request.GetStory())-1]
}

// caseSubject returns the subject of a case, or "" if that is the case's order or an ID that Coffer has made up for it.
func caseSubject(c *cofferv1.Case) string {
	madeUp := c.GetOrderId() != "" && strings.HasPrefix(c.GetSubject(), "$")
	isRequest := c.GetKind() == "APPROVAL_ASKED"
	if madeUp || isRequest || c.GetSubject() == c.GetOrderId() {
		return ""
	}
	return c.GetSubject()
}

// caseName returns the subject of a case, or else its order, campaign or wallet.
func caseName(c *cofferv1.Case) string {
	if c.GetOrderId() == "" {
		return cmp.Or(caseSubject(c), c.GetBudget(), "settings")
	}
	return cmp.Or(caseSubject(c), "order "+c.GetOrderId())
}

// caseTitle returns the kind and the name of a case.
func caseTitle(c *cofferv1.Case) string { return caseLabel(c.GetKind()) + " (" + caseName(c) + ")" }

func (v *visit) confirmCloseCase() (*confirmation, error) {
	id := v.arg("id")
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: id})
	if err != nil {
		return nil, err
	}
	request, err := v.caseRequest(res)
	if err != nil {
		return nil, err
	}

	var notes []string
	if isWaiting(request) {
		notes = []string{"Closing the case also ends the request to repair it."}
	}
	return &confirmation{
		Notes: notes,
		Title: "Close case: " + caseTitle(res.GetCase()), Area: "Cases", Button: "Close case", Back: v.To("case", "id", id),
		Text:   caseEvidence(res.GetCase()) + ". Closing the case moves no money, so explain why no repair is needed. The same discrepancy does not reopen it.",
		Fields: []field{reasonField(v, "Saved with the case"), {Name: "seen", Value: res.GetCase().GetDigest(), Hidden: true}},
	}, nil
}

func (v *visit) closeCase() (string, error) {
	id := v.arg("id")
	_, err := v.caseService.CloseCase(v.ctx, &cofferv1.CloseCaseRequest{CaseId: id, Digest: v.arg("seen"), Reason: v.arg("reason")})
	return v.successURL(err, "case", "id", id)
}

func (v *visit) confirmRestoreEvents() (*confirmation, error) {
	id := v.arg("id")
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: id})
	if err != nil {
		return nil, err
	}
	return &confirmation{
		Title: "Restore missing events", Area: "Cases", Button: "Restore", Back: v.To("case", "id", id),
		Text: capitalize(res.GetCase().GetEvidence()) + ". The events are recreated in their original positions, and sinks that have passed those positions receive them now.",
	}, nil
}

func (v *visit) restoreEvents() (string, error) {
	_, err := v.caseService.RestoreEvents(v.ctx, &cofferv1.RestoreEventsRequest{CaseId: v.arg("id")})
	return v.successURL(err, "case", "id", v.arg("id"))
}

// factForm returns the base confirmation page for a fact.
func (v *visit) factForm(verb string) (*confirmation, error) {
	res, err := v.facts.GetFact(v.ctx, &cofferv1.GetFactRequest{Source: v.arg("source"), EventId: v.arg("id")})
	if err != nil {
		return nil, err
	}
	f := res.GetFact()
	return &confirmation{
		Title: verb + " message " + v.arg("id") + " of " + v.arg("source"), Area: "Cases", Button: verb, Back: v.To("cases"),
		Text: "The message reports “" + enumLabel(f.GetFact().GetKind()) + "” for order " + f.GetFact().GetOrderId() + ". " + capitalize(strings.TrimSuffix(withoutErrorCode(f.GetReason()), ".")) + ".",
	}, nil
}

func (v *visit) confirmRetryFact() (*confirmation, error) { return v.factForm("Retry") }

func (v *visit) retryFact() (string, error) {
	_, err := v.facts.RetryFact(v.ctx, &cofferv1.RetryFactRequest{Source: v.arg("source"), EventId: v.arg("id")})
	return v.successURL(err, "cases")
}

func (v *visit) confirmResolveFact() (*confirmation, error) {
	form, err := v.factForm("Resolve")
	if err == nil {
		form.Text += " Resolving it moves no money: describe how it was handled."
		form.Fields = []field{reasonField(v, "Saved with the message")}
	}
	return form, err
}

func (v *visit) resolveFact() (string, error) {
	_, err := v.facts.ResolveFact(v.ctx, &cofferv1.ResolveFactRequest{Source: v.arg("source"), EventId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "cases")
}
