package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestTimeoutsShrinkTheBatchAndOtherFailuresDoNot(t *testing.T) {
	t.Parallel()
	var sizes []int
	var result error
	l := newLoop("test", time.Second, noStall, func(ctx context.Context) (bool, error) {
		sizes = append(sizes, db.BatchSize(ctx, 8))
		return false, result
	}, zerolog.Nop())
	timeout, corrupt := db.Rejection(kv.ErrTimedOut), schema.Corrupt("row", errors.New("torn"))
	for _, result = range []error{corrupt, timeout, timeout, corrupt, nil, nil, nil, nil, nil, nil, nil, nil, nil, nil} {
		l.once(t.Context())
	}
	if want := []int{8, 8, 4, 2, 2, 2, 2, 2, 4, 4, 4, 4, 8, 8}; !slices.Equal(sizes, want) {
		t.Errorf("batch sizes %v, want %v", sizes, want)
	}
}

// runExpiry runs an expiry scanner over one row of 500 due holds until the test ends.
func runExpiry(t *testing.T, keep func(holds int) error) *Expiry {
	w := newWorld()
	orders := make([]string, 500)
	for i := range orders {
		orders[i] = fmt.Sprint("o", i)
	}
	w.hold(3, time.Now().Add(-time.Second), orders...)
	e, err := New(DefaultConfig(), w, w, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	e.BeforeExpire(func(_ context.Context, holds []schema.DueKey) error { return keep(len(holds)) })
	go e.Run(t.Context())
	return e
}

func TestExpiryShrinksUntilItsBatchFits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := runExpiry(t, func(holds int) error {
			if holds > 100 {
				return db.Rejection(kv.ErrTimedOut)
			}
			return nil
		})
		time.Sleep(10 * time.Second)
		if s := e.Status(t.Context()); s.Expired != 500 || s.Failed != 3 || e.Ready() != nil {
			t.Errorf("%+v, %v", s, e.Ready())
		}
	})
}

// A pass that finds no rows after the failed one must not count as completed.
func TestExpiryThatAlwaysFailsOnOneRowIsNotReady(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := runExpiry(t, func(int) error { return db.Rejection(kv.ErrTimedOut) })
		time.Sleep(time.Minute)
		if err := e.Ready(); err == nil || !strings.HasSuffix(err.Error(), "transaction timed out (1031)") || e.Progress().Passes != 0 {
			t.Errorf("%v, %+v", err, e.Progress())
		}
	})
}

func TestBackgroundScannerFailsReadinessUnlessItIsThrottled(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		result    error
		want      string
		maxPasses uint64
	}{
		"corrupt":   {fmt.Errorf("budget secret: %w", &ledger.Rejection{Code: ledger.Corrupt}), "every pass of the test scanner has failed for 11m0s: CORRUPT", 661},
		"throttled": {db.Rejection(kv.ErrThrottled), "<nil>", 30},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLoop("test", time.Second, noStall, func(context.Context) (bool, error) { return false, c.result }, zerolog.Nop())
				l.priority = kv.PriorityBatch
				go l.run(t.Context())
				time.Sleep(11*time.Minute + time.Millisecond)
				p := l.progress()
				if got := fmt.Sprint(p.Err(10 * time.Minute)); got != c.want || p.Failed > c.maxPasses || p.Err(time.Hour) != nil {
					t.Errorf("%s, want %s; %+v", got, c.want, p)
				}
			})
		})
	}
}

// An outage leaves both the smallest batch and a backlog.
func TestExpiryRegainsItsBatchSizeWithinABacklog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const holds = 2000

		w := newWorld()
		for i := range uint64(holds) {
			w.hold(i%schema.ExpirySlots, time.Now().Add(-time.Second), fmt.Sprint("o", i))
		}

		e, err := New(DefaultConfig(), w, w, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		e.loop.batchSize.halvings = maxHalvings

		groups := 0
		e.BeforeExpire(func(context.Context, []schema.DueKey) error {
			groups++
			return nil
		})

		for e.Status(t.Context()).Expired < holds {
			if err := e.Pass(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if groups > holds/2 {
			t.Errorf("%d holds took %d groups", holds, groups)
		}
	})
}
