package rpc

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// creditService serves wallets and charges, which are implemented as budgets and orders.
type creditService struct {
	exec  Executor
	reads Reader
	jobs  reservationService
}

// wallet runs a wallet command. It returns the updated wallet and whether the command was a duplicate.
func (s *creditService) wallet(ctx context.Context, c ledger.Command) (*cofferv1.Wallet, bool, error) {
	res, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, false, err
	}
	if res.Definition == nil {
		return nil, false, &ledger.Rejection{Code: ledger.Internal, Message: "the command returned no wallet"}
	}
	all := ledger.Bucket{Balances: res.Totals, Grants: res.Grants}
	k := all.Current(s.reads.Now())
	return convert.WalletOf(res.Definition, k.Balances, k.Grants), res.Replayed, nil
}

func (s *creditService) CreateWallet(ctx context.Context, m *cofferv1.CreateWalletRequest) (*cofferv1.CreateWalletResponse, error) {
	c, r := convert.CreateWalletOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	w, replayed, err := s.wallet(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateWalletResponse{Wallet: w, Replayed: replayed}, nil
}

// Grant funds a wallet. Checking first that the budget is a wallet is safe, because a budget's kind never changes.
func (s *creditService) Grant(ctx context.Context, m *cofferv1.GrantRequest) (*cofferv1.GrantResponse, error) {
	c, r := convert.GrantOf(tenantOf(ctx), m)
	if r == nil {
		r = checkBudget(c.Budget)
	}
	if r != nil {
		return nil, r
	}
	if r := c.AcceptCallerKey(); r != nil {
		return nil, r
	}
	if _, err := s.reads.Wallet(ctx, c.Budget); err != nil {
		return nil, err
	}
	w, replayed, err := s.wallet(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GrantResponse{Wallet: w, Replayed: replayed}, nil
}

func (s *creditService) GetWallet(ctx context.Context, m *cofferv1.GetWalletRequest) (*cofferv1.GetWalletResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetWallet())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	v, err := s.reads.Wallet(ctx, id)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetWalletResponse{Wallet: convert.WalletOf(&v.Budget, v.Total, v.Grants)}, nil
}

func (s *creditService) ListWallets(ctx context.Context, m *cofferv1.ListWalletsRequest) (*cofferv1.ListWalletsResponse, error) {
	views, next, err := s.reads.Wallets(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListWalletsResponse{Wallets: make([]*cofferv1.Wallet, len(views)), NextPageToken: next}
	for i := range views {
		res.Wallets[i] = convert.WalletOf(&views[i].Budget, views[i].Total, views[i].Grants)
	}
	return res, nil
}

func (s *creditService) Statement(ctx context.Context, m *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetWallet())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	from, r := convert.TimeOf("from_time", m.GetFromTime())
	if r != nil {
		return nil, r
	}
	cutoff, r := convert.TimeOf("cutoff_time", m.GetCutoffTime())
	if r != nil {
		return nil, r
	}
	page := db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()}
	v, next, err := s.reads.Statement(ctx, id, from, cutoff, page)
	if awaitCutoff(ctx, err) {
		v, next, err = s.reads.Statement(ctx, id, from, cutoff, page)
	}
	if err != nil {
		return nil, err
	}
	return convert.StatementOf(v, next), nil
}

func (s *creditService) Charge(ctx context.Context, m *cofferv1.ChargeRequest) (*cofferv1.ChargeResponse, error) {
	o, err := s.jobs.do(ctx, convert.ChargeOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ChargeResponse{Outcome: o}, nil
}

func (s *creditService) Refund(ctx context.Context, m *cofferv1.RefundRequest) (*cofferv1.RefundResponse, error) {
	o, err := s.jobs.do(ctx, convert.JobCommand(ledger.OpRefund, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.RefundResponse{Outcome: o}, nil
}

func (s *creditService) Reclaim(ctx context.Context, m *cofferv1.CreditServiceReclaimRequest) (*cofferv1.CreditServiceReclaimResponse, error) {
	o, err := s.jobs.do(ctx, convert.JobCommand(ledger.OpReclaimCharge, tenantOf(ctx), m))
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
	o, err := s.jobs.do(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.HoldResponse{Outcome: o}, nil
}

func (s *creditService) Settle(ctx context.Context, m *cofferv1.SettleRequest) (*cofferv1.SettleResponse, error) {
	o, err := s.jobs.do(ctx, convert.SettleOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.SettleResponse{Outcome: o}, nil
}

func (s *creditService) ReleaseHold(ctx context.Context, m *cofferv1.ReleaseHoldRequest) (*cofferv1.ReleaseHoldResponse, error) {
	o, err := s.jobs.do(ctx, convert.ReleaseHoldOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseHoldResponse{Outcome: o}, nil
}

func (s *creditService) GetJob(ctx context.Context, m *cofferv1.GetJobRequest) (*cofferv1.GetJobResponse, error) {
	key := ledger.JobKey(tenantOf(ctx), m.GetJobId())
	if r := checkKey(key); r != nil {
		return nil, r
	}
	row, err := s.reads.Job(ctx, key.Tenant, key.Order)
	if err != nil {
		return nil, err
	}
	explanation, err := s.reads.Explain(ctx, key.Tenant, key.Order, key.Benefit)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetJobResponse{Attempts: convert.JobsOf(s.reads.Now(), row), Timeline: convert.TimelineOf(explanation)}, nil
}
