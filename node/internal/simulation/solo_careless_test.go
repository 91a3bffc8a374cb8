package simulation

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sendCarelessly sends copies of a request that each lack a field, as chance has it, and then the request itself. The
// copies must be refused. They have no late duplicates, which would repeat the request.
func sendCarelessly[Q proto.Message, R any](s *solo, method func(*api, context.Context, Q) (R, error), request Q, omissions ...func(Q)) R {
	for _, leaveOut := range omissions {
		if s.chance(70) {
			careless := proto.CloneOf(request)
			leaveOut(careless)
			mustFail(s.agent, method, careless, ledger.InvalidArgument)
		}
	}
	return must(s.agent, method, request)
}

// leaveOutFields buys a cart of 1,000 with a coupon of 100 and a free sample, while another tab holds one of 10,000. It then
// pays for work of 30. Its calls leave out fields at random.
func leaveOutFields(s *solo) {
	const code = "LESS-7H3M-2W9K"
	vouchers := s.ownBudget("vouchers", 1000, &cofferv1.CreateBudgetRequest{})
	s.singleUseCode(vouchers, code)

	for i, price := range []int64{1000, 10_000} {
		coupon := &cofferv1.CartBenefit{BenefitKey: s.benefit, Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: price / 10}
		hold := s.cartRequest(uint64(i+1), longHold, coupon)
		hold.Lines = []*cofferv1.PricedLine{{LineId: "tv", PriceMinor: &price}, {LineId: "sample", PriceMinor: new(int64(0))}}

		sendCarelessly(s, (*api).HoldOrder, hold,
			func(r *cofferv1.HoldOrderRequest) { r.Revision = 0 },
			func(r *cofferv1.HoldOrderRequest) { r.Benefits[0].CodeType = 0 },
			func(r *cofferv1.HoldOrderRequest) { r.Lines[1].PriceMinor = nil })
	}

	commit := &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 1, PaymentId: s.id + "-p", AmountMinor: new(int64(900)), Paid: true}
	paid := sendCarelessly(s, (*api).CommitOrder, commit,
		func(r *cofferv1.CommitOrderRequest) { r.Revision = 0 },
		func(r *cofferv1.CommitOrderRequest) { r.AmountMinor = nil },
		func(r *cofferv1.CommitOrderRequest) { r.PaymentId = "" })
	if paid.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP || paid.GetVerdictRevision() != 1 {
		s.abort("the order is %v, want revision 1 to ship", paid)
	}
	s.received[vouchers] = 100

	wallet, job := s.ownWallet(nil), s.another("work")
	s.give(wallet, "pack", &cofferv1.GrantRequest{AmountMinor: 100})
	must(s.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: job.id, Wallet: wallet, AmountMinor: 50, Currency: currency, Ttl: durationpb.New(longHold)})
	sendCarelessly(s, (*api).Settle, &cofferv1.SettleRequest{JobId: job.id, AmountMinor: new(int64(30))},
		func(r *cofferv1.SettleRequest) { r.AmountMinor = nil })
	job.received[wallet] = 30
	s.expectCredits(wallet, 70, nil)
}
