package views

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// CustomerWallet returns the wallet that has a customer's ID as its name, with the grants of [Views.Budget]. If no budget
// has that name, it returns the customer's goodwill wallet. Most customers have neither, which one round of reads shows.
func (s *Views) CustomerWallet(ctx context.Context, tenant, customer string) (wallet *Budget, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		goodwill := r.Get(s.keys.GoodwillWallet(tenant, customer))

		wallet, err = s.currentWallet(r, ledger.ParseBudget(tenant, customer))
		if !errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}) {
			return err
		}

		name, assigned, readErr := goodwill.Wait()
		if readErr != nil || !assigned {
			return cmp.Or(readErr, err)
		}
		wallet, err = s.currentWallet(r, ledger.ParseBudget(tenant, string(name)))
		return err
	})
	return wallet, err
}

func (s *Views) currentWallet(r kv.Reader, id ledger.BudgetID) (*Budget, error) {
	budget, bucket, err := s.readWallet(r, id)
	if err != nil {
		return nil, err
	}

	wallet := &Budget{Budget: *budget, Buckets: []ledger.Bucket{*bucket}}
	return wallet, s.makeCurrent(r, wallet, nextGrants)
}
