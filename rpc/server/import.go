package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type importService struct{ store *store.Store }

func (s *importService) ImportRecords(ctx context.Context, m *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
	req := store.Import{
		Tenant: tenantOf(ctx), By: callerFrom(ctx).Caller, Update: m.GetUpdate(), DryRun: m.GetDryRun(),
		Keep: m.GetKeep(), PayloadKeys: m.GetPayloadKeys(), SkipUnknownCodes: m.GetSkipUnknownCodes(),
	}
	res := &cofferv1.ImportRecordsResponse{Results: make([]*cofferv1.ImportResult, len(m.GetRecords()))}
	var positions []int
	for i, message := range m.GetRecords() {
		record, r := convert.ImportRecordOf(req.Tenant, message)
		if r == nil && message.GetCode() != nil {
			r = checkBudget(record.Code.Budget)
			defaultClaimsOfRecord(record.Code, m.GetClaimable())
		}
		if r == nil {
			r = checkAmounts(ctx, message.GetBalance())
		}
		if r != nil {
			res.Results[i] = convert.ImportResultMessage(&store.Imported{Rejection: r})
			continue
		}
		req.Records, positions = append(req.Records, record), append(positions, i)
	}
	results, err := s.store.Import(ctx, req)
	if err != nil {
		return nil, err
	}
	for i := range results {
		res.Results[positions[i]] = convert.ImportResultMessage(&results[i])
	}
	return res, nil
}

func (s *importService) ListImportTargets(ctx context.Context, m *cofferv1.ListImportTargetsRequest) (*cofferv1.ListImportTargetsResponse, error) {
	query := store.ImportTargetQuery{
		Tenant: tenantOf(ctx), Budget: ledger.ParseBudget(tenantOf(ctx), m.GetBudget()),
		Codes: m.GetKind() == cofferv1.ImportKind_IMPORT_KIND_CODES, Usage: m.GetKind() == cofferv1.ImportKind_IMPORT_KIND_USAGE,
	}
	targets, next, err := s.store.ImportTargets(ctx, query, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListImportTargetsResponse{NextPageToken: next}
	for _, t := range targets {
		res.Targets = append(res.Targets, &cofferv1.ImportTarget{
			Id: t.ID, Label: t.Label, RecordIds: t.Records, BalanceMinor: t.Balance, Currency: t.Currency,
			Lookalikes: t.Lookalikes, Rounded: t.Rounded, GiftCard: t.GiftCard,
		})
	}
	return res, nil
}
