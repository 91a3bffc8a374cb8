package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// refundToGiftCard pays with a card that has a bonus. Refunds restore the card's own value first, and then the bonus.
func refundToGiftCard(s *solo) {
	const code, value, bonus = "CARD-6T4N-2Q8H", 500, 300
	card := s.ownWallet(nil)
	s.give(card, "value", &cofferv1.GrantRequest{AmountMinor: value})
	s.give(card, "bonus", &cofferv1.GrantRequest{AmountMinor: bonus, Priority: 1})
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: card, Code: code})
	request := s.reserveRequest("", 1000)
	request.Code, request.CodeType, request.UpTo = code, cofferv1.CodeType_CODE_TYPE_GIFT_CARD, true
	must(s.agent, (*api).Reserve, request)
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	s.expectCredits(card, 0, nil)

	part := s.between(1, value+bonus-1)
	approved(s.agent, (*api).Reverse, s.refundRequest("part", part))
	s.expectCredits(card, part, map[string]int64{"bonus": max(0, part-value)})
	if s.chance(50) {
		must(s.agent, (*api).Reinstate, s.reinstateRequest("part"))
		s.expectCredits(card, 0, nil)
		part = 0
	}
	approved(s.agent, (*api).Reverse, s.refundRequest("rest", value+bonus-part))
	s.expectCredits(card, value+bonus, map[string]int64{"bonus": bonus})
}

// refundByLine returns a quoted order piece by piece. The pieces must add up to exactly what was paid.
func refundByLine(s *solo) {
	const funds = 2000
	budget := s.ownBudget("budget", funds, &cofferv1.CreateBudgetRequest{})
	shoes, paid := s.buyShoesAndSocks(budget)
	line := func(id string, units int64) *cofferv1.RefundLine {
		return &cofferv1.RefundLine{LineId: id, Quantity: units}
	}
	one := approved(s.agent, (*api).Reverse, s.refundRequest("one", 0, line("shoes", 1))).GetAmountMinor()
	if off := 3*one - shoes; max(off, -off) > 3 {
		s.abort("one of three pairs of shoes returned %d of %d", one, shoes)
	}
	s.expectFunds(budget, funds-paid+one, 0)
	mustFail(s.agent, (*api).Reverse, s.refundRequest("too many", 0, line("shoes", 3)), ledger.RefundExceedsCommit)
	mustFail(s.agent, (*api).Reverse, s.refundRequest("too much", paid-one+1), ledger.RefundExceedsCommit)
	must(s.agent, (*api).Reinstate, s.reinstateRequest("one"))
	s.expectFunds(budget, funds-paid, 0)

	approved(s.agent, (*api).Reverse, s.refundRequest("goodwill", s.between(1, 50)))
	increase := s.commitRequest("more", s.between(1, 100))
	increase.Increase = true
	must(s.agent, (*api).Commit, increase)
	approved(s.agent, (*api).Reverse, s.refundRequest("all", 0, line("shoes", 3), line("socks", 2)))
	s.expectFunds(budget, funds, 0)
	for _, l := range read(s.agent, explainOrder, s.id).GetReservations()[0].GetAllocation().GetLines() {
		for _, f := range l.GetFunders() {
			if f.GetPaidMinor() == 0 || f.GetRefundedMinor() != f.GetPaidMinor() {
				s.abort("everything was returned, but a funder of the %s has %v", l.GetLineId(), f)
			}
		}
	}
}

// buyShoesAndSocks pays for a quote, for a new one, or for half of it. It returns the shoes' part and the total.
func (s *solo) buyShoesAndSocks(budget string) (shoes, paid int64) {
	const socks = 300
	rounding := cofferv1.Rounding(s.between(0, 4))
	quote := func(shoes int64) *cofferv1.Quote {
		return &cofferv1.Quote{
			Rounding: rounding,
			Lines:    []*cofferv1.QuoteLine{{LineId: "shoes", Quantity: 3, AmountMinor: shoes}, {LineId: "socks", Quantity: 2, AmountMinor: socks}},
			Funders:  []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 2}, {FunderId: "shop", Weight: 1}},
		}
	}
	shoes = s.between(500, 800)
	reserve, commit := s.reserveRequest(budget, shoes+socks), s.commitRequest("", shoes+socks)
	reserve.Quote = quote(shoes)
	switch s.rng.IntN(3) {
	case 0:
		shoes -= 100
		commit.Quote, commit.AmountMinor = quote(shoes), new(shoes+socks)
	case 1:
		shoes /= 2
		commit.AmountMinor = new(shoes + socks/2)
	}
	must(s.agent, (*api).Reserve, reserve)
	must(s.agent, (*api).Commit, commit)
	return shoes, commit.GetAmountMinor()
}

// refundAfterClosing returns goods of two campaigns that have closed. One names a budget for its refunds.
func refundAfterClosing(s *solo) {
	sink := s.ownBudget("sink", 300, &cofferv1.CreateBudgetRequest{Buckets: 3})
	named := s.refundToClosedBudget("named", sink)
	s.expectFunds(named, 400, 0)
	s.expectFunds(sink, 550, 0)
	must(s.operator, (*api).DefundBudget, &cofferv1.DefundBudgetRequest{Budget: sink, AmountMinor: 549, Currency: currency, IdempotencyKey: s.key("spent")})
	mustFail(s.agent, (*api).Reinstate, s.reinstateRequest("r"), ledger.InsufficientBudget)
	// No single bucket of the sink has enough now.
	must(s.operator, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: sink, AmountMinor: 299, Currency: currency, IdempotencyKey: s.key("refilled")})
	must(s.agent, (*api).Reinstate, s.reinstateRequest("r"))
	s.received[named] += 250
	s.expectFunds(sink, 50, 0)

	unnamed := s.refundToClosedBudget("unnamed", "")
	s.expectFunds(unnamed, 650, 0)
}

// refundToClosedBudget spends 600 of a new budget of 1000, closes it, and refunds 250.
func (s *solo) refundToClosedBudget(name, sink string) (budget string) {
	budget = s.ownBudget(name, 1000, &cofferv1.CreateBudgetRequest{Policy: &cofferv1.BudgetPolicy{ReversalSink: sink}})
	s.benefit = name
	must(s.agent, (*api).Reserve, s.reserveRequest(budget, 600))
	must(s.operator, (*api).CloseBudget, &cofferv1.CloseBudgetRequest{Budget: budget, IdempotencyKey: s.key("close " + name)})
	late := s.reserveRequest(budget, 1)
	late.BenefitKey += "-late"
	mustFail(s.agent, (*api).Reserve, late, ledger.BudgetClosedCode)
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	must(s.agent, (*api).Reverse, s.refundRequest("r", 250))
	s.received[budget] = 350
	return budget
}
