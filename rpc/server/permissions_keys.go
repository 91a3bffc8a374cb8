package server

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// checkRestriction rejects a request unless it names some budgets, all of which the key covers.
func (g *requestGuard) checkRestriction(ctx context.Context, k *apikeys.Key, request any) error {
	budgets, err := g.budgetsOf(ctx, request)
	if err != nil {
		return err
	}
	switch m := request.(type) {
	case *cofferv1.ListBudgetsRequest, *cofferv1.ListWalletsRequest:
		return nil // see listBudgets
	case *cofferv1.GetReportRequest:
		budgets = reportedBudgets(k, &m.Scope)
	case *cofferv1.ExportRequest:
		if m.GetDataset() == cofferv1.ExportDataset_EXPORT_DATASET_SALES {
			return auth.KeyDenied(k, "may not read whole orders")
		}
		budgets = reportedBudgets(k, &m.Scope)
	case *cofferv1.StatementRequest:
		if m.GetTotalBy() != "" { // see checkResponse
			return auth.KeyDenied(k, "may not read the attributes of charges and orders")
		}
	case *cofferv1.ListRefusalsRequest:
		if m.GetCustomer() != "" {
			return auth.KeyDenied(k, "may not list a customer's refusals")
		}
	}
	if len(budgets) == 0 || slices.ContainsFunc(budgets, func(id ledger.BudgetID) bool { return !k.Covers(id) }) {
		return auth.KeyDenied(k, fmt.Sprintf("is restricted to the budgets %q and the funders %q", k.Budgets, k.Funders))
	}
	for f := range setFields(request) {
		if f.FullName() == "coffer.v1.GrantRequest.order_id" {
			return auth.KeyDenied(k, "may not settle what an order owes")
		}
		if f.FullName() == "coffer.v1.GrantRequest.campaign" {
			return auth.KeyDenied(k, "may not have a campaign pay for a grant")
		}
		if f.FullName() == "coffer.v1.CreateWalletRequest.of_customer" {
			return auth.KeyDenied(k, "may not create a wallet under a random name")
		}
		if f.FullName() == "coffer.v1.Discount.automatic" {
			return auth.KeyDenied(k, "may not make a discount automatic, because that changes the price of every cart")
		}
		if f.FullName() == "coffer.v1.Discount.funders" {
			return auth.KeyDenied(k, "may not name the funders of a discount, because that charges others")
		}
		if f.Name() == "limits" || isUncheckedRequest(f.Message()) {
			return auth.KeyDenied(k, fmt.Sprintf("may not set the field %s, which can affect other budgets", f.Name()))
		}
	}
	return nil
}

// isUncheckedRequest reports whether a nested message, as in a preview, is the request of a call that restricted keys may
// not make. m may be nil.
func isUncheckedRequest(m protoreflect.MessageDescriptor) bool {
	if m == nil {
		return false
	}
	if _, isRequest := rolesByRequest()[m.FullName()]; !isRequest {
		return false
	}
	for procedure, row := range procedures.All() {
		if row.Keys == procedures.AnyKey && procedures.Method(procedure).Input().FullName() == m.FullName() {
			return false
		}
	}
	return true
}

// reportedBudgets returns the budget or the funder of a report. It defaults to the key's only one.
func reportedBudgets(k *apikeys.Key, scope **cofferv1.ReportScope) []ledger.BudgetID {
	if *scope == nil {
		*scope = &cofferv1.ReportScope{}
	}
	switch s, all := *scope, coveredBy(k); {
	case s.GetBudget() != "":
		return []ledger.BudgetID{ledger.ParseBudget(k.Tenant, s.GetBudget())}
	case slices.Contains(k.Funders, s.GetFunder()):
		return []ledger.BudgetID{{Tenant: k.Tenant, Funder: s.GetFunder()}}
	case s.GetFunder() != "" || len(all) > 1:
		return nil
	case all[0].IsZero():
		s.Funder = all[0].Funder
		return all
	default:
		s.Budget = all[0].String()
		return all
	}
}

// coveredBy returns the budgets of a restricted key, and then its funders as IDs without a key.
func coveredBy(k *apikeys.Key) (ids []ledger.BudgetID) {
	for _, name := range k.Budgets {
		ids = append(ids, ledger.ParseBudget(k.Tenant, name))
	}
	for _, funder := range k.Funders {
		ids = append(ids, ledger.BudgetID{Tenant: k.Tenant, Funder: funder})
	}
	return ids
}

// checkResponse withholds a response about another budget, in case a handler ignores the budget that was checked. It
// removes the attributes of orders, because the customers are the tenant's and not the funder's.
func checkResponse(k *apikeys.Key, response any) error {
	for f, v := range setFields(response) {
		if m := f.Message(); m != nil && m.Fields().ByName("attributes") != nil {
			v.Message().Clear(m.Fields().ByName("attributes"))
		}
		namesBudget := f.Kind() == protoreflect.StringKind && (f.Name() == "budget" || f.Name() == "wallet")
		if namesBudget && !k.Covers(ledger.ParseBudget(k.Tenant, v.String())) {
			return auth.KeyDenied(k, "does not cover all budgets of the response")
		}
	}
	return nil
}

// listBudgets lists the budgets or wallets that the caller may see.
func listBudgets(ctx context.Context, st *store.Store, kind ledger.BudgetKind, p db.Page) ([]views.Budget, string, error) {
	by := callerFrom(ctx)
	if by.key.Restricted() {
		return st.BudgetsAmong(ctx, coveredBy(by.key), kind, p)
	}

	if kind == ledger.KindWallet {
		return st.Wallets(ctx, by.tenant, p)
	}
	return st.Budgets(ctx, by.tenant, p)
}
