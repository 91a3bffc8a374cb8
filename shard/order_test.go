package shard

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// locked returns the error of a store that rejected a commit.
func locked() error { return &kv.Error{Code: kv.CodeDatabaseLocked, Op: "commit"} }

// failNext makes only the next commit fail.
func (g *gate) failNext() {
	g.mu.Lock()
	defer g.mu.Unlock()
	fail := g.commits + 1
	g.answer = func(n int) (error, bool) {
		if n == fail {
			return locked(), false
		}
		return nil, false
	}
}

func commit(b ledger.BudgetID, i int) ledger.Command {
	return ledger.Command{Op: ledger.OpCommit, Key: orderKey(i), Budget: b}
}

// If the peer's store rejects the first forwarded command, that command and its successor run locally, in order.
func TestForwardedCommandsKeepTheirOrderWhenOneIsNotTaken(t *testing.T) {
	a, b, _, id := pair(t)
	b.cfg.BatchLimit = 1 // simulates a call that exceeds a batch
	a.gate.failNext()
	for i, r := range a.DoAll(context.Background(), []ledger.Command{reserve(id, 1, 10), commit(id, 1)}) {
		if r.Err != nil {
			t.Errorf("command %d: %v", i, r.Err)
		}
	}
	if got := a.totals(id); got.Committed != 10 {
		t.Errorf("totals %+v, want 10 committed", got)
	}
}

// An older peer runs the commands that follow a failed one. Those replies must be ignored.
func TestAnswerBehindAnUntakenCommandCountsForNothing(t *testing.T) {
	a, _, p, id := pair(t)
	p.answer = func(int, []ledger.Command) ([]ledger.Reply, error) {
		return []ledger.Reply{{Err: &ledger.Rejection{Code: ledger.Unavailable}}, {Err: &ledger.Rejection{Code: ledger.ReservationNotFound}}}, nil
	}
	for i, r := range a.DoAll(context.Background(), []ledger.Command{reserve(id, 1, 10), commit(id, 1)}) {
		if r.Err != nil {
			t.Errorf("command %d: %v", i, r.Err)
		}
	}
}

// Commands that follow a retryable failure must not take effect before the retry, such as a release before a partial
// commit.
func TestNothingOvertakesACommandThatWasNotDone(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(h *harness, id ledger.BudgetID)
		first   ledger.Code
		next    ledger.Code
	}{
		"not taken by the store": {func(h *harness, _ ledger.BudgetID) { h.gate.failNext() }, ledger.Unavailable, ledger.Unavailable},
		"outcome unknown": {func(h *harness, _ ledger.BudgetID) {
			h.gate.mu.Lock()
			defer h.gate.mu.Unlock()
			from := h.gate.commits
			h.gate.answer = func(n int) (error, bool) {
				if n == from+1 {
					panic("in the middle of a commit")
				}
				return nil, false
			}
		}, ledger.OutcomeUnknown, ledger.Unavailable},
		"no route": {func(h *harness, id ledger.BudgetID) {
			delete(h.router.defs, id)
			h.gate.mu.Lock()
			defer h.gate.mu.Unlock()
			h.gate.away = 1
		}, ledger.Unavailable, ledger.Unavailable},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.BatchLimit = 1
			h := open(t, cfg)
			id := h.funded("b", 1, 1000, ledger.Policy{})
			h.must(reserve(id, 1, 10))
			part := commit(id, 1)
			part.Amount, part.Partial, part.ID = 4, true, "p"
			cmds := []ledger.Command{part, {Op: ledger.OpRelease, Key: orderKey(1), Budget: id}}
			c.prepare(h, id)
			got := h.DoAll(context.Background(), cmds)
			h.code(got[0].Err, c.first)
			h.code(got[1].Err, c.next)
			if now := h.totals(id); now.Reserved != 10 {
				t.Errorf("the release took effect without the commit: %+v", now)
			}
			for i, r := range h.DoAll(context.Background(), cmds) {
				if r.Err != nil {
					t.Errorf("command %d, sent again: %v", i, r.Err)
				}
			}
			if now := h.totals(id); now.Committed != 4 || now.Reserved != 0 {
				t.Errorf("totals %+v, want 4 committed and nothing reserved", now)
			}
		})
	}
}

// If a full queue rejects a command, later commands for the benefit are rejected too, even if space frees up.
func TestNothingRunsBehindACommandTurnedAway(t *testing.T) {
	cfg := DefaultConfig()
	cfg.QueueLimit = 2
	h, hot, opened := committing(t, cfg)
	h.load(2, func(i int) ledger.Command { return of("hot", reserve(hot, 1+i, 1)) })
	for h.queued(ledger.BucketID{Budget: hot}) < 2 {
		runtime.Gosched()
	}
	held := func(c ledger.Command) ledger.Command { c.Key = of("hot", reserve(hot, 0, 1)).Key; return c }
	for i, r := range h.DoAll(context.Background(), []ledger.Command{
		held(commit(hot, 0)), held(ledger.Command{Op: ledger.OpReverse, ID: "r", Amount: 1}), held(ledger.Command{Op: ledger.OpRelease}),
	}) {
		if rej := h.code(r.Err, ledger.Overloaded); rej.RetryAfter != 50*time.Millisecond || strings.Contains(rej.Message, "did not run") != (i > 0) {
			t.Errorf("command %d is told to wait %s: %v", i, rej.RetryAfter, rej)
		}
	}
	if n := h.Stats().Overloaded; n != 3 {
		t.Errorf("%d refusals are counted, want 3", n)
	}
	opened()
	h.Wait()
	if got := h.totals(hot); got.Reserved != 3 || got.Committed != 0 {
		t.Errorf("totals %+v, want 3 reserved and nothing committed", got)
	}
}

// A command that waits for its predecessor in another queue is dropped when the caller cancels.
func TestCallerLeavesCommandsOfSeveralQueues(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		h := open(t, DefaultConfig())
		x, y := h.funded("X", 1, 1000, ledger.Policy{}), h.funded("Y", 1, 1000, ledger.Policy{})
		h.must(reserve(x, 1, 10))
		opened := h.gate.shut()
		h.start(reserve(x, 2, 1)) // blocks the queue of X
		synctest.Wait()
		second := reserve(y, 1, 10)
		second.Attempt = 2
		ctx, leave := context.WithCancel(t.Context())
		left := make(chan []ledger.Reply, 1)
		go func() {
			left <- h.DoAll(ctx, []ledger.Command{{Op: ledger.OpRelease, Key: orderKey(1), Budget: x}, second})
		}()
		synctest.Wait()
		if n := h.Stats().Queues; n != 1 || h.queued(ledger.BucketID{Budget: x}) != 1 {
			t.Errorf("%d queues have work, want that of X alone, with the release in it", n)
		}
		leave()
		for _, r := range <-left {
			h.code(r.Err, ledger.Unavailable)
		}
		opened()
		if err := h.Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		if gotX, gotY := h.totals(x).Reserved, h.totals(y).Reserved; gotX != 11 || gotY != 0 {
			t.Errorf("%d and %d are reserved, want 11 and 0: what was given up must not run", gotX, gotY)
		}
	})
}

// A call's commands for one reservation take effect in order across batches, queues, nodes and failures. Each call
// reserves, commits a part and releases the rest, so the commit fails if the release overtakes it.
func TestOrderHoldsWhateverFails(t *testing.T) {
	const seed, callers, calls, perCall = 11, 8, 30, 6
	a, b, p, id := pair(t)
	a.cfg.BatchLimit, b.cfg.BatchLimit = 5, 2
	var lost atomic.Int64
	p.answer = func(call int, cmds []ledger.Command) ([]ledger.Reply, error) {
		replies := b.Local().DoAll(context.Background(), cmds)
		if call%7 == 3 {
			lost.Add(1)
			return nil, errors.New("the answer was lost")
		}
		return replies, nil
	}
	var mu sync.Mutex
	rnd := rand.New(rand.NewPCG(seed, 1))
	a.gate.mu.Lock()
	a.gate.answer = func(int) (error, bool) {
		mu.Lock()
		defer mu.Unlock()
		switch rnd.IntN(8) {
		case 0:
			return locked(), false
		case 1:
			return &kv.Error{Code: kv.CodeCommitUnknown, Op: "commit"}, true
		}
		return nil, false
	}
	a.gate.mu.Unlock()
	var wg sync.WaitGroup
	for caller := range callers {
		at := []*harness{a, a, b}[caller%3]
		wg.Go(func() {
			for call := range calls {
				var cmds []ledger.Command
				for i := range perCall {
					n := (caller*calls+call)*perCall + i
					part := commit(id, n)
					part.Amount, part.Partial, part.ID = 4, true, "p"
					cmds = append(cmds, reserve(id, n, 10), part, ledger.Command{Op: ledger.OpRelease, Key: orderKey(n)})
				}
				a.peerQueue("n2").wake()
				for open := cmds; len(open) > 0; { // retry retryable failures, in order
					replies := at.DoAll(context.Background(), open)
					var again []ledger.Command
					for i, r := range replies {
						if ledger.RetryableRejection(r.Err) != nil {
							again = append(again, open[i])
						} else if r.Err != nil {
							t.Errorf("seed %d: %s of %s: %v", seed, open[i].Op, open[i].Key, r.Err)
						}
					}
					open = again
				}
			}
		})
	}
	wg.Wait()
	const orders = callers * calls * perCall
	if got := a.totals(id); got.Committed != 4*orders || got.Reserved != 0 {
		t.Errorf("seed %d: %+v, want %d committed and nothing reserved", seed, got, 4*orders)
	}
	if s := a.Stats(); s.Forwarded == 0 || s.RanHere == 0 || lost.Load() == 0 {
		t.Errorf("%d answers were lost, and it was too quiet to tell: %+v", lost.Load(), s)
	}
}

// wake ends the peer's backoff.
func (p *peerQueue) wake() {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()
	p.backoffUntil = time.Time{}
}
