package scan

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
)

// RegionCaller calls the ledgers of other regions. Implementations must be safe for concurrent use.
type RegionCaller interface {
	// Take sends a transfer to another region, which takes the funds into its share. It is idempotent, and only a nil
	// error confirms delivery.
	Take(ctx context.Context, to region.Region, m *region.Pending) error
	// Share returns a region's share of a budget.
	Share(ctx context.Context, target region.Region, id ledger.BudgetID) (region.Share, error)
	// Sync is like Share, but the other region first applies the changes made in the region that sourceRegion names.
	Sync(ctx context.Context, target region.Region, id ledger.BudgetID, sourceRegion string) (region.Share, error)
	// History returns a region's share of a budget at each of several times.
	History(ctx context.Context, target region.Region, id ledger.BudgetID, times []time.Time) (region.History, error)
}

const (
	// regionCallTimeout limits each call to another region.
	regionCallTimeout  = 10 * time.Second
	maxConcurrentSends = 16
)

// NewTransfers returns a dedicated scanner that delivers transfers to other regions until they are confirmed. After a
// crash, the next leader resends the pending ones.
func NewTransfers(cfg WorkConfig, idx WorkIndex, store *regions.Regions, remote RegionCaller, log zerolog.Logger) (*Work, error) {
	s := transferSender{store: store, remote: remote}
	return newExternalWork("transfers", regions.LaneTransfer, s.sendDue, cfg, idx, log)
}

// transferSender delivers transfers to other regions.
type transferSender struct {
	store  *regions.Regions
	remote RegionCaller
}

// sendDue attempts up to n of a tenant's transfers. It is a Handler.
func (s transferSender) sendDue(ctx context.Context, tenant string, n int) (int, error) {
	due, err := s.store.Due(ctx, tenant, n)
	if err != nil || len(due) == 0 {
		return 0, err
	}

	otherRegions, err := s.store.All(ctx)
	if err != nil {
		return 0, err
	}

	var g errgroup.Group
	g.SetLimit(maxConcurrentSends)
	for _, transfer := range due {
		g.Go(func() error { return s.send(ctx, otherRegions, transfer) })
	}
	return len(due), g.Wait()
}

// send makes one attempt to deliver a transfer. If the attempt fails but no funds remain in transit, the transfer is
// complete anyway. That happens in two cases: the receiver took over the funds while this region was presumed lost,
// or the receiver is lost and its share was taken over.
func (s transferSender) send(ctx context.Context, otherRegions map[string]region.Region, transfer region.Pending) error {
	to, ok := otherRegions[transfer.To]
	err := error(regions.NotFound(transfer.To))
	if ok {
		callCtx, cancel := context.WithTimeout(ctx, regionCallTimeout)
		err = s.remote.Take(callCtx, to, &transfer)
		cancel()
	}
	switch {
	case err == nil:
		return s.store.Arrived(ctx, transfer)
	case ctx.Err() != nil:
		return errors.Join(ctx.Err(), err)
	}
	shares, sharesErr := s.store.Shares(ctx, transfer.Budget)
	if sharesErr == nil && !slices.ContainsFunc(region.Add(shares).InTransit, func(w region.Move) bool { return w.From == transfer.From && w.To == transfer.To }) {
		if errors.Is(err, &ledger.Rejection{Code: ledger.InsufficientBudget}) { // the receiver already has the funds
			return s.store.Arrived(ctx, transfer)
		}
		if region.Drained(shares, transfer.To) {
			return s.store.CompleteByTakeover(ctx, transfer)
		}
	}
	return errors.Join(sharesErr, s.store.Failed(ctx, transfer, err.Error()))
}
