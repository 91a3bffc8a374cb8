package blackbox

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The counts cover the whole process, from the client to the engine, so the test is not parallel.
func TestBulkAllocations(t *testing.T) {
	testengine.OnlyEmbedded(t, "the FoundationDB client allocates per read")
	if invariant.Enabled {
		t.Skip("invariant checks allocate, and the race detector empties pools")
	}
	const rows, calls, maxAllocations, maxBytes = 500, 6, 11, 5100
	// Pools belong to a processor, and a collection empties them.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	w := newWorld(t, storetest.New(t))
	if _, err := w.client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL"}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.client.FundBudget(t.Context(), &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: rows * calls, Currency: "BRL", IdempotencyKey: "k"}); err != nil {
		t.Fatal(err)
	}
	template := &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
		BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	}}}
	allocations, bytes := ^uint64(0), ^uint64(0)
	for i := range calls { // the cheapest call counts, because the first ones fill pools and caches
		req := &cofferv1.ExecuteBulkRequest{Template: template}
		for row := range rows {
			req.OrderIds = append(req.OrderIds, fmt.Sprint("o-", i, "-", row))
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		res, err := w.client.ExecuteBulk(t.Context(), req)
		runtime.ReadMemStats(&after)
		if err != nil || len(res.GetErrors()) > 0 || res.GetStatuses()[rows-1] != cofferv1.RowStatus_ROW_STATUS_APPLIED {
			t.Fatalf("%v, %v", res.GetErrors(), err)
		}
		allocations, bytes = min(allocations, after.Mallocs-before.Mallocs), min(bytes, after.TotalAlloc-before.TotalAlloc)
	}
	if allocations > maxAllocations*rows || bytes > maxBytes*rows {
		t.Errorf("a reserve takes %.1f allocations and %d bytes, want at most %d and %d", float64(allocations)/rows, bytes/rows, maxAllocations, maxBytes)
	}
}
