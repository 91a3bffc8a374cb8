package console

import (
	"maps"
	"slices"
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// chargeBenefit is the benefit key that marks a wallet charge.
const chargeBenefit = "$job"

// orderPage is the page of an order or a charge.
type orderPage struct {
	*cofferv1.ExplainOrderResponse
	Summary    orderSummary // empty for a charge
	IsCharge   bool
	Attributes map[string]string
	// Timeline has every event. Story, which reservations do not have, leaves out those of single benefits.
	Timeline, Story []timelineRow
	Refusals        []timelineRow  // what the order's carts were refused, which neither of the two repeats
	Missed          []timelineRow  // the automatic campaigns that its latest cart did not get
	Waiting         []*approvalRow // open requests
	Budgets         []string       // budgets with entries for the order
	Actions         []link
	Entries         int // number of ledger entries
}

func showOrder(v *visit) (*page, error) {
	id := v.arg("id")
	res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: id})
	if err != nil {
		return nil, err
	}

	d := newOrderPage(res)
	p := &page{Title: "Order " + id, Area: "Orders", Name: "order", Data: d, CLI: "coffer order explain " + shellQuote(id)}
	if d.IsCharge {
		p.Title, p.CLI = "Charge "+id, "coffer charge explain "+shellQuote(id)
		return p, nil
	}

	v.keepOldCards(usesOf(res.GetReservations()))

	d.Summary, err = v.orderSummary(id)
	if err != nil {
		return nil, err
	}
	d.Summary.OpenCases = v.caseLinks(res.GetOpenCaseIds())

	if err := d.loadWaiting(v); err != nil {
		return nil, err
	}

	d.Actions = v.orderActions(id, d.Summary)
	if d.Summary.IsOrder() {
		d.Story = withHistory(plainRows(d.Timeline), res.GetHistory())
	} else {
		d.Timeline = withHistory(d.Timeline, res.GetHistory())
	}

	d.Summary.BenefitRows, err = v.readBenefitRows(d.Summary.GetOrder(), res.GetReservations())
	if err != nil {
		return nil, err
	}
	return p, v.readValidity(d.Summary.BenefitRows)
}

// maxWaiting bounds the approval requests that the page of one order reads.
const maxWaiting = 4

// loadWaiting finds the open ones among the order's latest approval requests.
func (d *orderPage) loadWaiting(v *visit) error {
	var read []string
	for _, e := range slices.Backward(d.Timeline) {
		if e.GetAbout() != "approval" || slices.Contains(read, e.GetAboutId()) || len(read) == maxWaiting {
			continue
		}
		read = append(read, e.GetAboutId())

		res, err := v.approvals.GetApproval(v.ctx, &cofferv1.GetApprovalRequest{ApprovalId: e.GetAboutId()})
		if ignoreFailedLookup(err) != nil {
			return err
		}
		if res.GetApproval().GetState() == cofferv1.ApprovalState_APPROVAL_STATE_OPEN {
			d.Waiting = append(d.Waiting, &approvalRow{Approval: res.GetApproval(), Summary: approvalSummary(res.GetApproval())})
		}
	}
	return nil
}

func newOrderPage(res *cofferv1.ExplainOrderResponse) *orderPage {
	d := &orderPage{ExplainOrderResponse: res, Attributes: map[string]string{}}
	for _, row := range timelineRows(res.GetTimeline(), res.GetReservations()) {
		switch row.GetAbout() {
		case "refusal":
			d.Refusals = append(d.Refusals, row)
		case "campaign":
			d.Missed = append(d.Missed, row)
		default:
			d.Timeline = append(d.Timeline, row)
		}
	}

	for _, r := range res.GetReservations() { // an archived order has only these
		maps.Copy(d.Attributes, r.GetAttributes())
	}
	maps.Copy(d.Attributes, res.GetAttributes())

	for _, e := range res.GetTimeline() {
		d.IsCharge = d.IsCharge || e.GetBenefitKey() == chargeBenefit
		if e.GetEntry() == nil {
			continue
		}

		d.Entries++
		if b := e.GetEntry().GetBudget(); !slices.Contains(d.Budgets, b) {
			d.Budgets = append(d.Budgets, b)
		}
	}
	return d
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
