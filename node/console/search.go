package console

import (
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/search"
)

// searchResult is one row of search results.
type searchResult struct {
	Kind, ID, To string
	Description  string
	// secret is set for a code that is not shared.
	secret bool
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
// a secret code, so the form posts it. A list of results for any other query gets a URL, to which the browser can go back.
func (v *visit) search() (*page, error) {
	q := v.arg("q")
	d := &searchData{Query: q}
	p := &page{Title: "Search", Name: "search", Data: d}
	if q == "" {
		return p, nil
	}

	rows, res, err := v.find(q, v.arg("page"))
	d.Query, d.Rows = v.masked(q), rows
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
	case v.r.Method == http.MethodPost && d.Query == q && isPublicQuery(q, d.Rows):
		seeOther(v.w, v.To("search", "q", q))
	default:
		return p, nil
	}
	return nil, nil // already redirected
}

// shownCharacters is the length of the end of a secret code that pages show.
const shownCharacters = 4

// isPublicQuery reports whether the results show that q is no secret. A query without results may be a mistyped code.
func isPublicQuery(q string, rows []searchResult) bool {
	mayBeCode := len(q) > shownCharacters && slices.ContainsFunc(rows, func(r searchResult) bool { return r.secret })
	return len(rows) > 0 && !mayBeCode
}

func (c *Console) searchServices() search.Services {
	return search.Services{
		Budgets: c.budgets, Coupons: c.coupons, Ledger: c.ledger, Limits: c.limits, Reservations: c.reservations, Payments: c.payments,
	}
}

// find returns one page of the results for q, and the response that has its orders and charges.
func (v *visit) find(q, token string) (rows []searchResult, _ *cofferv1.FindReservationsResponse, _ error) {
	var matches []search.Match
	var g errgroup.Group
	if token == "" { // later pages list only orders and charges
		g.Go(func() (err error) {
			if matches, err = v.searchServices().Find(v.ctx, q); err == nil {
				matches, err = v.withGoodwillCustomer(matches, q)
			}
			return err
		})
	}

	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{Id: q, PageSize: pageSize, PageToken: token})
	// Ignore the error that q is not a valid order ID, or that the user may not find orders.
	if findersErr := g.Wait(); err == nil || slices.Contains([]string{"id", "role", "key"}, detailOf(err).GetField()) {
		err = findersErr
	}

	rows, _ = mapConcurrently(matches, func(m search.Match) (searchResult, error) { return v.searchResult(m), nil })
	return v.appendOrders(rows, res), res, err
}

// withGoodwillCustomer adds the customer with the given ID, if they have a wallet with a random name and no other record.
func (v *visit) withGoodwillCustomer(matches []search.Match, id string) ([]search.Match, error) {
	isFound := slices.ContainsFunc(matches, func(m search.Match) bool { return m.Kind == "customer" })
	isValidID := ledger.CheckID("customer", id) == nil
	if isFound || !isValidID || !v.CanSee("customer") {
		return matches, nil
	}

	wallets, err := v.assignedWallets(id)
	if len(wallets) == 0 {
		return matches, err
	}

	// The customer's page lists those wallets.
	matches = slices.DeleteFunc(matches, func(m search.Match) bool { return m.Kind == "wallet" && slices.Contains(wallets, m.ID) })
	return slices.Insert(matches, 0, search.Match{Kind: "customer", ID: id, Name: id, Description: "goodwill credit"}), nil
}

func (v *visit) searchResult(m search.Match) searchResult {
	kind := capitalize(strings.Replace(m.Kind, "budget", "campaign", 1))
	to := v.To(strings.Replace(m.Kind, "charge", "order", 1), "id", m.ID)
	row := searchResult{Kind: kind, ID: m.Name, To: to, Description: capitalize(v.Plain(m.Description))}

	switch m.Kind {
	case "member":
		row.Kind, row.To = "Team member", v.To("customer", "id", m.ID)
	case "wallet":
		row.ID = v.Label(m.ID)
	case "code":
		res, _ := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: m.ID}) // without it, the row stays that of a code
		row.secret = res.GetCoupon().GetKind() != cofferv1.CodeKind_CODE_KIND_SHARED
		if !isGiftCard(res.GetCoupon()) {
			break
		}

		w, _ := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: res.GetCoupon().GetBudget()})
		card := cardRowOf(res.GetCoupon(), w.GetWallet())
		row.Kind, row.Description = "Gift card", capitalize(card.State)
		if card.Wallet != nil {
			row.Description += ", with " + money.Text(card.Wallet.GetBalanceMinor(), card.Wallet.GetCurrency())
		}
	}
	return row
}

// appendOrders adds a row for each order and charge in res that has none yet.
func (v *visit) appendOrders(rows []searchResult, res *cofferv1.FindReservationsResponse) []searchResult {
	add := func(kind, id, description string) {
		if !slices.ContainsFunc(rows, func(r searchResult) bool { return r.Kind == kind && r.ID == id }) {
			rows = append(rows, searchResult{Kind: kind, ID: id, To: v.To("order", "id", id), Description: description})
		}
	}
	for _, r := range res.GetReservations() {
		add("Order", r.GetOrderId(), "Paid by "+v.NameUsed(r.GetBudget(), r.GetCodeId()))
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
		add("Charge", j.GetJobId(), "Charged to "+v.NameOf(j.GetWallet()))
	}
	return rows
}
