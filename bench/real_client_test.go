//go:build long

package bench

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/coffer-ledger/coffer/ledger"
)

// silentCommits never answers the commit of every tenth order. Its view without retries has no ledger.
type silentCommits struct {
	*executor
	ignored atomic.Uint64
}

func (s *silentCommits) withoutRetries() Target { return &fake{} }

func (s *silentCommits) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	c := &cmds[0]
	isIgnored := c.Op == ledger.OpCommitOrder && strings.HasSuffix(c.Key.Order, "0")
	if !isIgnored {
		return s.executor.Do(ctx, cmds)
	}

	s.ignored.Add(1)
	<-ctx.Done()
	return failedReplies(len(cmds), ledger.OutcomeUnknown, errors.New("no answer"))
}

func TestRealClientEndsACallAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := openWorkload(t, "checkout", "executor")
		b.cfg.Rate, b.cfg.RealClient = 100, true
		target := &silentCommits{executor: b.target.(*executor)}
		b.target = target

		r, err := b.Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		ignored := target.ignored.Load()
		wantEqual(t, "any commit ignored", ignored > 0, true)
		wantEqual(t, "failed commits", r.Demand.FailedCommits, ignored)
		wantEqual(t, "served", r.Demand.Served, 100-ignored)
		wantEqual(t, "unfinished", r.Demand.Unfinished, 0)
	})
}
