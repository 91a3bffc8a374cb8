//go:build long

package distant_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

const trip = 10 * time.Millisecond

func open(t *testing.T, opt distant.Options) *distant.Store {
	return distant.New(testengine.Embedded(t, vfs.NewMem(), nil), opt)
}

func key(i int) []byte { return []byte{'k', byte(i >> 8), byte(i)} }

func transact(ctx context.Context, s kv.Store, fn func(kv.Tx)) error {
	_, err := kv.Transact(ctx, s, kv.Options{Timeout: time.Hour}, func(tx kv.Tx, _ kv.Attempt) error { fn(tx); return nil })
	return err
}

func TestConformance(t *testing.T) {
	kvtest.Run(t, func(t *testing.T) kvtest.Harness {
		s := open(t, distant.Options{Timeout: time.Minute, IgnoreRecent: true})
		return kvtest.Harness{
			Store: s, Prefix: []byte("test/"), Remote: true,
			OpenLimited: func(_ *testing.T, timeout time.Duration, maxOpen int) kv.Store {
				return distant.New(s.Store, distant.Options{Timeout: timeout, MaxOpen: maxOpen})
			},
		}
	})
}

func TestTrips(t *testing.T) {
	all := kv.PrefixRange([]byte("k"))
	for name, c := range map[string]struct {
		run                       func(kv.Tx)
		versions, rounds, commits int
	}{
		"nothing":      {func(kv.Tx) {}, 0, 0, 0},
		"read version": {func(tx kv.Tx) { tx.ReadVersion(); tx.ReadVersion() }, 1, 0, 0},
		"blind write":  {func(tx kv.Tx) { tx.Set(key(1), nil) }, 1, 0, 1},
		"read, write":  {func(tx kv.Tx) { tx.Get(key(1)).Wait(); tx.Set(key(1), nil) }, 1, 1, 1},
		"unawaited":    {func(tx kv.Tx) { tx.Get(key(1)) }, 1, 1, 0},
		"same key":     {func(tx kv.Tx) { tx.Get(key(1)).Wait(); tx.Get(key(1)).Wait() }, 1, 1, 0},
		"own write":    {func(tx kv.Tx) { tx.Set(key(1), nil); tx.Get(key(1)).Wait() }, 1, 0, 1},
		"parallel reads": {func(tx kv.Tx) {
			a, b, c := tx.Get(key(1)), tx.Snapshot().Get(key(2)), tx.Range(all, kv.RangeOptions{})
			c.Wait()
			a.Wait()
			b.Wait()
		}, 1, 1, 0},
		"serial reads": {func(tx kv.Tx) {
			for i := range 5 {
				tx.Get(key(i)).Wait()
			}
		}, 1, 5, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				last := 0
				s := open(t, distant.Options{RoundTrip: trip, OnRound: func(n int) { last = n }})
				start := time.Now()
				if err := transact(t.Context(), s, c.run); err != nil {
					t.Fatal(err)
				}
				want := distant.Counts{Transactions: 1, Versions: c.versions, Rounds: c.rounds, Commits: c.commits}
				if got := s.Counts(); got != want || last != c.rounds || time.Since(start) != time.Duration(want.Trips())*trip {
					t.Errorf("%+v in %s, last round %d; want %+v", got, time.Since(start), last, want)
				}
			})
		})
	}
}

func TestSerialReadsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, distant.Options{RoundTrip: trip})
		start := time.Now()
		err := transact(t.Context(), s, func(tx kv.Tx) {
			for i := range 500 {
				tx.Get(key(i)).Wait()
			}
		})
		if !errors.Is(err, kv.ErrTimedOut) || time.Since(start) != 4*time.Second {
			t.Errorf("%v after %s, want a timeout after 4s", err, time.Since(start))
		}
	})
}

func TestAbandonedCommitTakesEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, distant.Options{RoundTrip: trip})
		ctx, cancel := context.WithTimeout(t.Context(), trip+trip/4)
		defer cancel()
		if err := transact(ctx, s, func(tx kv.Tx) { tx.Set(key(1), nil) }); kv.OutcomeOf(err) != kv.Unknown {
			t.Fatalf("got %v, want an unknown outcome", err)
		}
		var found bool
		if err := transact(t.Context(), s, func(tx kv.Tx) { _, found, _ = tx.Get(key(1)).Wait() }); err != nil || !found {
			t.Errorf("found %v, error %v", found, err)
		}
	})
}

func TestRecentReadVersion(t *testing.T) {
	for name, c := range map[string]struct {
		between func(other kv.Store)
		seen    string // the value that each attempt reads
		want    distant.Counts
	}{
		"current": {func(kv.Store) {}, "a", distant.Counts{Transactions: 1, Rounds: 1, Commits: 1}},
		"stale": {func(other kv.Store) {
			transact(context.Background(), other, func(tx kv.Tx) { tx.Set(key(1), []byte("b")) })
		}, "ab", distant.Counts{Transactions: 2, Versions: 1, Rounds: 2, Commits: 1}},
		"too old": {func(kv.Store) { time.Sleep(kv.MaxTxAge) }, "a", distant.Counts{Transactions: 2, Versions: 1, Rounds: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := open(t, distant.Options{RoundTrip: trip})
				stamp, err := kv.Transact(t.Context(), s, kv.Options{}, func(tx kv.Tx, _ kv.Attempt) error { tx.Set(key(1), []byte("a")); return nil })
				if err != nil {
					t.Fatal(err)
				}
				c.between(s.Store)
				seen := ""
				got := s.Measure(func() {
					err = kv.Read(t.Context(), s, kv.Options{Recent: stamp.Version()}, func(r kv.Reader) error {
						v, _, err := r.Get(key(1)).Wait()
						seen += string(v)
						return err
					})
				})
				if err != nil || seen != c.seen || got != c.want {
					t.Errorf("read %q with %+v, %v; want %q with %+v", seen, got, err, c.seen, c.want)
				}
			})
		})
	}
}
