package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bulkReserves returns a request for rows reserves of 1 on budget B.
func bulkReserves(prefix string, rows int) *cofferv1.ExecuteBulkRequest {
	req := &cofferv1.ExecuteBulkRequest{Template: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
		BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	}}}}
	for i := range rows {
		req.OrderIds = append(req.OrderIds, fmt.Sprint(prefix, i))
	}
	return req
}

// The rows of a bulk call run on their buckets' nodes, and each takes effect once.
func TestBulkRowsAreForwarded(t *testing.T) {
	t.Parallel()
	w := startTrio(t, nil)
	first := w.nodes[0]
	fund(t, first.client, 16)
	const rows = 24
	req := bulkReserves("o", rows)
	for i, want := range []cofferv1.RowStatus{cofferv1.RowStatus_ROW_STATUS_APPLIED, cofferv1.RowStatus_ROW_STATUS_REPLAYED} {
		res, err := w.nodes[i].client.ExecuteBulk(t.Context(), req)
		if err != nil || !slices.Equal(res.GetStatuses(), slices.Repeat([]cofferv1.RowStatus{want}, rows)) || !slices.Equal(res.GetAmountsMinor(), slices.Repeat([]int64{1}, rows)) {
			t.Fatalf("node %d: %v, %v", i, res, err)
		}
	}
	if s := first.parts.exec.Stats(); s.Forwarded == 0 || s.ForwardFailed != 0 || s.RanHere != 0 {
		t.Errorf("forwarding: %+v", s)
	}
	if res, err := first.client.GetBudget(t.Context(), "B"); err != nil || res.GetBudget().GetBalances().GetReservedMinor() != rows {
		t.Errorf("%v, %v", res, err)
	}
}
