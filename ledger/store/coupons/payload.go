package coupons

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
)

// checkNewPayload reads the approval policy for [CheckNewPayload], if the payload is a discount.
func (s *Store) checkNewPayload(r kv.Reader, campaign *ledger.Budget, payload string) error {
	if !coupon.IsDiscount(payload) {
		return nil
	}

	tenant := campaign.ID.Tenant
	policy, err := approvals.AwaitPolicy(r.Get(s.keys.ApprovalPolicy(tenant)), tenant)
	if err != nil {
		return err
	}
	return CheckNewPayload(policy, campaign, payload)
}

// CheckNewPayload rejects a payload that a creation or an import would give to a code, if only an approved update may set it.
//
// A campaign's 10 % cannot become 100 % without an approval. Neither can it get a new code with {"percent":100}.
func CheckNewPayload(policy *approval.Policy, campaign *ledger.Budget, payload string) error {
	if !policy.GuardsDiscounts(campaign.Currency) || !coupon.IsDiscount(payload) {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "terms.payload", Value: ledger.Excerpt(payload),
		Message: "is a discount, and changes of discounts need approval",
		Instead: "create the code without it, and then update the code; give a batch a campaign of its own",
	}
}
