package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Record stores an activity (a record of an administrative call), replacing any earlier version.
func (s *Reports) Record(ctx context.Context, a *report.Activity) error {
	masker, err := s.coupons.Masker(ctx, a.Tenant, a.Subject)
	if err != nil && !schema.IsCorrupt(err) {
		return err
	}
	a.Subject = masker.Replace(a.Subject)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		schema.Activities.Put(&s.db.Keys, tx, nil, a)
		return nil
	})
}

// Activities calls visit for each of the tenant's activities in the period, oldest first.
func (s *Reports) Activities(ctx context.Context, tenant string, p report.Period, visit func(*report.Activity) error) error {
	keys := &s.db.Keys
	rng := kv.Range{Begin: schema.Activities.Prefix(keys, tenant, p.From), End: schema.Activities.Prefix(keys, tenant, p.Cutoff).All().End}
	return s.db.Scan(ctx, rng, func(rows []kv.KeyValue) error {
		for _, row := range rows {
			a, err := schema.Activities.Decode(keys, row)
			if err == nil {
				err = visit(a)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
