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

// endRevokedHolds releases the holds that the revoked codes of a wallet have taken. Those can no longer be spent, but a
// thief's cart that kept 50 of a card of 80 would leave only 30 to the owner's new code.
func (s *Store) endRevokedHolds(ctx context.Context, wallet ledger.BudgetID) error {
	holds, err := s.holdsOfCodes(ctx, wallet)
	if err != nil {
		return err
	}

	revoked, err := s.revokedAmong(ctx, wallet.Tenant, holds)
	if err != nil {
		return err
	}

	var releases []*ledger.Command
	for _, h := range holds {
		if revoked[h.codeID] {
			releases = append(releases, &ledger.Command{Op: ledger.OpRelease, Key: h.key, Attempt: h.attempt, ID: ownid.Revocation})
		}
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

// codeHold is an open hold that a code has taken.
type codeHold struct {
	key     ledger.OrderKey
	attempt uint32
	codeID  string
}

// holdsOfCodes returns the open holds that codes have taken from a wallet. No index lists them without a delay, so it adds
// up the wallet's entries, of which a gift card has few.
func (s *Store) holdsOfCodes(ctx context.Context, wallet ledger.BudgetID) ([]codeHold, error) {
	held := map[codeHold]int64{}
	for page, more := (db.Page{Size: db.MaxPageSize}), true; more; more = page.Token != "" {
		entries, next, err := s.Views.Entries(ctx, wallet, nil, page)
		if err != nil {
			return nil, err
		}
		page.Token = next

		for _, e := range entries {
			h := codeHold{ledger.OrderKey{Tenant: wallet.Tenant, Order: e.Order, Benefit: e.Benefit}, e.Attempt, e.CodeID}
			held[h] += e.Delta.Reserved
			if h.codeID == "" || held[h] == 0 {
				delete(held, h)
			}
		}
	}
	return slices.SortedFunc(maps.Keys(held), compareHolds), nil
}

func compareHolds(a, b codeHold) int {
	return cmp.Or(cmp.Compare(a.key.Order, b.key.Order), cmp.Compare(a.key.Benefit, b.key.Benefit))
}

// revokedAmong reports which of the codes of the holds are revoked, by their IDs.
func (s *Store) revokedAmong(ctx context.Context, tenant string, holds []codeHold) (map[string]bool, error) {
	revoked := map[string]bool{}
	for _, h := range holds {
		revoked[h.codeID] = false
	}
	ids := slices.Collect(maps.Keys(revoked))

	err := s.db.Read(ctx, func(r kv.Reader) error {
		codes, err := db.Gather(r, ids, func(r kv.Reader, id string) (*coupon.Code, error) {
			return schema.Codes.Get(s.keys, r, s.keys.Code(tenant, id))
		})
		for i, code := range codes {
			revoked[ids[i]] = code != nil && code.State == coupon.Revoked
		}
		return err
	})
	return revoked, err
}
