package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxActs is the number of a code's latest acts that History returns.
const maxActs = 100

// Log stores an act, unless the store's format is too old for that.
func (s *Store) Log(tx kv.Tx, a *coupon.Act) {
	if s.db.KnownFormat() >= schema.Format10 {
		schema.CodeLog.Put(s.keys, tx, nil, a)
	}
}

// History returns the latest acts on a code, oldest first.
func (s *Store) History(ctx context.Context, tenant, id string) (acts []coupon.Act, err error) {
	ofCode := schema.CodeLog.Prefix(s.keys, tenant, id).All()
	err = s.db.Read(ctx, func(r kv.Reader) error {
		acts, err = schema.CodeLog.DecodeAll(s.keys, r.Range(ofCode, kv.RangeOptions{Limit: maxActs, Reverse: true}))
		return err
	})

	slices.Reverse(acts)
	return acts, err
}
