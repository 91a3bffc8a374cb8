package client

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The server commits every 50 ms. Callers that start at different times, and send again after each response, must not
// miss a commit because their client holds their commands back.
func TestNoCallerMissesADistantCommit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const callers, calls, period = 64, 20, 50 * time.Millisecond
		start := time.Now()
		b := &batcher{limit: maxBatches, distant: distantAfter}
		b.execute = unpacked(func(_ context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
			time.Sleep(period - time.Since(start)%period + time.Duration(len(msgs))*time.Microsecond)
			return echoResponse(msgs), nil
		})
		var missed atomic.Int64
		var running sync.WaitGroup
		for caller := range callers {
			running.Go(func() {
				time.Sleep(time.Duration(caller) * time.Millisecond)
				last := time.Duration(0)
				for call := range calls {
					if _, err := one(t.Context(), b, orderCommandNamed(fmt.Sprint(caller, "-", call))); err != nil {
						t.Error(err)
					}
					commit := time.Since(start) / period
					if call > 1 {
						missed.Add(int64(commit - last - 1))
					}
					last = commit
					time.Sleep(time.Duration(caller) * time.Microsecond) // the caller's own work
				}
			})
		}
		running.Wait()
		if n := missed.Load(); n != 0 {
			t.Errorf("callers missed %d commits", n)
		}
	})
}
