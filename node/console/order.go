package console

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// chargeBenefit is the benefit key that marks a wallet charge.
const chargeBenefit = "$job"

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

// ordersData is the template data of the order list.
type ordersData struct {
	Budget, State, Age, Attribute string
	Budgets                       []string
	States                        []string
	Ages                          any
	Incomplete                    bool // older orders may be missing, because the index is still being built
	Archived                      bool // older orders are in the archive
	listPage[orderRow]
}

func (v *visit) orders() (*page, error) {
	d := &ordersData{Budget: v.arg("budget"), State: v.arg("state"), Age: v.arg("age"), Attribute: v.arg("with"), States: orderStates, Ages: ages}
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
	} else if d.Budget == "" {
		if len(d.Budgets) == 0 {
			return p, nil
		}
		d.Budget = d.Budgets[max(0, slices.IndexFunc(budgets.GetBudgets(), hasOrders))]
	}
	if req.Budget = d.Budget; d.Budget != "" {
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

// orderData is the template data of the order page.
type orderData struct {
	*cofferv1.ExplainOrderResponse
	Summary    orderSummary // empty for a charge
	IsCharge   bool
	Attributes map[string]string
	Timeline   []timelineRow
	Budgets    []string // budgets with entries for the order
	Entries    int      // number of ledger entries
}

func (v *visit) order() (*page, error) {
	id := v.arg("id")
	res, err := v.explainOrder(id)
	if err != nil {
		return nil, err
	}
	d := &orderData{ExplainOrderResponse: res, Attributes: map[string]string{}, Timeline: timelineRows(res.GetTimeline(), res.GetReservations())}
	seen := map[string]bool{}
	for _, r := range res.GetReservations() { // empty if all of the order's commands were rejected
		maps.Copy(d.Attributes, r.GetAttributes())
	}
	for _, e := range res.GetTimeline() {
		d.IsCharge = d.IsCharge || e.GetBenefitKey() == chargeBenefit
		if e.GetEntry() == nil {
			continue
		}
		d.Entries++
		if b := e.GetEntry().GetBudget(); !seen[b] {
			seen[b] = true
			d.Budgets = append(d.Budgets, b)
		}
	}
	p := &page{Title: "Order " + id, Area: "Orders", Name: "order", Data: d, CLI: "coffer order explain " + shellQuote(id)}
	if d.IsCharge {
		p.Title, p.CLI = "Charge "+id, "coffer job explain "+shellQuote(id)
		return p, nil
	}

	d.Summary, err = v.orderSummary(id)
	d.Summary.OpenCases = v.caseLinks(res.GetOpenCaseIds())
	return p, err
}

// explainOrder is like ExplainOrder, but also finds an order without benefits, which has no history.
func (v *visit) explainOrder(id string) (*cofferv1.ExplainOrderResponse, error) {
	res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: id})
	if err == nil || ignoreNotFound(err) != nil {
		return res, err
	}

	if _, missing := v.reservations.GetOrder(v.ctx, &cofferv1.GetOrderRequest{OrderId: id}); missing != nil {
		return nil, cmp.Or(ignoreNotFound(missing), err)
	}
	return &cofferv1.ExplainOrderResponse{OrderId: id}, nil
}

// reservation returns the reservation that the request parameters id, benefit and attempt identify.
func (v *visit) reservation() (*cofferv1.Reservation, error) {
	return v.reservationOf(v.arg("id"), v.arg("benefit"), v.arg("attempt"))
}

func (v *visit) reservationOf(order, benefit, attempt string) (*cofferv1.Reservation, error) {
	res, err := v.reservations.GetReservation(v.ctx, &cofferv1.GetReservationRequest{OrderId: order, BenefitKey: benefit})
	if err != nil {
		return nil, err
	}
	for _, r := range res.GetAttempts() {
		if strconv.FormatUint(uint64(r.GetAttempt()), 10) == attempt {
			return r, nil
		}
	}
	return nil, notFoundError("This benefit of the order has no such attempt.")
}
