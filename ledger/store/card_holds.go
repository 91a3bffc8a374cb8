package store

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// maxCardReleases is the number of holds that one transaction ends.
const maxCardReleases = 256

// RevokeCode is like [coupons.Store.Revoke], and also ends the holds of a gift card. If it fails, repeat it.
func (s *Store) RevokeCode(ctx context.Context, tenant, id, reason string) (code *coupons.View, replayed bool, err error) {
	code, replayed, err = s.Coupons.Revoke(ctx, tenant, id, reason)
	if err == nil && code.Kind == coupon.GiftCard {
		err = s.endRevokedHolds(ctx, code.Budget)
	}
	return code, replayed, err
}

// endRevokedHolds releases the holds that the revoked codes of a wallet have taken, and all its holds if it has no other
// code. Those can no longer be spent, but a thief's cart that kept 50 of a card of 80 would leave only 30 to the owner's
// new code.
func (s *Store) endRevokedHolds(ctx context.Context, wallet ledger.BudgetID) error {
	holds, err := s.holdsOfCard(ctx, wallet)
	if err != nil {
		return err
	}

	holds, err = s.revokedAmong(ctx, wallet, holds)
	if err != nil {
		return err
	}

	var releases []*ledger.Command
	for _, h := range holds {
		releases = append(releases, &ledger.Command{Op: ledger.OpRelease, Key: h.key, Attempt: h.attempt, ID: ownid.Revocation})
	}

	for page := range slices.Chunk(releases, maxCardReleases) {
		results, err := s.Apply(ctx, []ledger.BucketID{{Budget: wallet}}, page)
		if err != nil {
			return err
		}

		for _, res := range results {
			// The hold may have ended in another way since it was read.
			if res.Err != nil && db.Rejection(res.Err).Code != ledger.IllegalState {
				return res.Err
			}
		}
	}
	return nil
}

// cardHold is an open hold of a gift card. codeID is empty if its call has named the wallet.
type cardHold struct {
	key     ledger.OrderKey
	attempt uint32
	codeID  string
}

// holdsOfCard returns the open holds of a wallet. No index lists them without a delay, so it adds up the wallet's entries,
// of which a gift card has few.
func (s *Store) holdsOfCard(ctx context.Context, wallet ledger.BudgetID) ([]cardHold, error) {
	held := map[cardHold]int64{}
	for page, more := (db.Page{Size: db.MaxPageSize}), true; more; more = page.Token != "" {
		entries, next, err := s.Views.Entries(ctx, wallet, nil, page)
		if err != nil {
			return nil, err
		}
		page.Token = next

		for _, e := range entries {
			h := cardHold{ledger.OrderKey{Tenant: wallet.Tenant, Order: e.Order, Benefit: e.Benefit}, e.Attempt, e.CodeID}
			held[h] += e.Delta.Reserved
			if held[h] == 0 {
				delete(held, h)
			}
		}
	}
	return slices.SortedFunc(maps.Keys(held), compareHolds), nil
}

func compareHolds(a, b cardHold) int {
	return cmp.Or(cmp.Compare(a.key.Order, b.key.Order), cmp.Compare(a.key.Benefit, b.key.Benefit))
}

// revokedAmong returns those holds of a wallet that a revocation has stopped.
func (s *Store) revokedAmong(ctx context.Context, wallet ledger.BudgetID, holds []cardHold) (revoked []cardHold, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		row := r.Get(s.keys.Budget(wallet))
		codes, err := db.Gather(r, holds, func(r kv.Reader, h cardHold) (*coupon.Code, error) {
			if h.codeID == "" {
				return nil, nil
			}
			return schema.Codes.Get(s.keys, r, s.keys.Code(wallet.Tenant, h.codeID))
		})
		if err != nil {
			return err
		}
		card, err := views.AwaitBudget(row, wallet)
		if err != nil {
			return err
		}

		revoked = nil
		for i, code := range codes {
			if card.Revoked || code != nil && code.State == coupon.Revoked {
				revoked = append(revoked, holds[i])
			}
		}
		return nil
	})
	return revoked, err
}
