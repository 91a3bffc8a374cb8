//go:build long

package demo

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// outage loses a number of calls, and then accepts all.
type outage struct{ calls int }

func (o *outage) RoundTrip(*http.Request) (*http.Response, error) {
	if o.calls > 0 {
		o.calls--
		return nil, errLost
	}
	res := httptest.NewRecorder()
	res.Header().Set("Content-Type", "application/proto")
	return res.Result(), nil
}

func TestUnknownOutcomesAreSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunner(Options{}, &cluster{nodes: []*member{{url: "http://127.0.0.1:1"}}})
		d.transport.next = &outage{calls: 5 * client.DefaultMaxAttempts}
		if _, err := d.unbatched.Commit(t.Context(), new(order).commit(1)); err != nil {
			t.Error(err)
		}
	})
}

// A slow run continues. One that stands still ends with an error instead of a verdict.
func TestStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, abort := context.WithCancelCause(t.Context())
		d := &runner{}
		go d.watchProgress(ctx, abort)
		for range 10 {
			time.Sleep(stallTimeout - time.Second)
			d.progress.Add(1)
		}
		if ctx.Err() != nil {
			t.Error("a run that makes progress was aborted")
		}
		<-ctx.Done()
		if err := context.Cause(ctx); !errors.Is(err, errStalled) {
			t.Error(err)
		}
	})
}

func TestElectionTimeoutFollowsTheMachine(t *testing.T) {
	for share, want := range map[float64]time.Duration{1: time.Second, 0.125: 4 * time.Second, 0: 10 * time.Second} {
		if got := electionTimeout(share); got != want {
			t.Errorf("with %v of a core: %s, want %s", share, got, want)
		}
	}
}
