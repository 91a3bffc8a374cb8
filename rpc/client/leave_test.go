package client

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A rejected batch is retried in halves. When one caller of each half stops waiting, the request continues for the
// remaining caller.
func TestCallersThatLeaveEndNobodysRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		next := make(chan error)
		g := &batcher{limit: testBatchLimit, batches: testBatchLimit, execute: unpacked(func(ctx context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
			select {
			case err := <-next:
				return echoResponse(msgs), err
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		})}
		c := newCallers()
		var leave [4]context.CancelFunc
		for i := range leave {
			var ctx context.Context
			ctx, leave[i] = context.WithCancel(t.Context())
			defer leave[i]()
			c.send(ctx, g, fmt.Sprint("o", i), fmt.Sprint("o", i))
			synctest.Wait()
		}
		go g.run(0)
		synctest.Wait()
		leave[0]()
		synctest.Wait()
		next <- connect.NewError(connect.CodeInvalidArgument, "message too large")
		next <- nil // the first half
		synctest.Wait()
		leave[2]()
		synctest.Wait()
		select {
		case next <- nil:
		default:
			t.Error("nobody sends the second half any more, while one of its callers waits")
		}
		c.wg.Wait()
		for _, name := range []string{"o1", "o3"} {
			if c.errs[name] != nil || c.got[name] != 1 {
				t.Errorf("%s waited to the end and got %d answers and %v", name, c.got[name], c.errs[name])
			}
		}
	})
}
