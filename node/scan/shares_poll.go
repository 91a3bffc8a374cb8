package scan

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
)

// poll is the result of asking other regions for their shares of one budget. A region that responded without a share
// is in neither list.
type poll struct {
	responses   []region.Share
	unreachable []string
}

// complete reports whether every region that is not drained has responded.
func (p poll) complete(shares []region.Share) bool {
	return !slices.ContainsFunc(p.unreachable, func(name string) bool { return !region.Drained(shares, name) })
}

// addTo completes the stored copies among shares with what only the responses have.
func (p poll) addTo(shares []region.Share) {
	for i := range p.responses {
		report := &p.responses[i]
		if j := slices.IndexFunc(shares, func(s region.Share) bool { return s.Region == report.Region }); j > 0 {
			shares[j].Complete(report)
		}
	}
}

type fetchShare func(ctx context.Context, target region.Region, id ledger.BudgetID) (region.Share, error)

// pollAll polls all regions except those that have already failed to respond in this pass.
func (s *Shares) pollAll(ctx context.Context, id ledger.BudgetID, otherRegions map[string]region.Region) (poll, error) {
	targets := maps.Clone(otherRegions)
	for _, name := range s.unreachable {
		delete(targets, name)
	}
	p, err := s.poll(ctx, id, targets, s.remote.Share)
	s.unreachable = append(s.unreachable, p.unreachable...)
	p.unreachable = s.unreachable
	return p, err
}

func (s *Shares) pollOne(ctx context.Context, id ledger.BudgetID, regionName string) (poll, error) {
	otherRegions, err := s.store.All(ctx)
	if err != nil {
		return poll{}, err
	}
	r, ok := otherRegions[regionName]
	if !ok {
		return poll{}, regions.NotFound(regionName)
	}
	return s.poll(ctx, id, map[string]region.Region{regionName: r}, s.remote.Share)
}

// Refresh fetches and stores one region's share of a budget immediately. Any node may call it.
func (s *Shares) Refresh(ctx context.Context, id ledger.BudgetID, regionName string) error {
	_, err := s.pollOne(ctx, id, regionName)
	return err
}

// poll queries regions concurrently and stores their responses. An unreachable region is not an error.
func (s *Shares) poll(ctx context.Context, id ledger.BudgetID, targets map[string]region.Region, fetch fetchShare) (p poll, err error) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, r := range targets {
		wg.Go(func() {
			share, responded, opErr := s.queryRegion(ctx, id, r, fetch)
			mu.Lock()
			defer mu.Unlock()
			if err = errors.Join(err, opErr); !responded {
				p.unreachable = append(p.unreachable, r.Name)
			} else if share != nil {
				p.responses = append(p.responses, *share)
			}
		})
	}
	wg.Wait()
	return p, err
}

// queryRegion fetches and stores one region's share. share is nil if the region has none.
func (s *Shares) queryRegion(ctx context.Context, id ledger.BudgetID, r region.Region, fetch fetchShare) (share *region.Share, responded bool, err error) {
	callCtx, cancel := context.WithTimeout(ctx, regionCallTimeout)
	defer cancel()
	v, err := fetch(callCtx, r, id)
	switch {
	case ctx.Err() != nil:
		return nil, false, ctx.Err()
	case err == nil:
		share = &v
		if err = s.store.Heard(ctx, id, v); errors.Is(err, &ledger.Rejection{Code: ledger.CurrencyMismatch}) {
			share, err = nil, nil // ignore it: the currency shows that it is an unrelated budget with the same name
		}
		return share, err == nil, errors.Join(err, s.store.Answered(ctx, r.Name, ""))
	case hasNoShare(err):
		return nil, true, s.store.Answered(ctx, r.Name, "")
	}
	return nil, false, s.store.Answered(ctx, r.Name, err.Error())
}

// hasNoShare reports whether err is the response of a region that does not share the budget.
func hasNoShare(err error) bool {
	return errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}) || errors.Is(err, &ledger.Rejection{Code: ledger.WrongRegion})
}
