package console

import (
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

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
	if customer, err := v.goodwillCustomer(r); customer != "" || err != nil {
		return customer, err
	}
	return v.walletCustomer(r.GetBudget())
}

// goodwillCustomer returns the customer whose randomly named wallet a request is about. Nothing leads from such a wallet to
// its customer, except the reason that the console has stored for the request, until an erasure.
func (v *visit) goodwillCustomer(r *cofferv1.Approval) (string, error) {
	id := strings.Trim(formKeySuffix.FindString(r.GetId()), ", )")
	if id == "" {
		return "", nil
	}

	reason, err := v.server.Privacy().Reason(v.ctx, v.Tenant, id)
	if err != nil || reason == nil || len(reason.Budgets) == 0 {
		return "", v.storeError(err)
	}

	customer := reason.Budgets[0]
	wallets, err := v.assignedWallets(customer)
	if !slices.Contains(wallets, r.GetBudget()) {
		return "", err
	}
	return customer, nil
}
