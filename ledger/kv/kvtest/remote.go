package kvtest

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// remoteCases cover the rules in which FoundationDB is stricter than the embedded engine. Code that runs on both
// engines must work with either behavior.
var remoteCases = []testCase{
	{"read conflict on an overwritten key", func(e *env) {
		// The map says for each key whether FoundationDB drops its read conflict, because the transaction overwrote it.
		for other, dropped := range map[string]bool{"a": false, "b": true, "b\x00": false, "c": true, "d": false, "e1": true, "f": false} {
			tx := e.beginWithVersion()
			tx.Set(e.key("b"), nil)
			tx.Clear(e.key("c"))
			tx.Add(e.key("d"), []byte{1})
			tx.ClearRange(e.keyRange("e", "f"))
			tx.AddReadConflict(e.keyRange("a", "g"))
			e.set(other, "other")
			e.Logf("another transaction wrote %q", other)
			if dropped && e.h.Remote {
				e.commit(tx)
			} else {
				e.wantCommitErr(tx, kv.ErrConflict)
			}
		}
	}},
	{"read conflict added before the write is kept", func(e *env) {
		tx := e.beginWithVersion()
		tx.AddReadConflict(kv.KeyRange(e.key("a")))
		tx.Set(e.key("a"), nil)
		e.set("a", "other")
		e.wantCommitErr(tx, kv.ErrConflict)
	}},
	{"failed read that nobody waited for fails the commit", func(e *env) {
		tx := e.begin()
		tx.SetStampedValue(e.key("a"), make([]byte, 10), 0)
		tx.Get(e.key("a"))
		e.wantCommitErr(tx, kv.ErrUnreadable)
		e.wantStored("a", absent)
	}},
	{"rejected read argument does not fail the commit", func(e *env) {
		tx := e.begin()
		tx.Get([]byte("\xff"))
		tx.Range(e.keyRange("b", "a"), kv.RangeOptions{})
		tx.Set(e.key("a"), []byte("1"))
		e.commit(tx)
		e.wantStored("a", "1")
	}},
	{"negative limit", func(e *env) {
		e.set("a", "1")
		if !e.h.Remote {
			e.wantRows(e.begin(), e.all(), kv.RangeOptions{Limit: -2}, "a=1", false)
			return
		}
		_, _, err := e.begin().Range(e.all(), kv.RangeOptions{Limit: -2}).Wait()
		e.wantErr(err, &kv.Error{Code: kv.CodeInternal})
	}},
	{"transaction times out", func(e *env) {
		tx, err := e.openLimited(20*time.Millisecond, 1).Begin(e.ctx)
		if err != nil {
			e.Fatal(err)
		}
		defer tx.Cancel()
		for err == nil {
			_, _, err = tx.Snapshot().Range(e.all(), kv.RangeOptions{}).Wait()
		}
		e.wantErr(err, kv.ErrTimedOut)
		tx.Set(e.key("a"), nil)
		e.wantCommitErr(tx, kv.ErrTimedOut)
		e.wantStored("a", absent)
	}},
	{"begin waits for a free slot", func(e *env) {
		e.s = e.openLimited(time.Minute, 2)
		first, _ := e.begin(), e.begin()
		ctx, cancel := context.WithTimeout(e.ctx, 10*time.Millisecond)
		defer cancel()
		_, err := e.s.Begin(ctx)
		e.wantErr(err, kv.ErrTimedOut)
		first.Cancel()
		e.wantStored("a", absent)
	}},
}

func (e *env) openLimited(timeout time.Duration, maxOpen int) kv.Store {
	e.Helper()
	if e.h.OpenLimited == nil {
		e.Skip("the harness cannot limit transaction time or count")
	}
	return e.h.OpenLimited(e.T, timeout, maxOpen)
}
