package console

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A request that awaits approval has changed nothing yet. Every page and form of its subject therefore shows the request, so
// that nobody asks for the same again.

const (
	// maxPendingRead is how many open requests a page reads, and maxPendingShown how many it lists.
	maxPendingRead  = 200
	maxPendingShown = 5
)

// subjects is what a page is about. Budgets are campaigns and wallets.
type subjects struct{ budgets, orders []string }

func (s subjects) include(r *cofferv1.Approval) bool {
	ofBudget := r.GetBudget() != "" && slices.Contains(s.budgets, r.GetBudget())
	ofOrder := r.GetOrderId() != "" && slices.Contains(s.orders, r.GetOrderId())
	return ofBudget || ofOrder
}

// pendingRequests lists the open requests about a page's subjects. Incomplete is set if there may be others.
type pendingRequests struct {
	Requests   []*approvalRow
	Incomplete bool
}

// Pending returns the open requests about the page's subjects that the user may see.
func (f frame) Pending() (pending pendingRequests) {
	about, err := f.subjects()
	if err == nil && len(about.budgets)+len(about.orders) == 0 {
		return pending
	}

	res, listErr := f.approvals.ListApprovals(f.ctx, &cofferv1.ListApprovalsRequest{
		State: cofferv1.ApprovalState_APPROVAL_STATE_OPEN, PageSize: maxPendingRead,
	})
	pending.Incomplete = err != nil || ignoreFailedLookup(listErr) != nil || res.GetNextPageToken() != ""

	for _, r := range res.GetApprovals() {
		switch {
		case !about.include(r):
		case len(pending.Requests) == maxPendingShown:
			pending.Incomplete = true
		default:
			pending.Requests = append(pending.Requests, &approvalRow{Approval: r, Summary: f.pendingSummary(r)})
		}
	}
	return pending
}

// pendingSummary is like approvalSummary, without the name of a wallet, which may be random.
func (f frame) pendingSummary(r *cofferv1.Approval) string {
	isGrant := r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND && f.Area != "Campaigns"
	switch summary := approvalSummary(r); {
	case isGrant:
		return "Give credit"
	case r.GetOrderId() == "":
		return strings.TrimSuffix(summary, r.GetBudget()) + f.NameOf(r.GetBudget())
	default:
		return summary
	}
}

// subjects returns nothing for the page of an order, which finds its requests in its own history.
func (f frame) subjects() (subjects, error) {
	id := f.arg("id")
	switch d := f.Data.(type) {
	case *campaignPage:
		return subjects{budgets: []string{id}}, nil
	case *walletData:
		return subjects{budgets: []string{d.GetWallet()}}, nil
	case *caseData:
		return caseSubjects(d.GetCase()), nil
	case *customerData:
		return d.subjects(), nil
	case *confirmation:
		return f.formSubjects(id)
	}
	return subjects{}, nil
}

func caseSubjects(c *cofferv1.Case) subjects {
	if c.GetOrderId() == "" || c.GetKind() == "APPROVAL_ASKED" { // the latter links to its request
		return subjects{}
	}
	return subjects{orders: []string{c.GetOrderId()}}
}

func (d *customerData) subjects() (s subjects) {
	for _, w := range d.Wallets {
		s.budgets = append(s.budgets, w.GetWallet())
	}
	for _, o := range d.Paid {
		s.orders = append(s.orders, o.GetOrderId())
	}
	for _, o := range d.Orders {
		s.orders = append(s.orders, o.GetOrderId())
	}
	return s
}

// formSubjects returns what the form's parameter id stands for.
func (f frame) formSubjects(id string) (subjects, error) {
	switch {
	case f.Path() == "store-credit":
		s, err := f.walletsOf(id)
		s.orders = []string{f.arg("order")}
		return s, err
	case id == "":
		return subjects{}, nil
	case f.Path() == "goodwill":
		return f.walletsOf(id)
	case f.Area == "Campaigns", f.Area == "Wallets":
		return subjects{budgets: []string{id}}, nil
	case f.Area == "Orders":
		return subjects{orders: []string{id}}, nil
	case f.Area == "Cases":
		res, err := f.caseService.GetCase(f.ctx, &cofferv1.GetCaseRequest{CaseId: id})
		return caseSubjects(res.GetCase()), ignoreFailedLookup(err)
	}
	return subjects{}, nil
}

func (v *visit) walletsOf(customer string) (subjects, error) {
	if customer == "" {
		return subjects{}, nil
	}
	wallets, err := v.assignedWallets(customer)
	return subjects{budgets: append(wallets, customer)}, err
}
