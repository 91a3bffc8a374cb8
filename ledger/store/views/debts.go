package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Debts lists the facts of a tenant's orders that owe money, oldest debt first.
func (s *Views) Debts(ctx context.Context, tenant string, page db.Page) (debts []fact.Row, next string, err error) {
	return db.List[fact.Row]{
		Name: "debts/" + tenant, Range: schema.Debts.Prefix(s.keys, tenant).All(),
		Read: db.Rows(s.db, schema.Facts, nil), Weight: func(*fact.Row) int { return 256 },
	}.Page(ctx, s.db, page)
}
