package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxActs is the number of a code's latest acts that History returns.
const maxActs = 100

// Log stores an act.
func (s *Store) Log(tx kv.Tx, a *coupon.Act) {
	schema.CodeLog.Put(s.keys, tx, nil, a)
}

// batchAct returns the next act on a batch.
func (s *Store) batchAct(r kv.Reader, b *coupon.Batch, kind coupon.ActKind, by string) (*coupon.Act, error) {
	a := &coupon.Act{Tenant: b.Budget.Tenant, Code: coupon.BatchLog(b.ID), Time: s.db.Now(), Number: 1, Kind: kind, By: by}

	last, err := schema.CodeLog.DecodeAll(s.keys, s.readLatestActs(r, a.Tenant, a.Code, 1))
	if len(last) > 0 {
		a.Number += last[0].Number
	}
	return a, err
}

func (s *Store) readLatestActs(r kv.Reader, tenant, name string, n int) kv.Rows {
	return r.Range(schema.CodeLog.Prefix(s.keys, tenant, name).All(), kv.RangeOptions{Limit: n, Reverse: true})
}

// History returns the latest acts on a code and, since the code exists, on its batch, oldest first.
func (s *Store) History(ctx context.Context, c *coupon.Code) (acts []coupon.Act, err error) {
	names := []string{c.ID}
	if c.Batch != "" {
		names = append(names, coupon.BatchLog(c.Batch))
	}

	err = s.db.Read(ctx, func(r kv.Reader) error {
		logs, err := db.Gather(r, names, func(r kv.Reader, name string) ([]coupon.Act, error) {
			return schema.CodeLog.DecodeAll(s.keys, s.readLatestActs(r, c.Budget.Tenant, name, maxActs))
		})
		acts = slices.Concat(logs...)
		return err
	})

	acts = slices.DeleteFunc(acts, func(a coupon.Act) bool { return a.Code != c.ID && a.Time.Before(c.Created) })
	slices.Reverse(acts)
	slices.SortStableFunc(acts, func(a, b coupon.Act) int { return a.Time.Compare(b.Time) })
	return acts[max(0, len(acts)-maxActs):], err
}
