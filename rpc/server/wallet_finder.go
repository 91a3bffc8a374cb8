package server

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// walletFinder finds the wallet that a caller names. If no budget has the name, it is the ID of a customer, whose goodwill
// wallet has a random name.
type walletFinder struct {
	reads     Reader
	customers customerReader // may be nil
	privacy   *privacy.Store // may be nil
}

// customerReader is a Reader that looks for a budget and a goodwill wallet at once.
type customerReader interface {
	CustomerWallet(ctx context.Context, tenant, customer string) (*views.Budget, error)
}

var _ customerReader = (*audit.Auditor)(nil)

func newWalletFinder(deps *Deps) walletFinder {
	return walletFinder{reads: deps.Reader, customers: optional[customerReader](deps.Reader), privacy: deps.Privacy}
}

// findWallet returns a wallet with all of its grants.
func (f walletFinder) findWallet(ctx context.Context, name string) (*views.Budget, error) {
	return f.find(ctx, name, f.reads.Wallet)
}

// findBudget is like findWallet for a customer's store credit. It takes fewer reads and round trips, and skips a gift card
// that only has the customer's name. The result lacks some grants, and may be a campaign or nil.
func (f walletFinder) findBudget(ctx context.Context, name string) (*views.Budget, error) {
	id := ledger.ParseBudget(tenantOf(ctx), name)
	if f.customers == nil || checkBudget(id) != nil {
		return f.find(ctx, name, f.reads.Budget)
	}

	wallet, err := f.customers.CustomerWallet(ctx, tenantOf(ctx), name)
	if isGoodwill := err == nil && wallet.ID != id; isGoodwill && !f.findsGoodwill(ctx) {
		return nil, nil
	}
	return wallet, err
}

// findStoreCredit returns the wallet that findBudget chooses, with all of its grants.
func (f walletFinder) findStoreCredit(ctx context.Context, customer string) (*views.Budget, error) {
	wallet, err := f.findBudget(ctx, customer)
	if err != nil {
		return nil, err
	}
	if wallet == nil {
		return nil, &ledger.Rejection{Code: ledger.BudgetNotFound, Field: "wallet", Value: customer, Message: "does not exist"}
	}
	return f.reads.Wallet(ctx, wallet.ID)
}

func (f walletFinder) find(
	ctx context.Context, name string, read func(context.Context, ledger.BudgetID) (*views.Budget, error),
) (*views.Budget, error) {
	id := ledger.ParseBudget(tenantOf(ctx), name)
	if r := checkBudget(id); r != nil {
		return nil, r
	}

	wallet, notFound := read(ctx, id)
	if !errors.Is(notFound, &ledger.Rejection{Code: ledger.BudgetNotFound}) || !f.findsGoodwill(ctx) {
		return wallet, notFound
	}

	goodwill, err := f.privacy.AssignedWallet(ctx, tenantOf(ctx), name)
	if err != nil || goodwill == "" {
		return nil, cmp.Or(err, notFound)
	}
	return read(ctx, ledger.ParseBudget(tenantOf(ctx), goodwill))
}

// findsGoodwill reports whether the caller may get a wallet of another name. A key's restriction was checked against the
// name in the request.
func (f walletFinder) findsGoodwill(ctx context.Context) bool {
	return f.privacy != nil && !callerFrom(ctx).key.Restricted()
}
