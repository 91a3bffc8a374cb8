package server

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxWalletRaces is how often another call can take the name that a customer's wallet was to get: once for the first wallet,
// and once for that of its currency.
const maxWalletRaces = 2

// createCustomerWallet returns the customer's wallet in the currency of create, or runs create under a random name.
func (s *creditService) createCustomerWallet(
	ctx context.Context, customer string, create ledger.Command,
) (res *cofferv1.CreateWalletResponse, err error) {
	create = create.Normalize()
	if r := create.Validate(); r != nil {
		return nil, r
	}

	for range 1 + maxWalletRaces {
		res, err = s.tryCustomerWallet(ctx, customer, create)
		if !errors.Is(err, &ledger.Rejection{Code: ledger.IdempotencyConflict}) {
			break
		}
	}
	return res, err
}

func (s *creditService) tryCustomerWallet(ctx context.Context, customer string, create ledger.Command) (*cofferv1.CreateWalletResponse, error) {
	tenant := tenantOf(ctx)

	var name string
	existing, err := s.wallets.findStoreCredit(ctx, customer, create.Currency)
	switch {
	case views.NamesNoWallet(err):
		name, err = s.store.Privacy.AssignWallet(ctx, tenant, customer)
	case err != nil:
	case existing.Currency == create.Currency:
		return &cofferv1.CreateWalletResponse{Wallet: walletOf(existing), Replayed: true}, nil
	default:
		name, err = s.store.Privacy.AssignWalletIn(ctx, tenant, customer, create.Currency)
	}
	if err != nil {
		return nil, err
	}

	create.Budget = ledger.ParseBudget(tenant, name)
	w, res, err := s.runWalletCommand(ctx, create)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateWalletResponse{Wallet: w, Replayed: res.Replayed}, nil
}
