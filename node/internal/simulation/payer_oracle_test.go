package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	verdictUnpaid    = cofferv1.OrderVerdict_ORDER_VERDICT_UNPAID
	verdictShip      = cofferv1.OrderVerdict_ORDER_VERDICT_SHIP
	verdictUnderpaid = cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID
	verdictOverpaid  = cofferv1.OrderVerdict_ORDER_VERDICT_OVERPAID
	verdictReview    = cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW

	returnWallets = cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN
	keepWallets   = cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP
)

// standing returns how much of a payment the customer has not got back.
func (p *payer) standing(payment *bankPayment) int64 {
	left := payment.amount
	for _, r := range p.reversals {
		switch {
		case r.GetPaymentId() != payment.id:
		case r.AmountMinor == nil:
			return 0
		default:
			left -= r.GetAmountMinor()
		}
	}
	return max(0, left)
}

// excess returns how much more the customer has given than the goods of the verdict's revision cost.
func (p *payer) excess() int64 {
	given := p.spent[p.campaign] + p.spent[p.card]
	for _, payment := range p.payments {
		given += p.standing(payment)
	}
	return given - p.price()
}

// price returns what the goods of the verdict's revision cost, with the accepted differences.
func (p *payer) price() int64 {
	if p.told.GetVerdictRevision() == 0 {
		return 0
	}
	return p.prices[p.told.GetVerdictRevision()] - p.waived
}

// returnable returns the most that a reversal of a payment may give back to the campaign and the card.
func (p *payer) returnable(payment *bankPayment, wallets cofferv1.ReversalWallets) map[string]int64 {
	switch {
	case p.standing(payment) > 0 || p.excess() >= 0:
		return nil
	case wallets == keepWallets:
		return map[string]int64{p.campaign: p.spent[p.campaign]}
	default:
		return p.spent
	}
}

// check compares the order with what the customer has given. It knows no rule about what a payment buys.
func (p *payer) check(mayReturn map[string]int64) {
	before := p.spent
	p.until("the order to reflect every message", p.look)
	for budget, spent := range before {
		if returned := spent - p.spent[budget]; returned > mayReturn[budget] {
			p.abort("%d have returned to %s, and at most %d were asked for", returned, budget, mayReturn[budget])
		}
	}

	if p.waived > p.accepted.shortfall || -p.waived > p.accepted.excess {
		p.abort("the order has waived %d, but the operator has accepted %+v", p.waived, p.accepted)
	}

	excess, difference := p.excess(), p.told.GetDifferenceMinor()
	isTrue := map[cofferv1.OrderVerdict]bool{
		verdictUnpaid:    excess == 0 && p.told.GetVerdictRevision() == 0,
		verdictShip:      excess == 0,
		verdictUnderpaid: excess < 0 && difference == -excess,
		verdictOverpaid:  excess > 0 && difference == excess,
	}
	if !isTrue[p.told.GetVerdict()] {
		p.abort("the customer has given %+d against the price, but the order is %v", excess, p.told)
	}

	var got, want []string
	for _, c := range p.ownCases() {
		got = append(got, fmt.Sprint(c.GetKind(), " ", c.GetAmountMinor()))
	}
	if difference != 0 {
		want = append(want, fmt.Sprint(strings.TrimPrefix(p.told.GetVerdict().String(), "ORDER_VERDICT_"), " ", difference))
	}
	if !slices.Equal(got, want) {
		p.abort("the open cases are %q, want %q", got, want)
	}
}

// look reads the order and the balances. It returns false while a message awaits its turn or an approval.
func (p *payer) look() bool {
	request := &cofferv1.GetOrderRequest{OrderId: p.id}
	res := read(p.agent, (*api).GetOrder, request)
	p.told, p.waived, p.spent = res.GetOrder(), res.GetWaivedMinor(), map[string]int64{}
	for _, budget := range []string{p.campaign, p.card} {
		b := p.balances(budget)
		p.spent[budget] = b.GetCommittedMinor() - b.GetReversedMinor()
	}

	for _, r := range p.reversals {
		if !slices.ContainsFunc(res.GetRefunds(), func(o *cofferv1.OrderRefund) bool { return o.GetRefundId() == r.GetReversalId() }) {
			return false
		}
	}
	for _, r := range res.GetRefunds() {
		if r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_WAITING {
			return false
		}
	}

	settled := len(res.GetPayments()) == len(p.payments) && p.told.GetVerdict() != verdictReview
	return settled && proto.Equal(res, read(p.agent, (*api).GetOrder, request))
}

func (s *solo) ownCases() []*cofferv1.Case {
	return read(s.operator, (*api).ListCases, &cofferv1.ListCasesRequest{OrderId: s.id, State: cofferv1.CaseState_CASE_STATE_OPEN}).GetCases()
}

func resolveFact(c *api, ctx context.Context, r *cofferv1.ResolveFactRequest) (*cofferv1.ResolveFactResponse, error) { //nolint:revive // the shape of a method expression
	return c.ResolveFact(ctx, r.GetSource(), r.GetEventId(), r.GetReason())
}
