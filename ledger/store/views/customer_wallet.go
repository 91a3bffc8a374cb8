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

// WalletRows reads the rows of a wallet. Its rejections are those of [CheckWallet].
type WalletRows func(ledger.BudgetID) (*ledger.Budget, *ledger.Bucket, error)

// CustomerWallet returns a customer's wallet in a currency, with the grants of [Views.Budget]. If there is none, or currency
// is empty, it returns the customer's first wallet: the one that has the customer's ID as its name, or else the first with
// a random name. Most customers have no wallet, which one round of reads shows.
func (s *Views) CustomerWallet(ctx context.Context, tenant, customer, currency string) (wallet *Budget, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		rows := func(id ledger.BudgetID) (*ledger.Budget, *ledger.Bucket, error) { return s.readWallet(r, id) }
		wallet, err = s.ReadCustomerWallet(r, rows, tenant, customer, currency)
		return err
	})
	return wallet, err
}

// ReadCustomerWallet is like CustomerWallet within a transaction.
func (s *Views) ReadCustomerWallet(r kv.Reader, rows WalletRows, tenant, customer, currency string) (*Budget, error) {
	fits := func(w *Budget) bool { return currency == "" || w.Currency == currency }
	id := ledger.ParseBudget(tenant, customer)

	waits := kv.IsSynchronous(r) || s.IsNear != nil && s.IsNear()
	linksRead := mayRead(waits, func() kv.Rows { return r.Range(s.keys.GoodwillWallets(tenant, customer), kv.RangeOptions{}) })
	codesRead := mayRead(waits, func() kv.Rows {
		return r.Range(s.keys.CodesOf(id, coupon.GiftCard).All(), kv.RangeOptions{Limit: maxCardCodes})
	})

	first, noWallet := s.currentWallet(r, rows, id)
	if noWallet == nil {
		first, noWallet = s.ownWallet(r, first, codesRead, customer)
	}
	if noWallet == nil && fits(first) || noWallet != nil && !NamesNoWallet(noWallet) {
		return first, noWallet
	}

	links, _, err := linksRead.wait()
	if err != nil {
		return nil, err
	}

	// A wallet gets the link of its currency only if no other has that currency, so this link can come first.
	for _, key := range [...]schema.Key{s.keys.GoodwillWalletIn(tenant, customer, currency), s.keys.GoodwillWallet(tenant, customer)} {
		i := slices.IndexFunc(links, func(link kv.KeyValue) bool { return bytes.Equal(link.Key, key) })
		if i < 0 {
			continue
		}

		switch linked, err := s.currentWallet(r, rows, ledger.ParseBudget(tenant, string(links[i].Value))); {
		case NamesNoWallet(err): // its creation has not followed
		case err != nil:
			return nil, err
		case fits(linked) || first == nil:
			return linked, nil
		}
	}
	return first, noWallet
}

// possibleRead is a range read whose result may not be needed.
type possibleRead struct {
	issued kv.Rows
	issue  func() kv.Rows
}

// mayRead issues a read at once, which can save a round trip, or waits until it is needed.
func mayRead(waits bool, issue func() kv.Rows) possibleRead {
	if waits {
		return possibleRead{issue: issue}
	}
	return possibleRead{issued: issue()}
}

func (p possibleRead) wait() ([]kv.KeyValue, bool, error) {
	if p.issued != nil {
		return p.issued.Wait()
	}
	return p.issue().Wait()
}

// CheckWallet rejects a budget that is nil, because it does not exist, or that is no wallet.
func CheckWallet(id ledger.BudgetID, budget *ledger.Budget) *ledger.Rejection {
	switch {
	case budget == nil:
		return ledger.BudgetMissing(id)
	case budget.Kind != ledger.KindWallet:
		return notAWallet(budget)
	}
	return nil
}

// NamesNoWallet reports whether err says that no budget has a name, or only a campaign.
func NamesNoWallet(err error) bool {
	r, rejected := errors.AsType[*ledger.Rejection](err)
	return rejected && (r.Code == ledger.BudgetNotFound || r.Code == ledger.BudgetKindMismatch)
}

// ownWallet returns the wallet that has a customer's name, unless it is somebody else's gift card. A shop numbers both its
// cards and its customers, and customer 17 must not spend card 17 without its code.
func (s *Views) ownWallet(r kv.Reader, wallet *Budget, codesRead possibleRead, customer string) (*Budget, error) {
	if beganAsWallet := wallet.Codeless || wallet.BecameCard != nil; beganAsWallet {
		return wallet, nil
	}

	entries, _, err := codesRead.wait()
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		return wallet, nil
	}

	codes, err := schema.Codes.ResolveAll(s.keys, r, entries)
	if err != nil {
		return nil, err
	}

	namesCustomer := func(c coupon.Code) bool { return c.Holder == customer && c.State != coupon.Revoked }
	if !slices.ContainsFunc(codes, namesCustomer) {
		return nil, &ledger.Rejection{Code: ledger.BudgetNotFound, Field: "wallet", Value: wallet.ID.String(), Message: "is a gift card, and no store credit"}
	}
	return wallet, nil
}

func (s *Views) currentWallet(r kv.Reader, rows WalletRows, id ledger.BudgetID) (*Budget, error) {
	budget, bucket, err := rows(id)
	if err != nil {
		return nil, err
	}

	wallet := &Budget{Budget: *budget, Buckets: []ledger.Bucket{*bucket}}
	return wallet, s.makeCurrent(r, wallet, nextGrants)
}
