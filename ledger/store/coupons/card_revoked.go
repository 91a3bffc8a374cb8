package coupons

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MarkRevokedCards brings [ledger.Budget.Revoked] of each wallet in line with its codes, so that a charge need not read
// them. It must follow the transaction's other writes to those wallets and codes. Before format 11, it does nothing.
func MarkRevokedCards(tx kv.Tx, d *db.DB, wallets ...ledger.BudgetID) error {
	if len(wallets) == 0 {
		return nil
	}
	if raised, err := d.AtLeast(tx, schema.Format11).Wait(); err != nil || !raised {
		return err
	}

	changed, err := db.Gather(tx, wallets, func(r kv.Reader, id ledger.BudgetID) (*ledger.Budget, error) {
		return readChangedMark(&d.Keys, r, id)
	})
	if err != nil {
		return err
	}

	for _, wallet := range changed {
		if wallet != nil {
			tx.Set(d.Keys.Budget(wallet.ID), schema.EncodeBudget(wallet))
		}
	}
	return nil
}

// readChangedMark returns a wallet's row with the mark that its codes call for, or nil if it has that already.
func readChangedMark(keys *schema.Keys, r kv.Reader, id ledger.BudgetID) (*ledger.Budget, error) {
	row := r.Get(keys.Budget(id))
	codes, err := CodesOfCard(keys, r, id)
	if err != nil {
		return nil, err
	}
	wallet, err := awaitBudget(row, id)
	if err != nil {
		return nil, err
	}

	revoked := allWithdrawn(codes)
	if wallet.Revoked == revoked {
		return nil, nil
	}
	wallet.Revoked = revoked
	return wallet, nil
}

// allWithdrawn reports whether the result of [CodesOfCard] is that of a gift card whose codes are all withdrawn.
func allWithdrawn(codes []coupon.Code) bool {
	isComplete := len(codes) < maxWalletCodes
	mayPay := func(c coupon.Code) bool { return !c.IsWithdrawn() }
	return len(codes) > 0 && isComplete && !slices.ContainsFunc(codes, mayPay)
}
