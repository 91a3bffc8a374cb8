package views

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxCardCodes is the most codes of a gift card that are searched for its holder.
const maxCardCodes = 128

// CustomerWallet returns the wallet that has a customer's ID as its name, with the grants of [Views.Budget]. If no budget
// has that name, it returns the customer's goodwill wallet. Most customers have neither, which one round of reads shows.
func (s *Views) CustomerWallet(ctx context.Context, tenant, customer string) (wallet *Budget, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		goodwill := r.Get(s.keys.GoodwillWallet(tenant, customer))

		wallet, err = s.ownWallet(r, ledger.ParseBudget(tenant, customer), customer)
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

// ownWallet returns the wallet that has a customer's name, unless it is somebody else's gift card. A shop numbers both its
// cards and its customers, and customer 17 must not spend card 17 without its code.
func (s *Views) ownWallet(r kv.Reader, id ledger.BudgetID, customer string) (*Budget, error) {
	codesRead := r.Range(s.keys.CodesOf(id, coupon.GiftCard).All(), kv.RangeOptions{Limit: maxCardCodes})

	wallet, err := s.currentWallet(r, id)
	if err != nil {
		return nil, err
	}
	entries, _, err := codesRead.Wait()
	if err != nil {
		return nil, err
	}

	beganAsCard := len(entries) > 0 && wallet.BecameCard == nil
	if !beganAsCard {
		return wallet, nil
	}

	codes, err := schema.Codes.ResolveAll(s.keys, r, entries)
	if err != nil {
		return nil, err
	}

	namesCustomer := func(c coupon.Code) bool { return c.Holder == customer && c.State != coupon.Revoked }
	if !slices.ContainsFunc(codes, namesCustomer) {
		return nil, &ledger.Rejection{Code: ledger.BudgetNotFound, Field: "wallet", Value: id.String(), Message: "is a gift card, and no store credit"}
	}
	return wallet, nil
}

func (s *Views) currentWallet(r kv.Reader, id ledger.BudgetID) (*Budget, error) {
	budget, bucket, err := s.readWallet(r, id)
	if err != nil {
		return nil, err
	}

	wallet := &Budget{Budget: *budget, Buckets: []ledger.Bucket{*bucket}}
	return wallet, s.makeCurrent(r, wallet, nextGrants)
}
