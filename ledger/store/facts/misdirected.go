package facts

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// KeepMisdirected stores a fact of [fact.OfMisdirected], unless the order has it already, or has an open fact about the
// same event. reason names the order's region.
func (s *Store) KeepMisdirected(ctx context.Context, f fact.Fact, reason string) error {
	covers := func(r fact.Row) bool { return r.ID == f.ID || r.State.Open() && r.Kind == f.Kind && r.Ref == f.Ref }

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		stored, err := schema.Facts.DecodeAll(s.keys, s.ReadFacts(tx, f.Tenant, f.Order))
		if err != nil || len(stored) >= fact.MaxPerOrder || slices.ContainsFunc(stored, covers) {
			return err
		}

		row := s.newInternal(s.db.Now(), f)
		row.Code, row.Reason = ledger.WrongRegion, reason
		return s.putFact(tx, nil, &row)
	})
}
