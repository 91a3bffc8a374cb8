package simulation

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// withdrawConsent asks to be erased during a checkout, and afterwards retries the order and returns a part of it.
func withdrawConsent(s *solo) {
	budget, _ := s.budgetsWithinLimit()
	hold := s.reserveRequest(budget, 400)
	hold.Attributes["email"] = "leaving@example.com"
	must(s.agent, (*api).Reserve, hold)

	// A benefit from before the login does not name the customer.
	guest := s.reserveRequest(s.ownBudget("guests", plenty, &cofferv1.CreateBudgetRequest{}), 50)
	guest.BenefitKey, guest.Attributes = "welcome", map[string]string{"email": "leaving@example.com"}
	must(s.agent, (*api).Reserve, guest)
	must(s.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: s.id, BenefitKey: "welcome"})

	must(s.operator, (*api).EraseCustomer, &cofferv1.EraseCustomerRequest{ErasureId: "ticket", Customer: s.id, ThisRegion: true})
	await := func(state cofferv1.ErasureState) {
		s.until(state.String(), func() bool { return read(s.operator, (*api).GetErasure, "ticket").GetState() == state })
	}
	await(cofferv1.ErasureState_ERASURE_STATE_WAITING)
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	await(cofferv1.ErasureState_ERASURE_STATE_COMPLETED)

	must(s.agent, (*api).Reserve, hold)
	must(s.agent, (*api).Reverse, s.refundRequest("r", 100))
	s.received[budget] = 300
	s.expectFunds(budget, plenty-300, 0)
	s.expectAllowance(soloAllowance - 300)

	isOtherRegion := func(r *cofferv1.ExportCustomerResponse) bool {
		return r.GetKind() == "not reached" && strings.HasPrefix(r.GetText(), "region ")
	}
	for name, value := range hold.GetAttributes() {
		request := &cofferv1.ExportCustomerRequest{Attribute: name, Customer: value}
		if left := slices.DeleteFunc(read(s.operator, (*api).ExportCustomer, request), isOtherRegion); len(left) > 0 {
			s.abort("after the erasure, the ledger still knows %v", left)
		}
	}
}
