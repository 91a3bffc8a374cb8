package scan

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

var errNotAsked = errors.New("the region was not asked")

// Histories returns the shares of all regions of a budget at the given times. A region that does not report them is listed
// as missing, and so are those in skip, which are not asked. Any node may call it.
func (s *Shares) Histories(ctx context.Context, id ledger.BudgetID, times []time.Time, skip []string) (*region.Histories, error) {
	own, err := s.store.History(ctx, id, times)
	if err != nil {
		return nil, err
	}
	peers, err := s.store.All(ctx)
	if err != nil {
		return nil, err
	}
	last, err := s.store.Shares(ctx, id)
	if err != nil {
		return nil, err
	}

	names := slices.Sorted(maps.Keys(peers))
	histories, errs := make([]region.History, len(names)), slices.Repeat([]error{errNotAsked}, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		if !slices.Contains(skip, name) {
			wg.Go(func() {
				timeout := regionCallTimeout
				if peers[name].Error != "" { // a region that is known to be down must not outlast the caller's patience
					timeout = confirmTimeout
				}

				callCtx, cancel := context.WithTimeout(ctx, timeout)
				defer cancel()
				histories[i], errs[i] = s.remote.History(callCtx, peers[name], id, times)
			})
		}
	}
	wg.Wait()

	h := &region.Histories{Reported: []region.History{own}}
	for i, name := range names {
		known := slices.IndexFunc(last, func(share region.Share) bool { return share.Region == name })
		switch {
		case errs[i] == nil && histories[i][0].Currency == own[0].Currency:
			h.Reported = append(h.Reported, histories[i])
		case known > 0:
			h.Missing = append(h.Missing, last[known])
		case errs[i] != nil && !hasNoShare(errs[i]):
			h.Missing = append(h.Missing, region.Share{Region: name})
		}
	}
	return h, ctx.Err()
}
