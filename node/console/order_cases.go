package console

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// verdictCases lists the kinds of cases that hold an order back until a person accepts it.
var verdictCases = []string{"UNDERPAID", "OVERPAID", "ORDER_UNCLEAR"}

// casesPerPage is the number of cases that one page of orders is made from. Some of them concern no order.
const casesPerPage = 4 * pageSize

// orderWithCases is an order with its open cases.
type orderWithCases struct {
	ID    string
	Cases []*cofferv1.Case
}

// ordersWithCases lists the orders that have an open case.
func (v *visit) ordersWithCases() (*page, error) {
	res, err := v.caseService.ListCases(v.ctx, &cofferv1.ListCasesRequest{
		State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: casesPerPage, PageToken: v.arg("page"),
	})
	if err != nil {
		return nil, err
	}

	var rows []orderWithCases
	for _, c := range res.GetCases() {
		i := slices.IndexFunc(rows, func(o orderWithCases) bool { return o.ID == c.GetOrderId() })
		switch {
		case i >= 0:
			rows[i].Cases = append(rows[i].Cases, c)
		case c.GetOrderId() != "":
			rows = append(rows, orderWithCases{c.GetOrderId(), []*cofferv1.Case{c}})
		}
	}

	data := newListPage(v, rows, res.GetNextPageToken())
	return &page{Title: "Orders with an open case", Area: "Orders", Name: "order-cases", Data: data, CLI: "coffer case list"}, nil
}

// caseLink is an open case on the page of its order.
type caseLink struct {
	ID, Kind   string
	Acceptable bool
	// Repairable is set if the case has a repair, and the user may send or propose it.
	Repairable bool
}

// maxRepairLinks bounds the cases that the page of one order reads.
const maxRepairLinks = 4

// caseLinks takes case IDs, which the API documents as KIND/SUBJECT.
func (v *visit) caseLinks(ids []string) (links []caseLink) {
	for i, id := range ids {
		kind, _, _ := strings.Cut(id, "/")
		link := caseLink{ID: id, Kind: kind, Acceptable: slices.Contains(verdictCases, kind)}

		if i < maxRepairLinks && v.CanSee("case") && v.Can("repair-case") {
			res, _ := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: id}) // the case's own page shows an error
			link.Repairable = res.GetRepair() != nil
		}
		links = append(links, link)
	}
	return links
}

// Acceptable reports whether accepting the case lets its order ship.
func (d *caseData) Acceptable() bool { return slices.Contains(verdictCases, d.GetCase().GetKind()) }

// verdictCase returns the case that the request names, if it is one of verdictCases.
func (v *visit) verdictCase() (*cofferv1.GetCaseResponse, error) {
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")})
	if err == nil && !slices.Contains(verdictCases, res.GetCase().GetKind()) {
		return nil, notFoundError("This case is not about a difference in what was paid.")
	}
	return res, err
}

func (v *visit) confirmAcceptDifference() (*confirmation, error) {
	res, err := v.verdictCase()
	if err != nil {
		return nil, err
	}
	c, source, event := res.GetCase(), res.GetFactSource(), res.GetFactEventId()
	if event == "" {
		return nil, notFoundError("This difference is settled or has changed. Open the order again.")
	}

	form := &confirmation{
		Title: "Accept the difference of order " + c.GetOrderId(), Area: "Orders", Button: "Accept difference",
		Text: capitalize(c.GetEvidence()) + ". Accepting moves no money, and lets the order ship. Another difference opens a new case.",
		Fields: []field{
			reasonField(v, "Saved with the case"), {Name: "source", Value: source, Hidden: true}, {Name: "event", Value: event, Hidden: true},
		},
		Back: v.To("order", "id", c.GetOrderId()),
	}
	form.announceApprovals(int(res.GetResolveApprovalsRequired()))
	return form, nil
}

func (v *visit) acceptDifference() (string, error) {
	res, err := v.facts.ResolveFact(v.ctx, &cofferv1.ResolveFactRequest{Source: v.arg("source"), EventId: v.arg("event"), Reason: v.arg("reason")})
	return v.successURL(err, "order", "id", res.GetFact().GetFact().GetOrderId())
}
