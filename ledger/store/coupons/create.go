package coupons

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// makeRoom checks that the store can hold the new code c, and retires former, which had its text and may be nil.
func (s *Store) makeRoom(tx kv.Tx, b *ledger.Budget, former, c *coupon.Code) error {
	if err := s.checkCopyable(tx, c); err != nil {
		return err
	}
	if former != nil {
		return s.retire(tx, b, former, c.ID)
	}
	return nil
}

// retire hands the text of former over to a successor in budget b.
func (s *Store) retire(tx kv.Tx, b *ledger.Budget, former *coupon.Code, successor string) error {
	tenant, now := b.ID.Tenant, s.db.Now()
	earlier, err := db.Gather(tx, former.Lineage(), func(r kv.Reader, id string) (*coupon.Code, error) {
		return s.find(r, tenant, id)
	})
	if err != nil {
		return err
	}
	for i, old := range earlier {
		if old.Budget == b.ID && b.Policy.Region != "" { // regions know a code by its budget and text
			r := coupon.Exists("code", old)
			r.Instead = "use another budget, since regions share this one, or extend the code (coffer code update)"
			return r
		}
		if i == 0 || old.Successor == "" {
			next := *old
			next.State, next.Successor = old.StateAt(now), successor
			schema.Codes.Put(s.keys, tx, old, &next)
		}
	}
	tx.Clear(s.keys.LimitSettings(tenant, region.CodeName(former)))
	tx.ClearRange(s.keys.LimitMoved(tenant, region.CodeName(former)).All())
	return nil
}
