package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// changeAndReuseCode raises the uses of a code, pauses it, and brings its text back in another campaign.
func changeAndReuseCode(s *solo) {
	for _, year := range []string{"first", "second"} {
		campaign := s.ownBudget(year, plenty, &cofferv1.CreateBudgetRequest{Buckets: 2})
		create := &cofferv1.CreateCodeRequest{Budget: campaign, Code: s.topic, Terms: &cofferv1.CodeTerms{Uses: new(int64(1))}}
		created, _ := sendOnce(s.operator, (*api).CreateCode, create)
		id := created.GetCoupon().GetCodeId()
		order := func(name string, accepted bool) {
			buyer := s.another(year + "-" + name)
			request := buyer.reserveRequest("", 50)
			request.Code, request.CodeType = s.topic, cofferv1.CodeType_CODE_TYPE_COUPON
			if !accepted {
				mustFail(s.agent, (*api).Reserve, request, ledger.CodeRefused)
				return
			}
			must(s.agent, (*api).Reserve, request)
			must(s.agent, (*api).Commit, buyer.commitRequest("", 0))
			buyer.received[campaign] = 50
		}
		update := func(request *cofferv1.UpdateCodeRequest) {
			s.until("an update", func() bool {
				_, refused := sendOnce(s.operator, (*api).UpdateCode, request, ledger.ApprovalRequired)
				return refused == ""
			})
		}
		order("early", true)
		order("late", false)
		update(&cofferv1.UpdateCodeRequest{CodeId: id, Uses: new(int64(5))})
		order("again", true)
		update(&cofferv1.UpdateCodeRequest{CodeId: id, Paused: new(true)})
		order("paused", false)
		sum := read(s.agent, (*api).GetCodeRedemptions, &cofferv1.GetCodeRedemptionsRequest{Budget: campaign})
		if sum.GetRedemptions() != 2 {
			s.abort("%s counts %v, want 2 redemptions", campaign, sum)
		}
		must(s.operator, (*api).RevokeCode, &cofferv1.RevokeCodeRequest{CodeId: id})
	}
}
