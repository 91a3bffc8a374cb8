package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

const cardsPerTx = 256

// Cards returns, for each wallet, the code that it had at the cutoff, or nil if it was no gift card. A later replacement
// thus leaves the files of a closed month as they were.
func (s *Reports) Cards(ctx context.Context, q Query, wallets []ledger.BudgetID) ([]*coupon.Code, error) {
	return db.ReadEach(ctx, s.db, wallets, cardsPerTx, func(r kv.Reader, wallet ledger.BudgetID) (*coupon.Code, error) {
		codes, err := coupons.CodesOfCard(&s.db.Keys, r, wallet)
		var latest *coupon.Code
		for i := range codes {
			if c := &codes[i]; !c.Created.After(q.Cutoff) && (latest == nil || replaces(c, latest)) {
				latest = c
			}
		}
		return latest, err
	})
}

// replaces reports whether a is a later code of its card than b.
func replaces(a, b *coupon.Code) bool {
	if a.Created.Equal(b.Created) {
		return b.State == coupon.Revoked
	}
	return a.Created.After(b.Created)
}
