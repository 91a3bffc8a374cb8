package scan

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Rows that cannot be deleted do not block later rows of their slot.
func TestKeptRowsDoNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		now := time.Now()
		for i := range 5 {
			o := fmt.Sprint("poison", i)
			w.hold(7, now.Add(-time.Minute), o)
			w.refuse[o] = ledger.Corrupt
		}
		for i := range 40 {
			w.hold(7, now, fmt.Sprint("good", i))
		}
		cfg := DefaultConfig()
		cfg.PageRows = 8
		e := w.expiry(t, cfg)
		if err := e.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if w.left() != 5 || w.sent["poison0"] != 1 {
			t.Errorf("%d rows left, want 5; poison0 was sent %d times, want 1", w.left(), w.sent["poison0"])
		}
	})
}

// Passes respect the pass limit, the rate and the batch size, and resume where the last one stopped.
func TestBounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		now := time.Now()
		for i := range 40 {
			var orders []string
			for j := range 100 {
				orders = append(orders, fmt.Sprintf("%d-%d", i, j))
			}
			w.hold(uint64(i%5), now, orders...)
		}
		cfg := DefaultConfig()
		cfg.PassLimit, cfg.Rate, cfg.CatchUpAfter = 1000, 1000, time.Hour
		e := w.expiry(t, cfg)
		run(t, e, 2*time.Second+time.Millisecond)
		if n := e.Status(t.Context()).Expired; n < 1500 || n > 2600 {
			t.Errorf("%d expired in 2 s at 1000/s", n)
		}
		run(t, e, 5*time.Second)
		s := e.Status(t.Context())
		// The second run revisits the row that was in progress when the first stopped.
		if s.Expired+s.Skipped != 4000 || s.Skipped >= maxCommands || w.left() != 0 || w.maxBatch != cfg.Rate/batchesPerSecond {
			t.Errorf("status %+v, %d rows left, largest call %d", s, w.left(), w.maxBatch)
		}
	})
}

// Passes skip over any number of stuck rows and eventually retry them.
func TestStuckRowsLeaveOthersTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		const rows, each = 50, 10
		for i := range rows {
			var orders []string
			for j := range each {
				o := fmt.Sprint("stuck ", i, " ", j)
				w.refuse[o] = ledger.Corrupt
				orders = append(orders, o)
			}
			w.hold(5, time.Now(), orders...)
		}
		w.hold(5, time.Now(), "quiet")
		cfg := DefaultConfig()
		cfg.PageRows, cfg.PassLimit = 4, 60
		e := w.expiry(t, cfg)
		for range 2 * rows * each / cfg.PassLimit {
			if err := e.Pass(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if n := w.sent["quiet"]; n != 1 {
			t.Errorf("the hold behind them was looked at %d times", n)
		}
		if first, last := w.sent["stuck 0 0"], w.sent[fmt.Sprintf("stuck %d 0", rows-1)]; first < 2 || last < 1 {
			t.Errorf("the first of them was tried %d times, the last %d", first, last)
		}
	})
}

// A row that fails its pass blocks neither its own slot nor the others.
func TestPanicLeavesOthersTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		for slot := range uint64(2) {
			w.hold(slot, time.Now(), fmt.Sprint("bad ", slot))
			w.hold(slot, time.Now(), fmt.Sprint("good ", slot))
			w.panics = append(w.panics, fmt.Sprint("bad ", slot))
		}
		cfg := DefaultConfig()
		cfg.PageRows = 1
		e := w.expiry(t, cfg)
		for range 4 {
			_ = e.Pass(t.Context()) // fails at each bad row
		}
		for slot := range 2 {
			if n := w.sent[fmt.Sprint("good ", slot)]; n != 1 {
				t.Errorf("the good hold in slot %d was looked at %d times", slot, n)
			}
		}
	})
}

// An overloaded bucket delays other tenants' holds by one pass, not until its backlog is cleared.
func TestBusySlotLeavesOthersTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		n := 0
		fill := func() { // refill as fast as holds expire
			for range 10 {
				var orders []string
				for range 100 {
					n++
					orders = append(orders, fmt.Sprint("hot ", n))
				}
				w.hold(5, time.Now(), orders...)
			}
		}
		fill()
		fill()
		for slot := range uint64(schema.ExpirySlots) {
			w.hold(slot, time.Now(), fmt.Sprint("quiet ", slot))
		}
		cfg := DefaultConfig()
		cfg.PassLimit = 1000
		e := w.expiry(t, cfg)
		for range 3 {
			if err := e.Pass(t.Context()); err != nil {
				t.Fatal(err)
			}
			fill()
		}
		for slot := range uint64(schema.ExpirySlots) {
			if n := w.sent[fmt.Sprint("quiet ", slot)]; n != 1 && slot != 5 {
				t.Errorf("the hold in slot %d was looked at %d times", slot, n)
			}
		}
	})
}

// Passes align to whole seconds, so holds expire on time and without an extra pass, whenever the scanner started.
func TestHoldsReturnAsTheirSecondBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		due := time.Now().Add(5 * time.Second)
		w.hold(3, due, "a")
		time.Sleep(300 * time.Millisecond)
		e := w.expiry(t, DefaultConfig())
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		time.Sleep(time.Until(due) + time.Millisecond)
		w.mu.Lock()
		state := w.states["a"].State
		w.mu.Unlock()
		if n := e.Status(t.Context()).Passes; state != ledger.StateExpired || n > 6 {
			t.Errorf("a millisecond after it was due the hold is %s, after %d passes", state, n)
		}
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestBatchesHaveMoreBucketsAtADistance(t *testing.T) {
	t.Parallel()
	wallets, holds := make([]pendingExpiry, 100), make([]pendingExpiry, 100)
	for i := range wallets {
		wallets[i].cmd.Op, wallets[i].bucket.Budget.Key = ledger.OpBreakage, fmt.Sprint(i)
	}
	for _, tc := range []struct {
		name       string
		queue      []pendingExpiry
		lastCall   time.Duration
		size, cost int
	}{
		{"holds of one bucket", holds, 0, 40, 40},
		{"wallets, local", wallets, time.Millisecond, 3, 9},
		{"wallets, distant", wallets, 50 * time.Millisecond, 64, 192},
		{"holds of one bucket, distant", holds, 20 * time.Millisecond, 80, 80},
	} {
		batch := (&Expiry{lastCall: tc.lastCall}).nextBatch(tc.queue, DefaultConfig().Rate)
		if len(batch) != tc.size || cost(batch) != tc.cost {
			t.Errorf("%s: %d commands that cost %d, want %d and %d", tc.name, len(batch), cost(batch), tc.size, tc.cost)
		}
	}
}

func TestHoldsOfCartsShareABatch(t *testing.T) {
	t.Parallel()
	campaign := ledger.BucketID{Budget: ledger.BudgetID{Key: "sale"}}
	row, states := schema.DueBlock{Bucket: campaign}, holdStates{}
	for _, order := range []string{"a", "b", "c"} {
		credit := schema.DueKey{OrderKey: ledger.OrderKey{Order: order, Benefit: "credit"}}
		states[credit] = holdState{bucket: ledger.BucketID{Budget: ledger.BudgetID{Key: order}}}
		row.Keys = append(row.Keys, schema.DueKey{OrderKey: ledger.OrderKey{Order: order, Benefit: "coupon"}}, credit)
	}

	q := newExpiryQueue([]schema.DueBlock{row, row}, states)
	batch, budgets := new(Expiry).nextBatch(q.commands, DefaultConfig().Rate), ""
	for i := range batch {
		budgets += " " + batch[i].bucket.Budget.Key
	}
	if want := " sale sale sale a b c"; budgets != want {
		t.Fatalf("the batch is for%s, want%s", budgets, want)
	}

	batch[0].reply.Err = context.DeadlineExceeded
	if repeated := q.allReplies()[len(row.Keys)]; repeated.Err == nil {
		t.Error("the second row of a hold that has failed counts as settled")
	}
}

// tornIndex cannot read the order "torn", and has one attempt of every other.
type tornIndex struct{ *fakeLedger }

func (tornIndex) Locate(_ context.Context, keys []ledger.OrderKey) (rows []*ledger.Reservation, _ error) {
	for _, k := range keys {
		if k.Order == "torn" {
			return nil, schema.Corrupt("row", errors.New("torn"))
		}
		rows = append(rows, &ledger.Reservation{Attempts: []ledger.Attempt{{Number: 1}}})
	}
	return rows, nil
}

func TestCorruptRowHidesOnlyItsOwnExpiry(t *testing.T) {
	var holds []schema.DueKey
	for _, order := range []string{"a", "b", "torn", "c", "d"} {
		holds = append(holds, schema.DueKey{OrderKey: ledger.OrderKey{Order: order, Benefit: "coupon"}, Attempt: 1})
	}
	expires := holdStates{}
	if err := (&Expiry{idx: tornIndex{}}).readStates(t.Context(), holds, expires); err != nil || len(expires) != 4 {
		t.Errorf("got %v, %v", expires, err)
	}
}

// stubIndex has archived every reservation.
type stubIndex struct{ *fakeLedger }

func (stubIndex) Locate(_ context.Context, keys []ledger.OrderKey) ([]*ledger.Reservation, error) {
	stubs := make([]*ledger.Reservation, len(keys))
	for i, k := range keys {
		stubs[i] = &ledger.Reservation{Key: k, Archive: 1}
	}
	return stubs, nil
}

// With a retention below the lifetime of a hold, every order is archived before its expiry row is due.
func TestArchivedHoldsCostNoCommand(t *testing.T) {
	w := newWorld()
	w.hold(3, time.Now().Add(-time.Second), "a", "b")

	e, err := New(DefaultConfig(), stubIndex{w}, w, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}

	err = e.Pass(t.Context())
	if s := e.Status(t.Context()); err != nil || w.calls != 0 || s.Skipped != 2 || s.Rows != 1 {
		t.Errorf("%d calls, %+v, %v", w.calls, s, err)
	}
}
