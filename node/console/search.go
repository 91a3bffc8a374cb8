package console

import (
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/search"
)

// searchResult is one row of search results.
type searchResult struct {
	Kind, ID, To string
	Description  string
}

// searchData is the template data of the search page.
type searchData struct {
	Query string
	// Attribute is set if the query can be read as NAME=VALUE, and Archived if some orders are in the archive.
	Attribute string
	Archived  bool
	listPage[searchResult]
}

// search finds what [search.Services.Find] does, and orders and charges by any related ID or
// by an attribute such as email=a@example.com. If there is exactly one result, search redirects to it. The query may be
// a secret code, so the form posts it.
func (v *visit) search() (*page, error) {
	q := v.arg("q")
	d := &searchData{Query: q}
	p := &page{Title: "Search", Name: "search", Data: d}
	if q == "" {
		return p, nil
	}
	var matches []search.Match
	var g errgroup.Group
	if v.arg("page") == "" { // later pages list only orders and charges
		services := search.Services{
			Budgets: v.budgets, Coupons: v.coupons, Ledger: v.ledger, Limits: v.limits, Reservations: v.reservations,
			Payments: v.payments,
		}
		g.Go(func() (err error) {
			matches, err = services.Find(v.ctx, q)
			return err
		})
	}
	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{Id: q, PageSize: pageSize, PageToken: v.arg("page")})
	// Ignore the error that q is not a valid order ID, or that the user may not find orders.
	if findersErr := g.Wait(); err == nil || slices.Contains([]string{"id", "role", "key"}, detailOf(err).GetField()) {
		err = findersErr
	}
	for _, m := range matches {
		kind := capitalize(strings.Replace(m.Kind, "budget", "campaign", 1))
		to := v.To(strings.Replace(m.Kind, "charge", "order", 1), "id", m.ID)
		d.Rows = append(d.Rows, searchResult{kind, m.Name, to, capitalize(m.Description)})
	}
	d.Query, d.Rows = v.masked(q), v.appendOrders(d.Rows, res)
	if token := res.GetNextPageToken(); token != "" && d.Query == q {
		d.Next = v.To("search", "q", q, "page", token)
	}

	d.Archived = res.GetArchiveOmitted()
	if name, value, ok := search.Attribute(d.Query); ok {
		d.Attribute = name + "=" + value
	}

	switch {
	case err != nil:
		return nil, err
	case len(d.Rows) == 0 && d.Attribute != "":
		seeOther(v.w, v.To("orders", "with", d.Attribute))
	case len(d.Rows) == 1 && d.Next == "":
		seeOther(v.w, d.Rows[0].To)
	default:
		return p, nil
	}
	return nil, nil // already redirected
}

// appendOrders adds a row for each order and charge in res that has none yet.
func (v *visit) appendOrders(rows []searchResult, res *cofferv1.FindReservationsResponse) []searchResult {
	add := func(kind, id, description string) {
		if !slices.ContainsFunc(rows, func(r searchResult) bool { return r.Kind == kind && r.ID == id }) {
			rows = append(rows, searchResult{kind, id, v.To("order", "id", id), description})
		}
	}
	for _, r := range res.GetReservations() {
		add("Order", r.GetOrderId(), r.GetBenefitKey()+" of "+r.GetBudget())
	}

	// The page of a registered payment links to its order.
	if !slices.ContainsFunc(rows, func(r searchResult) bool { return r.Kind == "Payment" }) {
		for _, id := range res.GetOrderIds() {
			add("Order", id, "")
		}
	}

	for _, id := range res.GetRefusedOrderIds() {
		add("Order", id, "A request was refused or had no effect")
	}
	for _, j := range res.GetJobs() {
		add("Charge", j.GetJobId(), "Charged to "+j.GetWallet())
	}
	return rows
}
