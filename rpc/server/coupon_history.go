package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

var codeActTexts = map[coupon.ActKind]string{
	coupon.ActChanged:     "Its terms were changed.",
	coupon.ActPaused:      "It was paused.",
	coupon.ActResumed:     "It was resumed.",
	coupon.ActRevoked:     "It was revoked.",
	coupon.ActReplaced:    "It was replaced by a new code.",
	coupon.ActReplacement: "It was issued to replace an earlier code.",

	coupon.ActBatchChanged:   "Its batch was changed.",
	coupon.ActBatchPaused:    "Its batch was paused.",
	coupon.ActBatchResumed:   "Its batch was resumed.",
	coupon.ActBatchCancelled: "Its batch was cancelled.",
}

// history returns the history of a code, if m asks for it.
func (s *couponService) history(ctx context.Context, m *cofferv1.GetCodeRequest, c *coupon.Code) (events []*cofferv1.CodeHistoryEvent, _ error) {
	if !m.GetHistory() {
		return nil, nil
	}

	acts, err := s.codes.History(ctx, c)
	for _, a := range acts {
		events = append(events, &cofferv1.CodeHistoryEvent{Time: convert.Timestamp(a.Time), Text: codeActTexts[a.Kind], Actor: a.By})
	}
	return events, err
}
