package server

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// shares validates a budget's name and returns its shares, the local share first.
func (s *budgetService) shares(ctx context.Context, budget string) (id ledger.BudgetID, all []region.Share, err error) {
	id = ledger.ParseBudget(tenantOf(ctx), budget)
	if r := checkBudget(id); r != nil {
		return id, nil, r
	}
	all, err = s.store.Regions.Shares(ctx, id)
	return id, all, err
}

func (s *budgetService) GetShares(ctx context.Context, m *cofferv1.GetSharesRequest) (*cofferv1.GetSharesResponse, error) {
	id, shares, err := s.shares(ctx, m.GetBudget())
	if err == nil && m.GetSyncRegion() != "" {
		if err = s.sharing.sync(ctx, id, m.GetSyncRegion()); err == nil {
			shares, err = s.store.Regions.Shares(ctx, id)
		}
	}
	if err != nil {
		return nil, err
	}
	peers, err := s.store.Regions.All(ctx)
	if err != nil {
		return nil, err
	}

	res := convert.SharesOf(shares)
	res.MissingRegions = region.Missing(peers)
	if res.History, err = s.history(ctx, id, m.GetCutoffTimes()); err != nil {
		return nil, err
	}
	return res, nil
}

// remoteShare returns the named region and its share. It rejects unknown regions and regions that have not reported a
// share.
func (s *budgetService) remoteShare(ctx context.Context, field, name string, shares []region.Share) (region.Region, region.Share, error) {
	byName, err := s.store.Regions.All(ctx)
	if err != nil {
		return region.Region{}, region.Share{}, err
	}
	i := slices.IndexFunc(shares[1:], func(o region.Share) bool { return o.Region == name })
	remote, known := byName[name]
	if !known {
		r := regions.NotFound(name)
		r.Field = field
		return remote, region.Share{}, r
	}
	if i < 0 {
		return remote, region.Share{}, &ledger.Rejection{
			Code: ledger.WrongRegion, Field: field, Value: name, Message: "has not reported a share of the budget",
			Instead: "create the budget there (coffer campaign create --region " + name + "), and check that the region responds (coffer region list)",
		}
	}
	return remote, shares[i+1], nil
}

// SendShare starts a transfer to another region. It rejects a transfer that could not arrive because the region lacks
// the budget or uses another currency.
func (s *budgetService) SendShare(ctx context.Context, m *cofferv1.SendShareRequest) (*cofferv1.SendShareResponse, error) {
	id, shares, err := s.shares(ctx, m.GetBudget())
	if err != nil {
		return nil, err
	}
	local := &shares[0]
	t := ledger.Transfer{From: local.Region, To: m.GetToRegion(), ID: m.GetIdempotencyKey()}
	if r := t.Check(); r != nil {
		return nil, r
	}
	if t.Recovered() {
		return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "idempotency_key", Value: t.ID, Limit: "another key", Message: "has a prefix that is reserved for the node's own transfers"}
	}
	if _, _, err := s.remoteShare(ctx, "to_region", t.To, shares); err != nil {
		return nil, err
	}
	b, replayed, err := s.run(ctx, ledger.Command{Op: ledger.OpDefund, Budget: id, ID: t.Key(), Amount: m.GetAmountMinor(), Currency: local.Currency})
	if err != nil {
		return nil, err
	}
	transit, err := s.inTransit(ctx, id, t)
	if err == nil && replayed && transit > 0 {
		// This is a retry, and the transfer may have arrived since the receiving region was last polled, so poll it now.
		arrivalCtx, cancel := context.WithTimeout(ctx, arrivalTimeout)
		defer cancel()
		if s.sharing.Refresh(arrivalCtx, id, t.To) == nil {
			transit, err = s.inTransit(ctx, id, t)
		}
	}
	if err != nil {
		return nil, err
	}
	return &cofferv1.SendShareResponse{Budget: b, Replayed: replayed, InTransitMinor: transit}, nil
}

// arrivalTimeout bounds the check of whether a retried transfer has already arrived.
const arrivalTimeout = 2 * time.Second

// inTransit returns how much of a budget is in transit between the regions of a transfer.
func (s *budgetService) inTransit(ctx context.Context, id ledger.BudgetID, t ledger.Transfer) (int64, error) {
	shares, err := s.store.Regions.Shares(ctx, id)
	if err != nil {
		return 0, err
	}
	for _, transit := range region.Add(shares).InTransit {
		if transit.From == t.From && transit.To == t.To {
			return transit.Amount, nil
		}
	}
	return 0, nil
}

// ReceiveShare credits a transfer, but only if the sending region itself reports it. The caller is not trusted.
func (s *budgetService) ReceiveShare(ctx context.Context, m *cofferv1.ReceiveShareRequest) (*cofferv1.ReceiveShareResponse, error) {
	t := ledger.Transfer{From: m.GetFromRegion(), To: m.GetToRegion(), ID: m.GetIdempotencyKey()}
	r := t.Check()
	if r == nil && t.Recovered() {
		r = &ledger.Rejection{Code: ledger.InvalidArgument, Field: "idempotency_key", Value: t.ID, Message: "identifies a recovery, not a transfer that a region has sent"}
	}
	if r != nil {
		return nil, r
	}
	c := ledger.Command{
		Op: ledger.OpFund, Budget: ledger.ParseBudget(tenantOf(ctx), m.GetBudget()), ID: t.Key(), Amount: m.GetAmountMinor(), Currency: m.GetCurrency(),
	}
	_, replayed, err := s.run(ctx, c)
	if errors.Is(err, &ledger.Rejection{Code: ledger.InsufficientBudget}) {
		// The cached copy of the sender's share may predate the transfer, and so not show the amount as sent.
		replayed, err = s.refreshAndReceive(ctx, c, t)
	}
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReceiveShareResponse{Replayed: replayed}, nil
}

// refreshAndReceive refreshes the sender's share and retries the transfer. Part of the amount may already have been
// credited by RecoverShare while the sender was presumed lost. In that case refreshAndReceive credits only the
// remainder, under a separate idempotency key, and still returns the rejection of the full transfer. The sender stops
// retrying once it learns that nothing is in transit.
func (s *budgetService) refreshAndReceive(ctx context.Context, c ledger.Command, t ledger.Transfer) (replayed bool, err error) {
	if err := s.sharing.Refresh(ctx, c.Budget, t.From); err != nil {
		return false, err
	}
	_, replayed, err = s.run(ctx, c)
	var rejection *ledger.Rejection
	if !errors.As(err, &rejection) || rejection.Code != ledger.InsufficientBudget || rejection.Available == 0 {
		return replayed, err
	}
	_, shares, retryErr := s.shares(ctx, c.Budget.String())
	if retryErr != nil {
		return false, retryErr
	}
	c.ID, c.Amount = ledger.RemainderTransfer(c.Budget, t.From, t.To, shares[0].Received[t.From]).Key(), rejection.Available
	if _, _, retryErr := s.run(ctx, c); retryErr != nil {
		return false, retryErr
	}
	return false, err
}

func (s *operatorService) SetRegion(ctx context.Context, m *cofferv1.SetRegionRequest) (*cofferv1.SetRegionResponse, error) {
	r, err := s.store.Regions.Set(ctx, m.GetRegion(), m.GetAddress())
	if err != nil {
		return nil, err
	}
	return &cofferv1.SetRegionResponse{Region: convert.RegionOf(&r)}, nil
}

func (s *operatorService) ListRegions(ctx context.Context, _ *cofferv1.ListRegionsRequest) (*cofferv1.ListRegionsResponse, error) {
	all, err := s.store.Regions.All(ctx)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListRegionsResponse{}
	for _, r := range all {
		res.Regions = append(res.Regions, convert.RegionOf(&r))
	}
	slices.SortFunc(res.Regions, func(a, b *cofferv1.Region) int { return cmp.Compare(a.GetRegion(), b.GetRegion()) })
	return res, nil
}

func (s *operatorService) DrainRegion(ctx context.Context, m *cofferv1.DrainRegionRequest) (*cofferv1.DrainRegionResponse, error) {
	r, err := s.store.Regions.Drain(ctx, m.GetRegion(), !m.GetUndo())
	if err != nil {
		return nil, err
	}
	return &cofferv1.DrainRegionResponse{Region: convert.RegionOf(&r)}, nil
}
