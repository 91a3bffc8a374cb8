package console

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// requestCustomer returns the customer of a request's order or wallet, or "" if there is none that the user may see.
func (v *visit) requestCustomer(r *cofferv1.Approval) (string, error) {
	switch {
	case !v.CanSee("customer"):
		return "", nil
	case r.GetOrderId() != "":
		res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: r.GetOrderId()})
		return newOrderPage(res).Attributes[customerAttribute], ignoreElsewhere(err)
	case r.GetBudget() == "":
		return "", nil
	}

	if _, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: r.GetBudget()}); err != nil {
		return "", nil //nolint:nilerr // a campaign has no customer, and the request can be decided without one
	}

	res, err := v.approvals.GetApproval(v.ctx, &cofferv1.GetApprovalRequest{ApprovalId: r.GetApprovalId()})
	if res.GetCustomer() != "" || err != nil {
		return res.GetCustomer(), err
	}
	return v.walletCustomer(r.GetBudget())
}
