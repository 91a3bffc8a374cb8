package record

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// fakeStore is an in-memory Store that can be made to fail.
type fakeStore struct {
	rows   map[schema.CallKey]uint64
	broken bool
	adds   int
}

func (s *fakeStore) Add(_ context.Context, calls []schema.Calls) error {
	s.adds++
	if s.broken {
		return errors.New("the store is away")
	}
	for _, c := range calls {
		s.rows[c.CallKey] += c.Count
	}
	return nil
}

// fixedReply is an Executor that returns the same reply for every command.
type fixedReply ledger.Reply

func (a fixedReply) DoAll(_ context.Context, cmds []ledger.Command) []ledger.Reply {
	out := make([]ledger.Reply, len(cmds))
	for i := range out {
		out[i] = ledger.Reply(a)
	}
	return out
}

func rejects(code ledger.Code, replayed bool) fixedReply {
	return fixedReply{Err: &ledger.Rejection{Code: code, Replayed: replayed}}
}

func on(op ledger.Op, order string) ledger.Command {
	return ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: "t", Order: order, Benefit: "b"}, ID: "i"}
}

// recorded describes the row recorded for a command, or returns "nothing".
func recorded(c ledger.Command, reply fixedReply) string {
	r := New(nil, time.Now, zerolog.Nop())
	r.Wrap(reply).DoAll(context.Background(), []ledger.Command{c})
	for _, c := range r.take() {
		return fmt.Sprintf("%d %s", c.Count, c.Reason)
	}
	return "nothing"
}

func TestWhatIsNoted(t *testing.T) {
	replayed := fixedReply{Result: ledger.Result{Replayed: true}}
	for _, tc := range []struct {
		what  string
		c     ledger.Command
		reply fixedReply
		want  string
	}{
		{"a commit", on(ledger.OpCommit, "o"), fixedReply{}, "nothing"},
		{"a commit again", on(ledger.OpCommit, "o"), replayed, "1 "},
		{"a refused refund", on(ledger.OpReverse, "o"), rejects(ledger.RefundExceedsCommit, false), "1 REFUND_EXCEEDS_COMMITTED"},
		{"another request with the same key", on(ledger.OpCommit, "o"), rejects(ledger.IdempotencyConflict, false), "1 IDEMPOTENCY_CONFLICT"},
		{"a commit of nothing", on(ledger.OpCommit, "o"), rejects(ledger.ReservationNotFound, false), "1 RESERVATION_NOT_FOUND"},
		{"a commit that may have landed", on(ledger.OpCommit, "o"), rejects(ledger.OutcomeUnknown, false), "1 OUTCOME_UNKNOWN"},
		{"a reserve that its receipt tells of", on(ledger.OpReserve, "o"), rejects(ledger.InsufficientBudget, false), "nothing"},
		{"the same again", on(ledger.OpReserve, "o"), rejects(ledger.InsufficientBudget, true), "1 INSUFFICIENT_BUDGET"},
		{"a reclaim without money, which has no receipt", on(ledger.OpReclaim, "o"), rejects(ledger.InsufficientBudget, false), "1 INSUFFICIENT_BUDGET"},
		{"a busy node", on(ledger.OpCommit, "o"), rejects(ledger.Overloaded, false), "nothing"},
		{"a node that ends", on(ledger.OpCommit, "o"), rejects(ledger.Draining, false), "nothing"},
		{"a store that is away", on(ledger.OpCommit, "o"), rejects(ledger.Unavailable, false), "nothing"},
		{"a stranger", on(ledger.OpCommit, "o"), rejects(ledger.PermissionDenied, false), "nothing"},
		{"a question", on(ledger.OpResolve, "o"), replayed, "nothing"},
		{"a budget funded again", ledger.Command{Op: ledger.OpFund, Budget: ledger.BudgetID{Tenant: "t", Key: "b"}}, replayed, "nothing"},
		{"an order without a name", on(ledger.OpCommit, ""), rejects(ledger.InvalidArgument, false), "nothing"},
	} {
		if got := recorded(tc.c, tc.reply); got != tc.want {
			t.Errorf("of %s the record has %q, want %q", tc.what, got, tc.want)
		}
	}
}

// Flushed rows leave the buffer, failed rows are retried, and the remainder is flushed at shutdown.
func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := &fakeStore{rows: map[schema.CallKey]uint64{}, broken: true}
		var log bytes.Buffer
		r := New(st, time.Now, zerolog.New(&log))
		again := r.Wrap(fixedReply{Result: ledger.Result{Replayed: true}})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- r.Run(ctx) }()
		send := func() {
			for i := range 12 {
				c := on(ledger.OpCommit, fmt.Sprint("o", i))
				c.Correlation = "c-1"
				again.DoAll(ctx, []ledger.Command{c, c})
			}
		}
		send()
		time.Sleep(interval + time.Millisecond)
		synctest.Wait()
		if st.adds != 1 || len(r.pending) != 12 || strings.Contains(log.String(), "repeated\"") {
			t.Errorf("the store refused %d times, %d rows wait; the log has %s", st.adds, len(r.pending), &log)
		}
		st.broken = false
		send()
		time.Sleep(interval)
		synctest.Wait()
		if n := strings.Count(log.String(), `"count":4,"correlation_id":"c-1","message":"command repeated"`); len(st.rows) != 12 || len(r.pending) != 0 || n != maxLines ||
			!strings.Contains(log.String(), `"more":2`) {
			t.Errorf("the store has %d rows, %d wait, and the log tells of %d: %s", len(st.rows), len(r.pending), n, &log)
		}
		send()
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		for k, n := range st.rows {
			if n != 6 {
				t.Errorf("%s was repeated %d times, want 6", k.Order, n)
			}
		}
	})
}

// A tenant that sends many duplicates leaves buffer space for other tenants.
func TestMemoryIsBounded(t *testing.T) {
	r := New(nil, time.Now, zerolog.Nop())
	again := r.Wrap(fixedReply{Result: ledger.Result{Replayed: true}})
	for i := range 2 * maxPending {
		again.DoAll(t.Context(), []ledger.Command{on(ledger.OpCommit, fmt.Sprint(i))})
	}
	other := on(ledger.OpCommit, "o")
	other.Key.Tenant = "other"
	again.DoAll(t.Context(), []ledger.Command{other})
	if all := r.take(); len(all) != maxPending/2+1 || r.Dropped() != 2*maxPending-maxPending/2 {
		t.Errorf("%d rows wait, %d commands were dropped", len(all), r.Dropped())
	}
	again.DoAll(t.Context(), []ledger.Command{other})
	if all := r.take(); len(all) != 1 {
		t.Errorf("once they are written there is room for %d", len(all))
	}
}
