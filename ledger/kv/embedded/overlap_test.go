package embedded

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// pendingTx is a transaction that runs in the background. Read its fields after synctest.Wait.
type pendingTx struct {
	read          string
	ordered, done bool
	err           error
}

// startTx runs body in a transaction and commits it, and waits until that has finished or is blocked.
func startTx(t *testing.T, s *Store, overlap bool, body func(tx kv.Tx) string) *pendingTx {
	t.Helper()
	p, ctx := &pendingTx{}, t.Context()
	if overlap {
		ctx = kv.WithOverlap(ctx, func() { p.ordered = true })
	}
	tx, err := s.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		p.read = body(tx)
		_, p.err = tx.Commit(ctx)
		p.done = true
	}()
	synctest.Wait()
	return p
}

func (p *pendingTx) want(t *testing.T, name string, want pendingTx) {
	t.Helper()
	synctest.Wait()
	if p.read != want.read || p.ordered != want.ordered || p.done != want.done || !errors.Is(p.err, want.err) {
		t.Errorf("%s: %+v, want %+v", name, *p, want)
	}
}

// getting returns a transaction body that reads key.
func getting(key string) func(kv.Tx) string {
	return func(tx kv.Tx) string {
		v, ok, err := tx.Get([]byte(key)).Wait()
		if err != nil || !ok {
			return fmt.Sprint("absent ", err)
		}
		return string(v)
	}
}

// appending returns a transaction body that appends a plus sign to the value of key, and returns the old value.
func appending(key string) func(kv.Tx) string {
	return func(tx kv.Tx) string {
		old := getting(key)(tx)
		tx.Set([]byte(key), []byte(old+"+"))
		return old
	}
}

// openWithKeys opens a store in which each of keys has the value "v".
func openWithKeys(t *testing.T, faults *Faults, keys ...string) *Store {
	t.Helper()
	opt := timedOptions(vfs.NewMem())
	opt.Faults = faults
	s := mustOpen(t, opt)
	for _, key := range keys {
		if err := put(t, s, key); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// Overlapping transactions build on writes that are not durable, but none of them succeeds before those writes are.
// If the sync fails, all of them fail.
func TestOverlapWaitsForTheSync(t *testing.T) {
	t.Parallel()
	for _, syncFails := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			faults := &Faults{}
			s := openWithKeys(t, faults, "k")
			release := faults.HoldSync()
			first := startTx(t, s, true, appending("k"))
			second := startTx(t, s, true, appending("k"))
			reader := startTx(t, s, true, getting("k"))
			first.want(t, "first", pendingTx{read: "v", ordered: true})
			second.want(t, "second", pendingTx{read: "v+", ordered: true})
			reader.want(t, "overlapping reader", pendingTx{read: "v++"})
			startTx(t, s, false, getting("k")).want(t, "ordinary reader", pendingTx{read: "v", done: true})

			final, failure := "v++", error(nil)
			if syncFails {
				faults.BreakDisk()
				final, failure = "v", ErrFailed
			}
			release()
			first.want(t, "first", pendingTx{read: "v", ordered: true, done: true, err: failure})
			second.want(t, "second", pendingTx{read: "v+", ordered: true, done: true, err: failure})
			reader.want(t, "overlapping reader", pendingTx{read: "v++", done: true, err: failure})
			startTx(t, s, true, getting("k")).want(t, "later reader", pendingTx{read: final, done: true})
		})
	}
}

// While a group is being applied, an overlapping transaction reads the values that the group sets and the keys that it
// leaves alone. Other reads wait until the group is applied.
func TestOverlapReadsTheGroupBeingApplied(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		faults := &Faults{}
		s := openWithKeys(t, faults, "added", "cleared", "range/1", "set", "untouched")
		apply := make(chan struct{})
		faults.BeforeApply = func() { <-apply }
		startTx(t, s, true, func(tx kv.Tx) string {
			tx.Add([]byte("added"), []byte{1})
			tx.Clear([]byte("cleared"))
			tx.ClearRange(kv.Range{Begin: []byte("range/"), End: []byte("range0")})
			tx.Set([]byte("new"), []byte("n"))
			tx.Set([]byte("set"), []byte("s"))
			return ""
		})
		keys := func(tx kv.Tx) (all string) {
			rows, _, _ := tx.Range(kv.Range{Begin: []byte("a"), End: []byte("z")}, kv.RangeOptions{}).Wait()
			for _, row := range rows {
				all += string(row.Key) + " "
			}
			return all
		}
		reads := []struct {
			body  func(kv.Tx) string
			waits bool
			want  string
		}{
			{getting("set"), false, "s"},
			{getting("new"), false, "n"},
			{getting("untouched"), false, "v"},
			{getting("never written"), false, "absent <nil>"},
			{getting("added"), true, "w"},
			{getting("cleared"), true, "absent <nil>"},
			{getting("range/1"), true, "absent <nil>"},
			{keys, true, "added new set untouched "},
		}
		started := make([]*pendingTx, len(reads))
		for i, r := range reads {
			if started[i] = startTx(t, s, true, r.body); r.waits {
				r.want = ""
			}
			started[i].want(t, fmt.Sprint("read ", i, " before the group is applied"), pendingTx{read: r.want})
		}
		close(apply)
		for i, r := range reads {
			started[i].want(t, fmt.Sprint("read ", i), pendingTx{read: r.want, done: true})
		}
	})
}

// After an ordinary transaction has lost to overlapping ones, they stop overlapping for long enough to let it retry.
func TestOverlapPausesAfterAConflict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		faults := &Faults{}
		s := openWithKeys(t, faults, "k")
		release := faults.HoldSync()
		startTx(t, s, true, appending("k"))
		loser := startTx(t, s, false, appending("k"))
		next := startTx(t, s, true, appending("k"))
		release()
		loser.want(t, "ordinary transaction", pendingTx{read: "v", done: true, err: kv.ErrConflict})
		next.want(t, "after the conflict", pendingTx{read: "v+", done: true})

		time.Sleep(overlapPause)
		defer faults.HoldSync()()
		startTx(t, s, true, appending("k")).want(t, "after the pause", pendingTx{read: "v++", ordered: true})
	})
}
