package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// changedBuckets is a Verifier that leaves every bucket to VerifyNext.
type changedBuckets struct{ Verifier }

func (changedBuckets) Unverified(_ context.Context, buckets []ledger.Bucket, _ schema.Round, _ time.Duration) ([]bool, error) {
	return slices.Repeat([]bool{true}, len(buckets)), nil
}

// busyVerifier replays one budget and fakes a backlog for all others.
type busyVerifier struct {
	Verifier
	watched ledger.BudgetID
	others  map[schema.Round]audit.Verification
	// looked is signaled after the watched budget's new entries are replayed.
	looked chan struct{}
}

func (v *busyVerifier) VerifyNext(ctx context.Context, id ledger.BucketID, floor int64, r schema.Round, every time.Duration) (audit.Verification, error) {
	if id.Budget != v.watched {
		return v.others[r], nil
	}
	step, err := v.Verifier.VerifyNext(ctx, id, floor, r, every)
	if r == schema.RoundNew {
		select {
		case v.looked <- struct{}{}:
		default:
		}
	}
	return step, err
}

// Under steady load, bad entries written just after a check freeze their budget within the interval plus two seconds.
// The delay is counted, and existing holds can still be settled.
func TestNewDifferenceFreezesSoon(t *testing.T) {
	for name, c := range map[string]struct {
		budgets, buckets int
		others           map[schema.Round]audit.Verification
	}{
		"alone":             {},
		"many buckets":      {24, 256, nil},
		"a hot budget":      {1, 16, map[schema.Round]audit.Verification{schema.RoundNew: {To: 12_500}}},
		"a long full round": {1, 16, map[schema.Round]audit.Verification{schema.RoundAll: {To: 3200, More: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := openTestLedger(t)
				for i := range c.budgets {
					b.funded(fmt.Sprint("other", i), c.buckets, 1000, ledger.Policy{})
				}
				id := b.funded("watched", 1, 1000, ledger.Policy{})
				freezesSoon(t, b, &busyVerifier{Verifier: changedBuckets{b.store.Auditor()}, watched: id, others: c.others, looked: make(chan struct{})})
			})
		})
	}
}

func freezesSoon(t *testing.T, b *testLedger, v *busyVerifier) {
	cfg, id := DefaultIntegrityConfig(), v.watched
	g, err := NewIntegrity(cfg, v, b.store.Reconciler, b.Executor, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- g.Run(ctx) }()
	defer func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}()
	<-v.looked
	spent, dropped := paid(id, "spent", 3), paid(id, "dropped", 3)
	b.must(spent[0], dropped[0])
	view, err := b.store.Budget(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	forged := view.Buckets[0]
	forged.Funded += 2
	forged.Available += 2
	b.store.Set(b.store.Keys.Bucket(forged.ID), schema.EncodeBucket(&forged))
	time.Sleep(cfg.Interval + 2*time.Second) // fake time
	if s := g.Status(); s.Frozen != 1 || s.Took < cfg.Interval-time.Second || s.Took > cfg.Interval+2*time.Second {
		t.Fatalf("the budget is %s: %+v", b.state(id), s)
	}
	if _, err := b.Do(ctx, paid(id, "new", 1)[0]); !errors.Is(err, &ledger.Rejection{Code: ledger.BudgetFrozenCode}) {
		t.Errorf("a new reservation gives %v", err)
	}
	b.must(spent[1], ledger.Command{Op: ledger.OpRelease, Key: dropped[0].Key}, ledger.Command{Op: ledger.OpReverse, Key: spent[0].Key, ID: "r", Amount: 2})
}
