package simulation

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (s *solo) redemptionRequest(wallet, code string, amount int64, currency string) *cofferv1.RedeemCodeRequest {
	return &cofferv1.RedeemCodeRequest{
		Wallet: wallet, IdempotencyKey: s.key("code"), Code: code, AmountMinor: amount, Currency: currency,
		Attributes: map[string]string{"customer": s.id},
	}
}

// refundRedemption refunds a redemption whose credits are partly spent, undoes that, and then both refunds and voids a part.
func refundRedemption(s *solo) {
	campaign, wallet := s.ownBudget("campaign", 1000, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3)}), s.ownWallet(nil)
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "REFUND-CREDITS"})

	order := must(s.agent, (*api).RedeemCode, s.redemptionRequest(wallet, "REFUND-CREDITS", 200, currency)).GetOrderId()
	paid := s.openAccount(order)
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 50))
	s.received[wallet] = 50

	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: order, RefundId: "all", Everything: true})
	s.expectFunds(campaign, 1000, 0)
	s.expectCredits(wallet, -50, nil)

	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: order, RefundId: "all", Undo: true})
	s.expectCredits(wallet, 150, map[string]int64{"code": 150})

	approved(s.agent, (*api).Reverse, &cofferv1.ReverseRequest{OrderId: order, BenefitKey: "credits", RefundId: "part", AmountMinor: 30})
	must(s.operator, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("void"), Grant: s.key("code"), AmountMinor: new(int64(30))})
	paid.received[campaign] = 170
	s.expectFunds(campaign, 830, 0)
	s.expectCredits(wallet, 120, map[string]int64{"code": 120})
}

// withdrawRedemption withdraws a redemption that waits for approval, unless the approver is faster.
func withdrawRedemption(s *solo) {
	const amount = guardedFunds + 1
	campaign := s.ownBudget("campaign", amount, &cofferv1.CreateBudgetRequest{Currency: guardedCurrency})
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "LARGE-CREDITS"})

	wallet := s.topic + "-wallet"
	must(s.operator, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: guardedCurrency})
	s.budgets[wallet] = &budget{}

	request := s.redemptionRequest(wallet, "LARGE-CREDITS", amount, guardedCurrency)
	send(s.operator, (*api).RedeemCode, request, ledger.ApprovalRequired)

	s.until("the request to end", func() bool {
		open := read(s.operator, (*api).ListApprovals, &cofferv1.ListApprovalsRequest{State: cofferv1.ApprovalState_APPROVAL_STATE_OPEN, PageSize: 1000})
		for _, r := range open.GetApprovals() {
			if r.GetId() == request.GetIdempotencyKey() {
				send(s.operator, withdraw, r, ledger.ApprovalIllegalState, ledger.ApprovalChanged)
				return false
			}
		}

		granted := read(s.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet().GetBalanceMinor()
		return s.balances(campaign).GetAvailableMinor() == amount-granted
	})

	hash := sha256.Sum256([]byte(request.GetIdempotencyKey()))
	s.openAccount(fmt.Sprintf("redemption-%x", hash[:12])).received[campaign] = read(s.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet().GetBalanceMinor()
}

func withdraw(c *api, ctx context.Context, r *cofferv1.Approval) (*cofferv1.Approval, error) { //nolint:revive // the shape of a method expression
	return c.Reject(ctx, r.GetApprovalId(), r.GetVersion(), "sent by mistake")
}
