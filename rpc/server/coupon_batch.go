package server

import (
	"cmp"
	"context"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
)

// codeBatchRequest is a request that defines a batch of codes.
type codeBatchRequest interface {
	GetBudget() string
	GetBatchId() string
	GetCount() int64
	GetTerms() *cofferv1.CodeTerms
}

// submit creates a batch of codes or uploads more of its rows; offset is the number of rows uploaded earlier. It returns
// the batch and whether the request was a duplicate.
func (s *couponService) submit(ctx context.Context, m codeBatchRequest, kind coupon.BatchKind, pattern string, offset int64, rows []*cofferv1.CodeRow) (*cofferv1.CodeBatch, bool, error) {
	budget, badBudget := parseBudgetName(ctx, m.GetBudget())
	terms, badTerms := convert.CodeTermsOf(m.GetTerms())
	if r := cmp.Or(badBudget, badTerms); r != nil {
		return nil, false, r
	}
	spec := coupon.BatchSpec{Budget: budget, ID: m.GetBatchId(), Kind: kind, Count: cmp.Or(m.GetCount(), int64(len(rows))), Pattern: pattern, Terms: terms}
	if stock, ok := m.(interface{ GetClaimable() bool }); ok && !stock.GetClaimable() {
		if err := defaultClaimsOfBatch(ctx, s.store, &spec); err != nil {
			return nil, false, err
		}
	}

	if upload, ok := m.(interface{ GetDryRun() bool }); ok && upload.GetDryRun() {
		if len(rows) > 0 {
			return nil, false, ledger.Invalid("rows", strconv.Itoa(len(rows)), "none in a dry run", "is out of range")
		}
		return nil, false, s.codes.TrySubmit(ctx, spec)
	}

	b, replayed, err := s.codes.Submit(ctx, spec, offset, convert.CodeRowsOf(offset, rows))
	if err != nil {
		return nil, false, err
	}
	return convert.CodeBatchMessage(b), replayed, nil
}

func (s *couponService) GenerateCodes(ctx context.Context, m *cofferv1.GenerateCodesRequest) (*cofferv1.GenerateCodesResponse, error) {
	b, replayed, err := s.submit(ctx, m, coupon.Generate, m.GetPattern(), 0, nil)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GenerateCodesResponse{Batch: b, Replayed: replayed}, nil
}

func (s *couponService) ImportCodes(ctx context.Context, m *cofferv1.ImportCodesRequest) (*cofferv1.ImportCodesResponse, error) {
	b, replayed, err := s.submit(ctx, m, coupon.Import, "", m.GetOffset(), m.GetRows())
	if err != nil {
		return nil, err
	}
	return &cofferv1.ImportCodesResponse{Batch: b, Replayed: replayed}, nil
}

func (s *couponService) IssueCodes(ctx context.Context, m *cofferv1.IssueCodesRequest) (*cofferv1.IssueCodesResponse, error) {
	b, replayed, err := s.submit(ctx, m, coupon.Issue, m.GetPattern(), m.GetOffset(), m.GetRows())
	if err != nil {
		return nil, err
	}
	return &cofferv1.IssueCodesResponse{Batch: b, Replayed: replayed}, nil
}

func (s *couponService) GetCodeBatch(ctx context.Context, m *cofferv1.GetCodeBatchRequest) (*cofferv1.GetCodeBatchResponse, error) {
	b, err := s.codes.Batch(ctx, tenantOf(ctx), m.GetBatchId())
	if err != nil {
		return nil, err
	}
	messages, err := s.batchMessages(ctx, []coupon.Batch{*b})
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetCodeBatchResponse{Batch: messages[0]}, nil
}

// batchMessages converts batches, and adds their availability and how many of their codes are redeemed.
func (s *couponService) batchMessages(ctx context.Context, all []coupon.Batch) ([]*cofferv1.CodeBatch, error) {
	redeemed, err := s.codes.Redeemed(ctx, all)
	if err != nil {
		return nil, err
	}
	messages := make([]*cofferv1.CodeBatch, len(all))
	for i := range all {
		messages[i] = convert.CodeBatchMessage(&all[i])
		messages[i].Redeemed = redeemed[i]
	}
	return messages, availability.AddToBatches(ctx, s.store, tenantOf(ctx), messages)
}

func (s *couponService) ListCodeBatches(ctx context.Context, m *cofferv1.ListCodeBatchesRequest) (*cofferv1.ListCodeBatchesResponse, error) {
	budget := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(budget); r != nil && m.GetBudget() != "" {
		return nil, r
	}
	all, next, err := s.codes.Batches(ctx, budget, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	messages, err := s.batchMessages(ctx, all)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListCodeBatchesResponse{Batches: messages, NextPageToken: next}, nil
}

func (s *couponService) CancelCodeBatch(ctx context.Context, m *cofferv1.CancelCodeBatchRequest) (*cofferv1.CancelCodeBatchResponse, error) {
	b, replayed, err := s.codes.Cancel(withActor(ctx), tenantOf(ctx), m.GetBatchId(), m.GetReason())
	if err != nil {
		return nil, err
	}
	return &cofferv1.CancelCodeBatchResponse{Batch: convert.CodeBatchMessage(b), Replayed: replayed}, nil
}
