package coupons

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// End returns when the code stops paying, or zero. That is at the latest when its campaign ends, or when the credits
// of a gift card expire.
func (v *View) End() time.Time {
	own, payer := v.Expires(), ledger.Later(v.CardEnds, v.CampaignEnds) // a code has only one of them
	if own.IsZero() || !payer.IsZero() && payer.Before(own) {
		return payer
	}
	return own
}

// maxWalletCodes bounds the codes of one gift card that are compared, including those that were replaced.
const maxWalletCodes = 128

// CodesOfCard returns the codes that a gift card has or had. It returns none for any other wallet.
func CodesOfCard(keys *schema.Keys, r kv.Reader, wallet ledger.BudgetID) ([]coupon.Code, error) {
	entries, _, err := r.Range(keys.CodesOf(wallet, coupon.GiftCard).All(), kv.RangeOptions{Limit: maxWalletCodes}).Wait()
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	return schema.Codes.ResolveAll(keys, r, entries)
}

// CurrentCard returns the newest code of a wallet that is not withdrawn, or else its newest. It returns nil if the wallet
// is no gift card.
func (s *Store) CurrentCard(r kv.Reader, wallet ledger.BudgetID) (*View, error) {
	codes, err := CodesOfCard(s.keys, r, wallet)
	if err != nil || len(codes) == 0 {
		return nil, err
	}

	current := &codes[0]
	for i := range codes {
		if supersedes(&codes[i], current) {
			current = &codes[i]
		}
	}
	return s.viewUses(r, s.db.Now(), current)
}

func supersedes(a, b *coupon.Code) bool {
	if a.IsWithdrawn() != b.IsWithdrawn() {
		return b.IsWithdrawn()
	}
	return a.Created.After(b.Created)
}

// viewCard completes the view of a gift card.
func (s *Store) viewCard(r kv.Reader, now time.Time, v *View) (err error) {
	id := ledger.BucketID{Budget: v.Budget}
	row := r.Get(s.keys.Bucket(id))
	if v.Used, err = s.uses(r, v.Code); err != nil {
		return err
	}
	raw, err := db.RequireRow(row, "bucket "+id.String())
	if err != nil {
		return err
	}
	wallet, err := schema.DecodeBucket(id, raw)
	v.CardEnds = wallet.End()
	if v.State.Live() && wallet.Ended(now) {
		v.State = coupon.Expired
	}
	return schema.CorruptIf("bucket "+id.String(), err)
}
