package server

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

type ledgerService struct {
	store   *store.Store
	regions locator
	callLog CallLog
}

func (s *ledgerService) ListEntries(ctx context.Context, m *cofferv1.ListEntriesRequest) (*cofferv1.ListEntriesResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	var bucket *uint16
	if m.Bucket != nil {
		b := uint16(m.GetBucket()) // cannot overflow: the schema's validation rules bound the bucket number
		bucket = &b
	}
	entries, next, err := s.store.Entries(ctx, id, bucket, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListEntriesResponse{Entries: make([]*cofferv1.Entry, len(entries)), NextPageToken: next}
	for i := range entries {
		res.Entries[i] = convert.EntryOf(&entries[i])
	}
	return res, nil
}

func (s *ledgerService) Replay(ctx context.Context, m *cofferv1.ReplayRequest) (*cofferv1.ReplayResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	cutoff, r := convert.TimeOf("cutoff_time", m.GetCutoffTime())
	if r != nil {
		return nil, r
	}
	replay, err := s.store.Auditor().Replay(ctx, id, cutoff)
	if awaitCutoff(ctx, err) {
		replay, err = s.store.Auditor().Replay(ctx, id, cutoff)
	}
	if err != nil {
		return nil, err
	}
	return convert.ReplayOf(replay), nil
}

// awaitCutoff handles a CUTOFF_TOO_RECENT error by waiting, for at most two seconds, until the cutoff is final. It
// reports whether to retry the read. If the call's deadline is sooner, it does not wait, and the rejection tells the
// caller when to retry.
func awaitCutoff(ctx context.Context, err error) bool {
	var r *ledger.Rejection
	if !errors.As(err, &r) || r.Code != ledger.CutoffTooRecent {
		return false
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= r.RetryAfter {
		return false
	}
	return pause.For(ctx, r.RetryAfter+time.Millisecond) // one extra millisecond, because the ledger's clock truncates
}

func (s *ledgerService) VerifyChain(ctx context.Context, m *cofferv1.VerifyChainRequest) (*cofferv1.VerifyChainResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	replay, err := s.store.Auditor().VerifyChain(ctx, id)
	if err != nil {
		return nil, err
	}
	return convert.ChainOf(replay), nil
}

func (s *ledgerService) ExplainOrder(ctx context.Context, m *cofferv1.ExplainOrderRequest) (*cofferv1.ExplainOrderResponse, error) {
	key := ledger.OrderKey{Tenant: tenantOf(ctx), Order: m.GetOrderId(), Benefit: m.GetBenefitKey()}
	toValidate := key
	if toValidate.Benefit == "" {
		toValidate.Benefit = "-" // an empty benefit selects all benefits, but checkKey would reject it
	}
	if r := checkKey(toValidate); r != nil {
		return nil, r
	}
	s.callLog.FlushOrder(ctx, key.Tenant, key.Order)
	e, err := s.store.Explain(ctx, key.Tenant, key.Order, key.Benefit)
	if err != nil {
		return nil, err
	}
	if !hasRoleOrIsOperator(ctx, procedures.Reviewers|procedures.Staff) {
		e.HideCodeReasons()
	}
	return convert.ExplanationOf(s.store.Now(), e), nil
}
