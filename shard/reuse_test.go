package shard

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// Late results do not modify replies that were already returned.
func TestLateAnswersChangeNothing(t *testing.T) {
	h := open(t, DefaultConfig())
	b := h.funded("B", 1, 1000, ledger.Policy{})
	open := h.gate.shut()
	ctx, leave := context.WithCancel(t.Context())
	got := make(chan []ledger.Reply)
	go func() {
		got <- h.DoAll(ctx, []ledger.Command{reserve(b, 1, 1), {Op: ledger.OpReserve, Budget: b}, reserve(b, 2, 1)})
	}()
	<-h.gate.waiting
	leave()
	replies := <-got
	before := fmt.Sprint(replies)
	h.code(replies[0].Err, ledger.OutcomeUnknown)
	h.code(replies[1].Err, ledger.InvalidArgument)
	if replies[2].Err == nil { // either batched with the first or still queued
		t.Errorf("the third was answered: %+v", replies[2])
	}
	open()
	if err := h.Drain(t.Context()); err != nil { // both have committed
		t.Fatal(err)
	}
	if after := fmt.Sprint(replies); after != before {
		t.Errorf("the answers were %s and became %s", before, after)
	}
}

// Batches reuse memory, and no data may leak from one to the next. Each hold must match its own command, even with
// retries and canceled callers.
func TestUsedMemoryKeepsNothing(t *testing.T) {
	cfg := DefaultConfig()
	cfg.BatchLimit = 8
	h := open(t, cfg)
	b := h.funded("B", 4, 1e9, ledger.Policy{})
	const callers, calls = 12, 25
	quoted := func(id int) ledger.Command {
		c := reserve(b, id, int64(2*id+10))
		c.Correlation = fmt.Sprint("for ", id)
		c.Quote = &ledger.Quote{ID: fmt.Sprint("q", id), Lines: []ledger.QuoteLine{
			{ID: fmt.Sprint("l", id, "a"), Quantity: 1, Amount: int64(id + 4)}, {ID: fmt.Sprint("l", id, "b"), Quantity: 1, Amount: int64(id + 6)},
		}}
		return c
	}
	var mu sync.Mutex
	known := map[int]bool{}
	var wg sync.WaitGroup
	for caller := range callers {
		rnd := rand.New(rand.NewPCG(3, uint64(caller)))
		wg.Go(func() {
			for call := range calls {
				ctx, leave := context.WithCancel(t.Context())
				var cmds []ledger.Command
				first := 1000*caller + 10*call
				for id := first; id < first+1+rnd.IntN(5); id++ {
					cmds = append(cmds, quoted(id), ledger.Command{Op: ledger.OpCommit, Key: orderKey(id), Budget: b, ID: fmt.Sprint("p", id)})
				}
				if rnd.IntN(4) == 0 {
					go leave()
				}
				for i, r := range h.DoAll(ctx, cmds) {
					var rej *ledger.Rejection
					switch {
					case r.Err == nil && (r.Result.Key != cmds[i].Key || r.Result.Outcome.Amount != int64(2*(first+i/2)+10)):
						t.Errorf("%s of %s got %+v", cmds[i].Op, cmds[i].Key, r.Result)
					case r.Err == nil && i%2 == 0:
						mu.Lock()
						known[first+i/2] = true
						mu.Unlock()
					case r.Err != nil && (!errors.As(r.Err, &rej) || rej.Code != ledger.Unavailable && rej.Code != ledger.OutcomeUnknown):
						t.Errorf("%s of %s: %v", cmds[i].Op, cmds[i].Key, r.Err)
					}
				}
				leave()
			}
		})
	}
	wg.Wait()
	if err := h.Drain(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(known) < callers*calls/2 {
		t.Errorf("only %d reserves were answered", len(known))
	}
	for id := range known {
		row, err := h.store.Reservation(t.Context(), orderKey(id))
		if err != nil {
			t.Fatal(err)
		}
		all, err := h.store.Allocations(t.Context(), orderKey(id))
		if err != nil || len(all) != 1 {
			t.Fatalf("%v, %v", all, err)
		}
		at, q := row.Attempt(1), all[0].Quote
		if at.Correlation != fmt.Sprint("for ", id) || at.Leg.Amount != int64(2*id+10) || q.ID != fmt.Sprint("q", id) ||
			len(q.Lines) != 2 || q.Lines[1].ID != fmt.Sprint("l", id, "b") || q.Lines[1].Amount != int64(id+6) {
			t.Fatalf("order %d has %+v with %+v", id, at, q)
		}
	}
}

// Single-command calls get their own replies, even while other callers cancel queued or running commands.
func TestUsedCallsKeepNothing(t *testing.T) {
	cfg := DefaultConfig()
	cfg.BatchLimit = 4
	h := open(t, cfg)
	b := h.funded("B", 2, 1e9, ledger.Policy{})
	const callers, calls = 16, 100
	var stayed, answered atomic.Int64
	var wg sync.WaitGroup
	for caller := range callers {
		rnd := rand.New(rand.NewPCG(7, uint64(caller)))
		wg.Go(func() {
			for call := range calls {
				ctx, leave := context.WithCancel(t.Context())
				id := calls*caller + call
				c := reserve(b, id, int64(id+1))
				left := false
				switch rnd.IntN(4) {
				case 0:
					left = true
					go leave()
				case 1:
					c.Currency = "XXX"
				default:
					stayed.Add(1)
				}
				got, err := h.Do(ctx, c)
				leave()
				var rej *ledger.Rejection
				switch {
				case err == nil && (got.Key != c.Key || got.Outcome.Amount != c.Amount || c.Currency == "XXX"):
					t.Errorf("%s of %d got %+v", c.Key, c.Amount, got)
				case err == nil && !left:
					answered.Add(1)
				case err == nil:
				case !errors.As(err, &rej) || rej.Code != ledger.Unavailable && rej.Code != ledger.OutcomeUnknown && (rej.Code != ledger.CurrencyMismatch || c.Currency != "XXX"):
					t.Errorf("%s: %v", c.Key, err)
				}
			}
		})
	}
	wg.Wait()
	if err := h.Drain(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n, of := answered.Load(), stayed.Load(); n != of {
		t.Errorf("%d reserves of %d were accepted", n, of)
	}
	if n := h.Stats().Pending; n != 0 {
		t.Errorf("%d commands are still pending", n)
	}
}

// Cancellation never drops the predecessor of a command that runs, so a commit never runs without its reserve.
func TestNothingRunsWithoutWhatComesBefore(t *testing.T) {
	for started, want := range [][]ledger.Code{
		{ledger.Unavailable, ledger.Unavailable, ledger.Unavailable},
		{ledger.OutcomeUnknown, ledger.Unavailable, ledger.Unavailable},
		{ledger.OutcomeUnknown, ledger.OutcomeUnknown, ledger.Unavailable},
		{ledger.OutcomeUnknown, ledger.OutcomeUnknown, ledger.OutcomeUnknown},
	} {
		e, err := New(DefaultConfig(), nil)
		if err != nil {
			t.Fatal(err)
		}
		e.pending.AcquireExempt(started)
		c := &call{e: e, replies: make([]ledger.Reply, 3)}
		chains := c.chains([]*ticket{{index: 0}, {index: 1}, {index: 2}})
		chains[0].queued = true
		if p := chains[0].start(started); len(p.tickets) != started {
			t.Fatalf("%d commands started, want %d", len(p.tickets), started)
		}
		if n := chains[0].abandon(context.Canceled); n != started {
			t.Errorf("%d commands may take effect, want %d", n, started)
		}
		for i, code := range want {
			var r *ledger.Rejection
			if !errors.As(c.replies[i].Err, &r) || r.Code != code {
				t.Errorf("%d started, command %d: %v, want %s", started, i, c.replies[i].Err, code)
			}
		}
		for range min(started+1, 3) { // the last reply is for an abandoned command
			chains[0].reply(ledger.Reply{})
		}
		if chains[0].isAbandoned() != (started < 3) || chains[0].done != started || e.pending.InUse() != 0 {
			t.Errorf("%d commands started, %d ended, %d slots are taken", started, chains[0].done, e.pending.InUse())
		}
	}
}
