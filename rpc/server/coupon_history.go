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
}

// history returns the history of the code with the given ID, if m asks for it.
func (s *couponService) history(ctx context.Context, m *cofferv1.GetCodeRequest, id string) (events []*cofferv1.CodeHistoryEvent, _ error) {
	if !m.GetHistory() {
		return nil, nil
	}

	acts, err := s.codes.History(ctx, tenantOf(ctx), id)
	for _, a := range acts {
		events = append(events, &cofferv1.CodeHistoryEvent{Time: convert.Timestamp(a.Time), Text: codeActTexts[a.Kind], Actor: a.By})
	}
	return events, err
}
