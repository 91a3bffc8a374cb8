package server

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// walletFinder finds the wallet that a caller names. If no budget has the name, it is the ID of a customer, whose goodwill
// wallet has a random name.
type walletFinder struct{ store *store.Store }

// findWallet returns a wallet with all of its grants.
func (f walletFinder) findWallet(ctx context.Context, name string) (*views.Budget, error) {
	id := ledger.ParseBudget(tenantOf(ctx), name)
	if r := checkBudget(id); r != nil {
		return nil, r
	}

	wallet, notFound := f.store.Wallet(ctx, id)
	if !errors.Is(notFound, &ledger.Rejection{Code: ledger.BudgetNotFound}) || !f.findsGoodwill(ctx) {
		return wallet, notFound
	}

	assigned, err := f.store.Privacy.AssignedWallets(ctx, tenantOf(ctx), name)
	if err != nil || len(assigned) == 0 {
		return nil, cmp.Or(err, notFound)
	}
	return f.store.Wallet(ctx, ledger.ParseBudget(tenantOf(ctx), assigned[0]))
}

// findAssigned returns the wallets with random names that a customer has, one for each currency.
func (f walletFinder) findAssigned(ctx context.Context, customer string) (wallets []*views.Budget, _ error) {
	if !f.findsGoodwill(ctx) {
		return nil, nil
	}

	names, err := f.store.Privacy.AssignedWallets(ctx, tenantOf(ctx), customer)
	for _, name := range names {
		wallet, err := f.store.Wallet(ctx, ledger.ParseBudget(tenantOf(ctx), name))
		switch {
		case err == nil:
			wallets = append(wallets, wallet)
		case !views.NamesNoWallet(err): // a name is chosen before its wallet is created
			return nil, err
		}
	}
	return wallets, err
}

// findRequested returns the wallet that a GetWallet asks for.
func (f walletFinder) findRequested(ctx context.Context, m *cofferv1.GetWalletRequest) (*views.Budget, error) {
	name, currency := m.GetWallet(), m.GetCurrency()
	if r := ledger.CheckUnit("currency", currency); r != nil && currency != "" {
		return nil, r
	}

	if !m.GetOfCustomer() {
		wallet, err := f.findWallet(ctx, name)
		mayHaveAnother := currency != "" && (views.NamesNoWallet(err) || err == nil && wallet.Currency != currency)
		if !mayHaveAnother {
			return wallet, err
		}
	}

	wallet, err := f.findStoreCredit(ctx, name, currency)
	if err == nil && currency != "" && wallet.Currency != currency {
		return nil, &ledger.Rejection{
			Code: ledger.BudgetNotFound, Field: "wallet", Value: name, Message: "is not in " + currency + ", and no customer with that ID has a wallet in it",
			Instead: "create one (coffer wallet create --of-customer)",
		}
	}
	return wallet, err
}

// customerWallets is the store, or a view of a cart in it.
type customerWallets interface {
	CustomerWallet(ctx context.Context, tenant, customer, currency string) (*views.Budget, error)
}

// findBudget is like findWallet for a customer's store credit. It takes fewer reads and round trips, and skips a gift card
// that only has the customer's name. The result lacks some grants. It may be nil, or have another currency.
func (f walletFinder) findBudget(ctx context.Context, source customerWallets, name, currency string) (*views.Budget, error) {
	id := ledger.ParseBudget(tenantOf(ctx), name)
	if r := checkBudget(id); r != nil {
		return nil, r
	}

	wallet, err := source.CustomerWallet(ctx, tenantOf(ctx), name, currency)
	if isGoodwill := err == nil && wallet.ID != id; isGoodwill && !f.findsGoodwill(ctx) {
		return nil, nil
	}
	return wallet, err
}

// findStoreCredit returns the wallet that findBudget chooses, with all of its grants.
func (f walletFinder) findStoreCredit(ctx context.Context, customer, currency string) (*views.Budget, error) {
	wallet, err := f.findBudget(ctx, f.store, customer, currency)
	if err != nil {
		return nil, err
	}
	if wallet == nil {
		return nil, &ledger.Rejection{Code: ledger.BudgetNotFound, Field: "wallet", Value: customer, Message: "does not exist"}
	}
	return f.store.Wallet(ctx, wallet.ID)
}

// findsGoodwill reports whether the caller may get a wallet of another name. A key's restriction was checked against the
// name in the request.
func (f walletFinder) findsGoodwill(ctx context.Context) bool {
	return !callerFrom(ctx).key.Restricted()
}
