package server

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// ledgerPosition identifies an entry in a bucket's ledger.
type ledgerPosition struct {
	bucket ledger.BucketID
	seq    uint64
}

func (s *caseService) ExportCase(ctx context.Context, m *cofferv1.ExportCaseRequest, stream cofferv1connect.CaseServiceExportCaseServerStream) error {
	res, err := s.GetCase(ctx, &cofferv1.GetCaseRequest{CaseId: m.GetCaseId()})
	if err != nil {
		return err
	}
	if err := stream.Send(&cofferv1.ExportCaseResponse{Case: res}); err != nil {
		return err
	}
	for _, p := range evidenceStarts(ctx, res) {
		err := s.store.Auditor().Evidence(ctx, p.bucket, p.seq, func(rows []kv.KeyValue) error {
			part := &cofferv1.ExportCaseResponse{Rows: make([]*cofferv1.StoredRow, len(rows))}
			for i := range rows {
				part.Rows[i] = &cofferv1.StoredRow{Key: rows[i].Key, Value: rows[i].Value}
			}
			return stream.Send(part)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// evidenceStarts returns the first relevant entry of each bucket that a case concerns: the order's first entry in
// each bucket, or entry 1 of an inconsistent bucket.
func evidenceStarts(ctx context.Context, res *cofferv1.GetCaseResponse) []ledgerPosition {
	first := map[ledger.BucketID]uint64{}
	for _, e := range res.GetTimeline() {
		if en := e.GetEntry(); en != nil {
			b := ledger.BucketID{Budget: ledger.ParseBudget(tenantOf(ctx), en.GetBudget()), Index: uint16(en.GetBucket())}
			first[b] = min(cmp.Or(first[b], en.GetSeq()), en.GetSeq())
		}
	}
	c := res.GetCase()
	if c.GetOrderId() == "" && c.GetBudget() != "" {
		if b, ok := bucketOf(ledger.ParseBudget(tenantOf(ctx), c.GetBudget()), c.GetSubject()); ok {
			first[b] = 1
		}
	}
	starts := make([]ledgerPosition, 0, len(first))
	for b, seq := range first {
		starts = append(starts, ledgerPosition{b, seq})
	}
	slices.SortFunc(starts, func(a, b ledgerPosition) int { return strings.Compare(a.bucket.String(), b.bucket.String()) })
	return starts
}

// bucketOf parses the bucket from a case subject that names a bucket or one of its entries.
func bucketOf(budget ledger.BudgetID, subject string) (ledger.BucketID, bool) {
	if b, ok := ledger.ParseBucket(budget, subject); ok {
		return b, true
	}
	return ledger.ParseBucket(budget, subject[:max(0, strings.LastIndexByte(subject, '/'))])
}
