package scan

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// optional returns dep as T, an interface with methods that a dependency need not have, or nil if dep lacks them. Only
// constructors call it. A released interface cannot gain a method, so each later method is optional.
func optional[T any](dep any) T {
	extended, _ := dep.(T)
	return extended
}

// partitionSkipper is an Orders that knows which partitions have new entries.
type partitionSkipper interface {
	Unread(ctx context.Context) ([]bool, error)
}

// bulkOrders is an Orders that reads several partitions together.
type bulkOrders interface {
	EntriesOf(ctx context.Context, partitions []uint64, before time.Time) (reconciler.Part, []time.Time, error)
}

// bulkVerifier is a Verifier that verifies the new entries of several buckets together.
type bulkVerifier interface {
	VerifyNew(ctx context.Context, ids []ledger.BucketID) ([]audit.Verification, error)
}

// laneSkipper is a WorkIndex that knows which lanes have work.
type laneSkipper interface {
	OccupiedLanes(ctx context.Context, lanes []due.Lane) ([]due.Lane, error)
}

// After a changed signature, the constructors would otherwise choose the fallback without notice.
var (
	_ partitionSkipper = (*reconciler.Reconciler)(nil)
	_ bulkOrders       = (*reconciler.Reconciler)(nil)
	_ bulkVerifier     = (*audit.Auditor)(nil)
	_ laneSkipper      = (*due.Store)(nil)
	_ pageVerifier     = (*audit.Auditor)(nil)
	_ indexedBudgets   = (*views.Views)(nil)
	_ settingStore     = (*regions.Regions)(nil)
	_ demandStore      = (*regions.Regions)(nil)
	_ definitionStore  = (*regions.Regions)(nil)
)
