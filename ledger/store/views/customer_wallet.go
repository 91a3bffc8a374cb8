package views

import (
	"bytes"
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

// CustomerWallet returns a customer's wallet in a currency, with the grants of [Views.Budget]. If there is none, or currency
// is empty, it returns the customer's first wallet: the one that has the customer's ID as its name, or else the first with
// a random name. Most customers have no wallet, which one round of reads shows.
func (s *Views) CustomerWallet(ctx context.Context, tenant, customer, currency string) (wallet *Budget, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		wallet, err = s.customerWallet(r, tenant, customer, currency, s.readLinks(r, tenant, customer))
		return err
	})
	return wallet, err
}

// ReadCustomerWallet is like CustomerWallet within a transaction. It looks for random names only if the customer's ID names
// no wallet in the currency, which saves a read or else costs a round trip.
func (s *Views) ReadCustomerWallet(r kv.Reader, tenant, customer, currency string) (*Budget, error) {
	return s.customerWallet(r, tenant, customer, currency, nil)
}

// readLinks starts reading the random names of a customer's wallets.
func (s *Views) readLinks(r kv.Reader, tenant, customer string) kv.Rows {
	return r.Range(s.keys.GoodwillWallets(tenant, customer), kv.RangeOptions{})
}

// customerWallet implements CustomerWallet. linksRead is the result of readLinks, or nil if that is not issued yet.
func (s *Views) customerWallet(r kv.Reader, tenant, customer, currency string, linksRead kv.Rows) (*Budget, error) {
	fits := func(w *Budget) bool { return currency == "" || w.Currency == currency }

	first, noWallet := s.ownWallet(r, ledger.ParseBudget(tenant, customer), customer)
	if noWallet == nil && fits(first) || noWallet != nil && !NamesNoWallet(noWallet) {
		return first, noWallet
	}

	if linksRead == nil {
		linksRead = s.readLinks(r, tenant, customer)
	}
	links, _, err := linksRead.Wait()
	if err != nil {
		return nil, err
	}

	// A wallet gets the link of its currency only if no other has that currency, so this link can come first.
	for _, key := range [...]schema.Key{s.keys.GoodwillWalletIn(tenant, customer, currency), s.keys.GoodwillWallet(tenant, customer)} {
		i := slices.IndexFunc(links, func(link kv.KeyValue) bool { return bytes.Equal(link.Key, key) })
		if i < 0 {
			continue
		}

		switch linked, err := s.currentWallet(r, ledger.ParseBudget(tenant, string(links[i].Value))); {
		case NamesNoWallet(err): // its creation has not followed
		case err != nil:
			return nil, err
		case fits(linked) || first == nil:
			return linked, nil
		}
	}
	return first, noWallet
}

// NamesNoWallet reports whether err says that no budget has a name, or only a campaign.
func NamesNoWallet(err error) bool {
	return errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}) || errors.Is(err, &ledger.Rejection{Code: ledger.BudgetKindMismatch})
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
