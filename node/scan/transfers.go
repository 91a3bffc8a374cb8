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
}

// RegionStore stores the other regions and the pending transfers to them. *regions.Regions implements it.
type RegionStore interface {
	// All returns the other regions by name.
	All(ctx context.Context) (map[string]region.Region, error)
	// Due returns up to n of a tenant's transfers that are due for delivery.
	Due(ctx context.Context, tenant string, n int) ([]region.Pending, error)
	// Arrived marks a transfer as delivered.
	Arrived(ctx context.Context, m region.Pending) error
	// Failed schedules a retry of a transfer.
	Failed(ctx context.Context, m region.Pending, reason string) error
	// Shares returns every region's share of a budget, the local share first.
	Shares(ctx context.Context, id ledger.BudgetID) ([]region.Share, error)
	// Heard stores the share that a region has reported.
	Heard(ctx context.Context, id ledger.BudgetID, v region.Share) error
	// Answered records the result of a call to a region. reason is the error message, or empty on success.
	Answered(ctx context.Context, name, reason string) error
	// GiveLimit transfers capacity of a global limit to another region.
	GiveLimit(ctx context.Context, tenant, name, to string, amount int64) error
	// TakeLimit accepts capacity of a global limit from another region. totalSent is the total that the region has
	// sent so far.
	TakeLimit(ctx context.Context, tenant, name, from string, totalSent int64) error
}

const (
	// regionCallTimeout limits each call to another region.
	regionCallTimeout  = 10 * time.Second
	maxConcurrentSends = 16
)

// NewTransfers returns a dedicated scanner that delivers transfers to other regions until they are confirmed. After a
// crash, the next leader resends the pending ones.
func NewTransfers(cfg WorkConfig, idx WorkIndex, store RegionStore, remote RegionCaller, log zerolog.Logger) (*Work, error) {
	s := transferSender{store: store, settings: optional[settingStore](store), remote: remote}
	return newExternalWork("transfers", regions.LaneTransfer, s.sendDue, cfg, idx, log)
}

// transferSender delivers transfers to other regions.
type transferSender struct {
	store    RegionStore
	settings settingStore // nil if store records no takeovers
	remote   RegionCaller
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
		if s.settings != nil && region.Drained(shares, transfer.To) {
			return s.settings.CompleteByTakeover(ctx, transfer)
		}
	}
	return errors.Join(sharesErr, s.store.Failed(ctx, transfer, err.Error()))
}
