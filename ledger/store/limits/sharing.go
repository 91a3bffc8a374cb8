package limits

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Sharing propagates changes to a limit to all regions of a shared budget that lists it.
type Sharing interface {
	// SharedBudget returns a shared budget that lists the limit, or the zero id.
	SharedBudget(ctx context.Context, tenant, limit string) (ledger.BudgetID, error)
	// Whole replaces the local limit l, in place, with the combined limit of all regions. The caller passes the
	// changed limit to the returned function split, which records the change for the other regions and returns the
	// limit to store locally. If split is nil, l is unchanged and changes stay local.
	Whole(tx kv.Tx, budget ledger.BudgetID, l *ledger.Limit) (split func(next ledger.Limit) *ledger.Limit, err error)
}

// SetSharing sets the Sharing implementation. It must be called before any other method.
func (s *Limits) SetSharing(with Sharing) { s.sharing = with }

func (s *Limits) sharedBudget(ctx context.Context, tenant, name string) (ledger.BudgetID, error) {
	if s.sharing == nil {
		return ledger.BudgetID{}, nil
	}
	return s.sharing.SharedBudget(ctx, tenant, name)
}

// combineRegions is like Sharing.Whole, but it also accepts a limit that is not shared (a zero budget ID), and the
// function that it returns is never nil.
func (s *Limits) combineRegions(tx kv.Tx, shared ledger.BudgetID, l *ledger.Limit) (split func(ledger.Limit) *ledger.Limit, err error) {
	if !shared.IsZero() {
		split, err = s.sharing.Whole(tx, shared, l)
	}
	if split == nil {
		split = func(next ledger.Limit) *ledger.Limit { return &next }
	}
	return split, err
}
