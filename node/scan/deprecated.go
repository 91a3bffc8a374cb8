package scan

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// See records a duplicate or rejected command.
//
// Deprecated: Use [Archive.Observe].
func (a *Archive) See(cmd *ledger.Command, reply *ledger.Reply) { a.Observe(cmd, reply) }

// See counts a duplicate command.
//
// Deprecated: Use [Callers.Observe].
func (c *Callers) See(cmd *ledger.Command, reply *ledger.Reply) { c.Observe(cmd, reply) }

// Keep registers a callback that may extend holds.
//
// Deprecated: Use [Expiry.BeforeExpire].
func (e *Expiry) Keep(keep func(context.Context, []schema.DueKey) error) { e.BeforeExpire(keep) }

// Hear fetches and stores one region's share.
//
// Deprecated: Use [Shares.Refresh].
func (s *Shares) Hear(ctx context.Context, id ledger.BudgetID, name string) error {
	return s.Refresh(ctx, id, name)
}
