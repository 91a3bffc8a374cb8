package server

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// creditService serves wallets and charges. Internally, a wallet is a budget and a charge is an order.
type creditService struct {
	exec    Executor
	store   *store.Store
	wallets walletFinder
	metrics *metrics
	regions locator
}

func newCreditService(deps *Deps, exec Executor, m *metrics) *creditService {
	return &creditService{
		exec:    exec,
		store:   deps.Store,
		wallets: walletFinder{deps.Store},
		metrics: m,
		regions: locator{deps.Locator},
	}
}

// runChargeCommand runs a command on a charge and returns its outcome.
func (s *creditService) runChargeCommand(ctx context.Context, c ledger.Command) (*cofferv1.Outcome, error) {
	return executeForOutcome(ctx, s.exec, s.metrics, c)
}

// runWalletCommand runs a wallet command. It returns the updated wallet and the command's result.
func (s *creditService) runWalletCommand(ctx context.Context, c ledger.Command) (*cofferv1.Wallet, ledger.Result, error) {
	if err := s.regions.CheckFunding(ctx, &c); err != nil {
		return nil, ledger.Result{}, err
	}
	if !callerFrom(ctx).Resent {
		if err := s.store.Limits.CheckMembers(ctx, c.Budget, c.Limits); err != nil {
			return nil, ledger.Result{}, err
		}
	}

	res, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, res, err
	}
	if res.Definition == nil {
		return nil, res, &ledger.Rejection{Code: ledger.Internal, Message: "the command returned no wallet"}
	}
	current := res.WalletAt(s.store.Now())
	wallet := convert.WalletOf(res.Definition, current.Balances, current.Grants)
	return convert.WithPlans(wallet, current), res, nil
}

func walletOf(v *views.Budget) *cofferv1.Wallet {
	m := convert.WalletOf(&v.Budget, v.Total, v.Grants)
	if len(v.Buckets) == 0 {
		return m
	}

	m.TopUpDue = v.TopUpDue(&v.Buckets[0])
	return convert.WithPlans(m, &v.Buckets[0])
}

func packsOf(v *views.Budget) (packs []*cofferv1.WalletPack) {
	if len(v.Buckets) == 0 || v.Buckets[0].Lots == nil {
		return nil
	}

	wallet := v.Buckets[0].Lots
	for i := range wallet.Lots {
		if l := &wallet.Lots[i]; l.Price != nil && l.Unspent > 0 {
			packs = append(packs, &cofferv1.WalletPack{
				Grant: l.Grant, AmountMinor: l.Price.Credits, LeftMinor: l.Unspent, StartTime: convert.Timestamp(l.Created),
				PriceMinor: l.Price.Amount, PriceCurrency: wallet.Books.Currency,
			})
		}
	}

	slices.SortStableFunc(packs, func(a, b *cofferv1.WalletPack) int {
		return a.GetStartTime().AsTime().Compare(b.GetStartTime().AsTime())
	})
	return packs
}

func (s *creditService) CreateWallet(ctx context.Context, m *cofferv1.CreateWalletRequest) (*cofferv1.CreateWalletResponse, error) {
	c, r := convert.CreateWalletOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	if m.GetOfCustomer() {
		return s.createCustomerWallet(ctx, m.GetWallet(), c)
	}

	w, res, err := s.runWalletCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateWalletResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) GetWallet(ctx context.Context, m *cofferv1.GetWalletRequest) (*cofferv1.GetWalletResponse, error) {
	v, err := s.wallets.findRequested(ctx, m)
	if err != nil {
		return nil, err
	}

	wallets, err := states{s.store}.wallets(ctx, v)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.GetWalletResponse{Wallet: wallets[0]}
	res.Wallet.Packs = packsOf(v)
	if m.GetIncludeLifetime() {
		res.Lifetime, err = s.lifetime(ctx, v)
	}
	if err != nil {
		return nil, err
	}
	return res, nil
}

func (s *creditService) ListWallets(ctx context.Context, m *cofferv1.ListWalletsRequest) (*cofferv1.ListWalletsResponse, error) {
	if customer := m.GetCustomer(); customer != "" {
		wallets, err := walletFinder{s.store}.findAssigned(ctx, customer)
		if err != nil {
			return nil, err
		}
		messages, err := states{s.store}.wallets(ctx, wallets...)
		return &cofferv1.ListWalletsResponse{Wallets: messages}, err
	}

	wallets, next, err := listBudgets(ctx, s.store, ledger.KindWallet, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	messages, err := states{s.store}.wallets(ctx, pointersTo(wallets)...)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListWalletsResponse{Wallets: messages, NextPageToken: next}, nil
}

func (s *creditService) Charge(ctx context.Context, m *cofferv1.ChargeRequest) (*cofferv1.ChargeResponse, error) {
	c := convert.ChargeOf(tenantOf(ctx), m)
	markOmitted(ctx, m, &c)

	o, err := s.runChargeCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ChargeResponse{Outcome: o}, nil
}

func (s *creditService) Refund(ctx context.Context, m *cofferv1.RefundRequest) (*cofferv1.RefundResponse, error) {
	c, r := convert.RefundOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	o, err := s.runChargeCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.RefundResponse{Outcome: o}, nil
}

func (s *creditService) Reclaim(ctx context.Context, m *cofferv1.CreditServiceReclaimRequest) (*cofferv1.CreditServiceReclaimResponse, error) {
	o, err := s.runChargeCommand(ctx, convert.ChargeCommand(ledger.OpReclaimCharge, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreditServiceReclaimResponse{Outcome: o}, nil
}

func (s *creditService) Hold(ctx context.Context, m *cofferv1.HoldRequest) (*cofferv1.HoldResponse, error) {
	c, r := convert.HoldOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	o, err := s.runChargeCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.HoldResponse{Outcome: o}, nil
}

func (s *creditService) Settle(ctx context.Context, m *cofferv1.SettleRequest) (*cofferv1.SettleResponse, error) {
	c := convert.SettleOf(tenantOf(ctx), m)
	markOmitted(ctx, m, &c)

	o, err := s.runChargeCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SettleResponse{Outcome: o}, nil
}

func (s *creditService) ReleaseHold(ctx context.Context, m *cofferv1.ReleaseHoldRequest) (*cofferv1.ReleaseHoldResponse, error) {
	o, err := s.runChargeCommand(ctx, convert.ReleaseHoldOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseHoldResponse{Outcome: o}, nil
}

func (s *creditService) GetJob(ctx context.Context, m *cofferv1.GetJobRequest) (*cofferv1.GetJobResponse, error) {
	key := ledger.ChargeKey(tenantOf(ctx), m.GetJobId())
	if r := checkKey(key); r != nil {
		return nil, r
	}
	row, err := s.store.Charge(ctx, key.Tenant, key.Order)
	if err != nil {
		return nil, err
	}
	explanation, err := s.store.Explain(ctx, key.Tenant, key.Order, key.Benefit)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetJobResponse{Attempts: convert.ChargesOf(s.store.Now(), row), Timeline: convert.TimelineOf(explanation)}, nil
}
