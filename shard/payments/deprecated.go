package payments

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Look is the former name of [Payments.PollDue].
//
// Deprecated: Use PollDue.
func (p *Payments) Look(ctx context.Context, tenant string, n int) (done int, err error) {
	return p.PollDue(ctx, tenant, n)
}

// Keep is the former name of [Payments.ExtendHolds].
//
// Deprecated: Use ExtendHolds.
func (p *Payments) Keep(ctx context.Context, holds []schema.DueKey) error {
	return p.ExtendHolds(ctx, holds)
}
