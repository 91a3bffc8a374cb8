package simulation

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// soloAllowance is the maximum of a solo's limit on money.
	soloAllowance = 1000
	// If a seed has approvals, funding more than guardedFunds in guardedCurrency needs one.
	guardedCurrency, guardedFunds = "EUR", 1000
)

// budgetsWithinLimit creates two ample budgets that may spend soloAllowance together. A second limit admits nobody but
// the solo.
func (s *solo) budgetsWithinLimit() (first, second string) {
	invited := s.topic + "-invited"
	must(s.operator, (*api).CreateLimit, &cofferv1.Limit{Limit: s.topic, Currency: currency, Max: new(int64(soloAllowance))})
	must(s.operator, (*api).CreateLimit, &cofferv1.Limit{
		Limit: invited, Currency: currency, By: []string{"customer"}, Max: new(int64),
		Exceptions: []*cofferv1.LimitException{{Attributes: map[string]string{"customer": s.id}, Max: new(int64(2 * soloAllowance))}},
	})
	first = s.ownBudget("first", plenty, &cofferv1.CreateBudgetRequest{Limits: []string{s.topic, invited}})
	second = s.ownBudget("second", plenty, &cofferv1.CreateBudgetRequest{Limits: []string{s.topic}, Buckets: 2})
	return first, second
}

func (s *solo) expectAllowance(want int64) {
	if left := read(s.agent, (*api).GetLimitUsage, &cofferv1.GetLimitUsageRequest{Limit: s.topic}).GetUsage().GetLeft(); left != want {
		s.abort("the limit has %d left, but the customer expects %d", left, want)
	}
}

// spendUpToLimit uses up a limit with two orders. What a refund of one frees, the other can take.
func spendUpToLimit(s *solo) {
	first, second := s.budgetsWithinLimit()
	spent, other := s.between(500, 800), s.another("other")
	must(s.agent, (*api).Reserve, s.reserveRequest(first, spent))
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	rest := other.reserveRequest(second, soloAllowance)
	rest.UpTo = true
	must(s.agent, (*api).Reserve, rest)
	must(s.agent, (*api).Commit, other.commitRequest("", 0))
	s.expectFunds(second, plenty-(soloAllowance-spent), 0)

	increase := other.commitRequest("more", 150)
	increase.Increase = true
	mustFail(s.agent, (*api).Commit, increase, ledger.LimitReachedCode)
	must(s.agent, (*api).Reverse, s.refundRequest("r", 200))
	must(s.agent, (*api).Commit, increase)
	mustFail(s.agent, (*api).Reinstate, s.reinstateRequest("r"), ledger.LimitReachedCode)
	s.received[first], other.received[second] = spent-200, soloAllowance-spent+150
	s.expectAllowance(50)
}

func (s *solo) singleUseCode(budget, text string) (id string) {
	request := &cofferv1.CreateCodeRequest{Budget: budget, Code: text, Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE}
	return must(s.operator, (*api).CreateCode, request).GetCoupon().GetCodeId()
}

func (s *solo) expectUses(codeID string, want int64) {
	if used := read(s.operator, (*api).GetCode, &cofferv1.GetCodeRequest{CodeId: codeID}).GetCoupon().GetUsed(); used != want {
		s.abort("code %s counts %d uses, but the customer expects %d", codeID, used, want)
	}
}

// takeCodeAgain gives a single-use code back twice. The order can take it again only while nobody else has it.
func takeCodeAgain(s *solo) {
	const code = "ONCE-7H3N-5K9T"
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	id := s.singleUseCode(budget, code)
	redeem := func(by *solo) {
		request := by.reserveRequest("", 200)
		request.Code, request.CodeType = code, cofferv1.CodeType_CODE_TYPE_COUPON
		must(s.agent, (*api).Reserve, request)
	}
	redeem(s)
	must(s.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: s.id, BenefitKey: s.benefit})
	approved(s.agent, (*api).Reclaim, &cofferv1.ReclaimRequest{OrderId: s.id, BenefitKey: s.benefit})
	s.expectUses(id, 1)
	must(s.agent, (*api).Reverse, s.refundRequest("r", 200))

	friend := s.another("friend")
	redeem(friend)
	must(s.agent, (*api).Commit, friend.commitRequest("", 0))
	friend.received[budget] = 200
	mustFail(s.agent, (*api).Reinstate, s.reinstateRequest("r"), ledger.LimitReachedCode)
	s.expectUses(id, 1)
}

// fundInParts funds a budget with two amounts that need approval only together.
func fundInParts(s *solo) {
	const part = guardedFunds/2 + 1
	budget := s.ownBudget("budget", part, &cofferv1.CreateBudgetRequest{Currency: guardedCurrency})
	approved(s.operator, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: budget, AmountMinor: part, Currency: guardedCurrency, IdempotencyKey: s.key("second")})
	s.expectFunds(budget, 2*part, 0)
	done := read(s.operator, (*api).ListApprovals, &cofferv1.ListApprovalsRequest{State: cofferv1.ApprovalState_APPROVAL_STATE_DONE, PageSize: 1000})
	wasApproved := slices.ContainsFunc(done.GetApprovals(), func(r *cofferv1.Approval) bool { return r.GetId() == s.key("second") })
	if wasApproved != s.features["approvals"] {
		s.abort("the second part was approved: %t, want %t", wasApproved, !wasApproved)
	}
}

// spellAddress types a guest's address in several ways. The limit gives one use, which a release returns.
func spellAddress(s *solo) {
	created := must(s.operator, (*api).CreateLimit, &cofferv1.Limit{Limit: s.topic, By: []string{"email"}, Max: new(int64(1))})
	budget := s.ownBudget("once", plenty, &cofferv1.CreateBudgetRequest{Limits: []string{s.topic}})
	reserve := func(order *solo, address string) *cofferv1.ReserveRequest {
		m := order.reserveRequest(budget, 100)
		m.Attributes["email"] = address
		return m
	}

	first := s.another("first")
	must(s.agent, (*api).Reserve, reserve(first, "Ann@example.com"))
	if created.GetLimit().GetFoldAddresses() { // the store's format may not be raised yet
		mustFail(s.agent, (*api).Reserve, reserve(s.another("second"), "ANN@example.com"), ledger.LimitReachedCode)
	}

	must(s.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: first.id, BenefitKey: first.benefit})
	must(s.agent, (*api).Reserve, reserve(s, "ann@example.com"))
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	s.received[budget] = 100
	s.expectFunds(budget, plenty-100, 0)
}
