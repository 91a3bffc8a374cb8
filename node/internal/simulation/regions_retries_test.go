package simulation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// retriedCall is a call that creates money, and that its caller repeats in another region.
type retriedCall struct {
	key string
	// send returns the reason of a refusal, or "".
	send func(*agent) ledger.Code
	// funds is what each success adds to the shared campaign.
	funds int64
	// isItsCase recognizes the case that two successes must open.
	isItsCase func(*cofferv1.Case) bool
	// redirected and twice name the outcomes that the simulation counts.
	redirected, twice string

	successes int
}

// cardSale returns the sale of a card, whose code is generated if it is empty.
func cardSale(n int, code string) *retriedCall {
	sale := &cofferv1.SellGiftCardRequest{IdempotencyKey: fmt.Sprint("sale-", n), Code: code, AmountMinor: 5000, Currency: currency}
	var wallet string

	return &retriedCall{
		key: sale.GetIdempotencyKey(), redirected: "redirected sales", twice: "cards sold twice",
		send: func(a *agent) ledger.Code {
			sold, refused := sendOnce(a, (*api).SellGiftCard, sale, ledger.WrongRegion)
			if refused == "" {
				wallet = sold.GetWallet().GetWallet()
			}
			return refused
		},
		isItsCase: func(c *cofferv1.Case) bool { return c.GetKind() == "CARD_SOLD_TWICE" && c.GetBudget() == wallet },
	}
}

func campaignFunding(n int) *retriedCall {
	funding := &cofferv1.FundBudgetRequest{Budget: globalBudget, IdempotencyKey: fmt.Sprint("funding-", n), AmountMinor: 5000, Currency: currency}

	return &retriedCall{
		key: funding.GetIdempotencyKey(), funds: funding.GetAmountMinor(), redirected: "redirected fundings", twice: "fundings made twice",
		send: func(a *agent) ledger.Code {
			_, refused := sendOnce(a, (*api).FundBudget, funding, ledger.WrongRegion)
			return refused
		},
		isItsCase: func(c *cofferv1.Case) bool {
			return c.GetKind() == "FUNDED_TWICE" && strings.Contains(c.GetEvidence(), funding.GetIdempotencyKey())
		},
	}
}

func (call *retriedCall) sendTwice(a *agent) {
	a.pause(0, arrivalPeriod)
	first := a.rng.IntN(len(a.sites))
	call.sendTo(a, a.sites[first])

	// What has made the caller retry may also keep the second region from asking the first.
	second := a.sites[(first+1)%len(a.sites)]
	if a.chance(20) {
		second.isolated.Store(true)
		defer second.isolated.Store(false)
	}
	call.sendTo(a, second)
}

func (call *retriedCall) sendTo(a *agent, s *site) {
	if call.send(a.at(s)) == "" {
		call.successes++
	} else {
		a.note(call.redirected)
	}
}

func addedFunds(calls []*retriedCall) (sum int64) {
	for _, call := range calls {
		sum += call.funds * int64(call.successes)
	}
	return sum
}

// judgeRetries requires a case for exactly those calls that two regions have run. It then sends each other call to all
// regions, which now reach each other.
func (a *agent) judgeRetries(calls []*retriedCall) {
	cases := a.casesOfAllRegions()
	for _, call := range calls {
		hasCase := slices.ContainsFunc(cases, call.isItsCase)
		if call.successes == 0 || hasCase != (call.successes > 1) {
			a.fail(call.key, "%d regions have run it, and the cases are %v", call.successes, cases)
		}
		if hasCase {
			a.note(call.twice)
		}
	}

	for _, call := range calls {
		if call.successes > 1 {
			continue
		}

		accepted := 0
		for _, s := range a.sites {
			if call.send(a.at(s)) == "" {
				accepted++
			}
		}
		if accepted != 1 {
			a.fail(call.key, "%d regions accept it again, want only the one that has run it", accepted)
		}
	}
}

// changeDiscounts changes the shared campaign's discount in one region after another, and returns the last percentage.
func (a *agent) changeDiscounts() (percent float64) {
	for i := range 4 {
		// The pause is longer than the regions' clocks differ, so that the last change is also the latest.
		a.pause(arrivalPeriod/8, arrivalPeriod/4)
		percent = float64(50 - 10*i)

		update := &cofferv1.UpdateBudgetRequest{Budget: globalBudget, IdempotencyKey: fmt.Sprint("discount-", i), Discount: &cofferv1.Discount{Percent: percent}}
		if len(must(a.at(pick(a, a.sites...)), (*api).UpdateBudget, update).GetRegions().GetUnconfirmed()) > 0 {
			a.note("unconfirmed discounts")
		}
	}
	return percent
}

// judgeDiscount requires that every region gives the last discount, and has no case about it.
func (a *agent) judgeDiscount(percent float64) {
	for _, s := range a.sites {
		if got := read(a.at(s), (*api).GetBudget, globalBudget).GetBudget().GetDiscount().GetPercent(); got != percent {
			a.fail(globalBudget, "%s gives %v %%, want %v %%", s.name, got, percent)
		}
	}

	cases := a.casesOfAllRegions()
	if slices.ContainsFunc(cases, func(c *cofferv1.Case) bool { return c.GetKind() == "TERMS_DIFFER" }) {
		a.fail(globalBudget, "its terms agree, and the cases are %v", cases)
	}
}
