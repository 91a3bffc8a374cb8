package scan

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A payment channel or region that is slow must not take the leader out of service.
func TestExternalLoopStallsOnlyByFailing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error)
		l := newLoop("payments", time.Second, 30*time.Second, func(context.Context) (bool, error) { return false, <-results }, zerolog.Nop())
		l.external = true
		ctx, cancel := context.WithCancel(t.Context())
		go l.run(ctx)
		for i, step := range []struct {
			result error
			ready  bool
		}{{errors.New("down"), true}, {errors.New("down"), false}, {nil, true}} {
			results <- step.result
			time.Sleep(10 * time.Minute) // the next pass blocks for the whole time
			if err := l.ready(); (err == nil) != step.ready {
				t.Errorf("after pass %d: %v, want ready: %v", i, err, step.ready)
			}
		}
		cancel()
		close(results)
	})
}

// Only the store's own failures in the archive scanner affect readiness.
func TestArchiveOutageOnlyWarns(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{errors.New("bucket: connection refused"): true, &kv.Error{Code: kv.CodeTimedOut}: false} {
		a := &Archive{loop: loop{running: true, reason: publicReason(err), stallAfter: noStall, lastFailure: time.Time{}.Add(time.Hour)}}
		if p := a.Progress(); p.WarnOnly != want || p.Err(time.Minute) == nil {
			t.Errorf("%v: %+v, want WarnOnly %v", err, p, want)
		}
	}
}
