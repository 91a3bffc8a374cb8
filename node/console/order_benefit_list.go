package console

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// orderStates lists the state filters.
var orderStates = []string{"held", "spent", "partly refunded", "refunded", "released", "expired"}

// ages lists the age filters of the order list. Key is the value of the URL parameter, and Name is the label. minAge
// and maxAge are 0 if there is no such bound.
var ages = []struct {
	Key, Name      string
	minAge, maxAge time.Duration
}{
	{"", "any", 0, 0},
	{"1h", "last hour", 0, time.Hour},
	{"1d", "last day", 0, 24 * time.Hour},
	{"old", "older than a day", 24 * time.Hour, 0},
}

// orderRow is an order or a charge in a list.
type orderRow struct {
	*cofferv1.Reservation
	State string
}

// Taken returns what the order holds and has spent, less its refunds.
func (r orderRow) Taken() int64 {
	return r.GetHeldMinor() + r.GetCommittedMinor() - r.GetReversedMinor()
}

// orderRows converts reservations and charges to a common row type.
func orderRows(res *cofferv1.ListReservationsResponse) (out []orderRow) {
	for _, r := range res.GetReservations() {
		out = append(out, orderRow{r, enumLabel(r.GetState())})
	}
	for _, j := range res.GetJobs() {
		out = append(out, orderRow{&cofferv1.Reservation{
			OrderId: j.GetJobId(), BenefitKey: "charged to " + j.GetWallet(), Currency: j.GetCurrency(), AmountMinor: j.GetAmountMinor(), HeldMinor: j.GetHeldMinor(),
			CommittedMinor: j.GetChargedMinor(), ReversedMinor: j.GetRefundedMinor(), CreateTime: j.GetCreateTime(),
		}, enumLabel(j.GetState())})
	}
	return out
}

// benefitList lists the benefits and charges of one campaign, wallet or attribute.
type benefitList struct {
	Budget, State, Age, Attribute string
	Budgets                       []string
	States                        []string
	Ages                          any
	Incomplete                    bool     // older orders may be missing, because the index is still being built
	Archived                      bool     // older orders are in the archive
	Carts                         []string // orders that have the attribute, but no benefit
	listPage[orderRow]
}

func showBenefitList(v *visit) (*page, error) {
	d := &benefitList{Budget: v.arg("budget"), State: v.arg("state"), Age: v.arg("age"), Attribute: v.arg("with"), States: orderStates, Ages: ages}
	p := &page{Title: "Orders", Area: "Orders", Name: "orders", Data: d, CLI: "coffer order list"}
	budgets, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: pageSize})
	if err != nil {
		return nil, err
	}
	for _, b := range budgets.GetBudgets() {
		d.Budgets = append(d.Budgets, b.GetBudget())
	}
	req := &cofferv1.ListReservationsRequest{State: reservationState(d.State), NewestFirst: true, PageSize: pageSize, PageToken: v.arg("page")}
	if d.Attribute != "" {
		name, value, ok := strings.Cut(d.Attribute, "=")
		if !ok {
			return nil, formError("Enter an attribute with its value, such as customer=c-17.")
		}
		req.Attributes, p.CLI = map[string]string{name: value}, p.CLI+" --attribute "+shellQuote(d.Attribute)

		if onlyAttribute := d.Budget+d.State+d.Age+req.GetPageToken() == ""; onlyAttribute {
			d.Carts, err = findCarts(v, name, value)
		}
		if err != nil {
			return nil, err
		}
	} else if d.Budget == "" {
		if len(d.Budgets) == 0 {
			return p, nil
		}
		d.Budget = d.Budgets[max(0, slices.IndexFunc(budgets.GetBudgets(), hasOrders))]
	}

	req.Budget = d.Budget
	if d.Budget != "" {
		p.CLI += " " + shellQuote(d.Budget)
	}
	for _, a := range ages {
		if a.Key != d.Age {
			continue
		}
		if a.minAge > 0 {
			req.OlderThan = durationpb.New(a.minAge)
		}
		if a.maxAge > 0 {
			req.NewerThan = durationpb.New(a.maxAge)
		}
	}
	res, err := v.reservations.ListReservations(v.ctx, req)
	if err != nil {
		return nil, err
	}
	d.listPage, d.Incomplete = newListPage(v, orderRows(res), res.GetNextPageToken()), res.GetIncomplete()
	d.Archived = res.GetArchiveOmitted()
	return p, nil
}

// hasOrders reports whether any order holds or has spent funds of b.
func hasOrders(b *cofferv1.Budget) bool {
	return b.GetBalances().GetReservedMinor() > 0 || b.GetBalances().GetCommittedMinor() > 0
}

// reservationState returns the state for a filter value, or 0 if there is none.
func reservationState(word string) cofferv1.ReservationState {
	for n := range cofferv1.ReservationState_name {
		if s := cofferv1.ReservationState(n); word != "" && enumLabel(s) == word {
			return s
		}
	}
	return 0
}

// OrdersOf returns the URL of the orders of a campaign or wallet, in any state or in one. It is "" if the user may not list them.
func (v *visit) OrdersOf(budget, state string) string {
	if !v.CanSee("orders") {
		return ""
	}
	return v.To("orders", "budget", budget, "state", state)
}
