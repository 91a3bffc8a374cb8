package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Debts lists the facts of a tenant's orders that owe money, oldest debt first.
func (s *Views) Debts(ctx context.Context, tenant string, page db.Page) (debts []fact.Row, next string, err error) {
	return s.listFacts(ctx, "debts/"+tenant, schema.Debts.Prefix(s.keys, tenant), page)
}

// Collections is like Debts for the orders that have money to collect.
func (s *Views) Collections(ctx context.Context, tenant string, page db.Page) (open []fact.Row, next string, err error) {
	return s.listFacts(ctx, "collections/"+tenant, schema.Collections.Prefix(s.keys, tenant), page)
}

func (s *Views) listFacts(ctx context.Context, name string, index schema.Key, page db.Page) ([]fact.Row, string, error) {
	return db.List[fact.Row]{
		Name: name, Range: index.All(),
		Read: db.Rows(s.db, schema.Facts, nil), Weight: func(*fact.Row) int { return 256 },
	}.Page(ctx, s.db, page)
}
