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
		wallet, err = s.customerWallet(r, tenant, customer, r.Get(s.keys.GoodwillWallet(tenant, customer)))
		return err
	})
	return wallet, err
}

// ReadCustomerWallet is like CustomerWallet within a transaction. It looks for a goodwill wallet only if the customer has no
// other, which saves a read or else costs a round trip.
func (s *Views) ReadCustomerWallet(r kv.Reader, tenant, customer string) (*Budget, error) {
	return s.customerWallet(r, tenant, customer, nil)
}

// customerWallet implements CustomerWallet. goodwill is the read of the goodwill wallet's name, or nil if none is issued.
func (s *Views) customerWallet(r kv.Reader, tenant, customer string, goodwill kv.Value) (*Budget, error) {
	wallet, notFound := s.ownWallet(r, ledger.ParseBudget(tenant, customer), customer)
	if !errors.Is(notFound, &ledger.Rejection{Code: ledger.BudgetNotFound}) {
		return wallet, notFound
	}

	if goodwill == nil {
		goodwill = r.Get(s.keys.GoodwillWallet(tenant, customer))
	}
	name, assigned, err := goodwill.Wait()
	if err != nil || !assigned {
		return nil, cmp.Or(err, notFound)
	}
	return s.currentWallet(r, ledger.ParseBudget(tenant, string(name)))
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
