package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestOverlongCodesStateOneLimit(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, storetest.New(t)), t.Context()
	w.budget("spring", 1, 1000, nil)
	for _, length := range []int{65, 129} {
		req := reserve("spring", "o-1", 10)
		req.Code = strings.Repeat("A", length)
		_, reserveErr := w.client.Reserve(ctx, req)
		_, createErr := w.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "spring", Code: req.GetCode()})
		for _, err := range []error{reserveErr, createErr} {
			const want = "1 to 64 bytes besides spaces and dashes, and 128 with them"
			if got := w.refused(err, ledger.InvalidArgument).GetLimit(); got != want {
				t.Errorf("the limit for a code of %d bytes is %q, want %q", length, got, want)
			}
		}
	}
}
