package limits

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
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

// checkBacklog rejects a change of exceptions that another region might never learn of. Regions exchange only a limit's
// latest settings, which cover all exceptions unless those have rows of their own.
func (s *Limits) checkBacklog(tx kv.Tx, shared ledger.BudgetID, old, next *ledger.Limit) error {
	if shared.IsZero() || !next.ExceptionRows {
		return nil
	}

	settingsRead := tx.Get(s.keys.LimitSettings(next.Tenant, next.Name))
	backlog, err := s.readBacklog(tx.Snapshot(), shared, next.Name)
	if err != nil {
		return err
	}
	settings, err := schema.AwaitSettings(settingsRead, next.Name)
	if err != nil {
		return err
	}

	changes := region.LimitChanges(old, next)
	if backlog.Admits(settings, changes) {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.OperationLimit, Field: "exceptions", Value: fmt.Sprint(len(changes.Exceptions())),
		Limit:   fmt.Sprintf("%d unconfirmed changes in this region, or fewer with long subjects", backlog.Max()),
		Message: fmt.Sprintf("exceeds what the other regions of budget %s can catch up on", shared),
		Instead: "send fewer at a time, and wait until all regions have confirmed the earlier ones (coffer region list)",
	}
}

// readBacklog returns this region's backlog of a limit that a shared budget lists.
func (s *Limits) readBacklog(r kv.Reader, shared ledger.BudgetID, limit string) (none region.Backlog, _ error) {
	budgetRead, confirmedRead := r.Get(s.keys.Budget(shared)), r.Get(s.keys.LimitConfirmed(shared.Tenant, limit))
	others, _, err := r.Range(s.keys.Regions().All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return none, err
	}

	raw, err := db.RequireRow(budgetRead, "budget "+shared.String())
	if err != nil {
		return none, err
	}
	budget, err := schema.DecodeBudget(shared, raw)
	if err != nil {
		return none, schema.Corrupt("budget "+shared.String(), err)
	}

	confirmed, _, err := confirmedRead.Wait()
	if err != nil {
		return none, err
	}
	return region.Backlog{Region: budget.Policy.Region, Regions: len(others) + 1, Confirmed: time.UnixMilli(schema.DecodeCount(confirmed))}, nil
}
