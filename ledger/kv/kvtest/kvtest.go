package kvtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Harness is an engine under test. Store and Prefix are required; a case that
// needs a capability whose field is nil is skipped.
type Harness struct {
	Store kv.Store
	// Prefix is the prefix of all keys that the suite uses. No keys may exist under it, and nothing else may use it.
	// The suite clears these keys afterwards.
	Prefix []byte

	// Reopen closes the store cleanly and opens it again.
	Reopen func(t *testing.T) kv.Store
	// Advance moves the engine's clock.
	Advance func(d time.Duration)
	// HoldSync keeps commits from becoming durable until release is called.
	HoldSync func() (release func())
	// Crash simulates a power loss by opening a new store from the data that is currently durable. The old store
	// keeps running until the harness closes it.
	Crash func(t *testing.T) kv.Store
	// Inject makes the next write commit suffer the given fault. For LateLanding, calling the returned function applies
	// the delayed commit and returns its result.
	Inject func(f Fault) (land func() error)
	// MaxWatches is the store's watch limit. If it is 0, the test of that limit is skipped.
	MaxWatches int
	// Remote enables the cases for the rules in which a cluster's client is stricter than the embedded engine.
	Remote bool
	// OpenLimited opens another client of a Remote engine, with the given transaction timeout and limit on open
	// transactions.
	OpenLimited func(t *testing.T, timeout time.Duration, maxOpen int) kv.Store
}

// Fault is a fault that a Harness can inject.
type Fault int

const (
	// Conflict makes the commit return ErrConflict without writing.
	Conflict Fault = iota
	// UnknownLanded makes the commit write and return ErrCommitUnknown.
	UnknownLanded
	// UnknownLost makes the commit return ErrCommitUnknown without writing.
	UnknownLost
	// LateLanding makes the commit return ErrTimedOut and write later.
	LateLanding
)

// testCase is one case of the suite.
type testCase struct {
	name string
	run  func(*env)
}

// Run runs each case of the conformance suite as a subtest with a new harness.
func Run(t *testing.T, open func(t *testing.T) Harness) {
	groups := [][]testCase{
		conflictCases, rangeConflictCases, readCases, addCases, stampCases, stampOrderCases, limitCases,
		lifecycleCases, watchCases, concurrencyCases, faultCases, oracleCases, remoteCases,
	}
	for _, g := range groups {
		for _, c := range g {
			t.Run(c.name, func(t *testing.T) {
				h := open(t)
				e := &env{T: t, h: h, s: h.Store, ctx: t.Context()}
				t.Cleanup(func() { e.wipe() })
				c.run(e)
			})
		}
	}
}

// env is the environment of a test case. Its helpers fail the test on unexpected errors.
type env struct {
	*testing.T
	h   Harness
	s   kv.Store
	ctx context.Context
}

// wipe clears the prefix, if the store is still open.
func (e *env) wipe() {
	_, err := kv.Transact(context.Background(), e.s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(kv.PrefixRange(e.h.Prefix))
		return nil
	})
	if err != nil && !errors.Is(err, kv.ErrClosed) {
		e.Logf("wiping the prefix: %v", err)
	}
}

// key returns name with the prefix prepended.
func (e *env) key(name string) []byte { return append(bytes.Clone(e.h.Prefix), name...) }

// keyRange returns the range of names [from, to).
func (e *env) keyRange(from, to string) kv.Range { return kv.Range{Begin: e.key(from), End: e.key(to)} }

func (e *env) begin() kv.Tx {
	e.Helper()
	tx, err := e.s.Begin(e.ctx)
	if err != nil {
		e.Fatalf("begin: %v", err)
	}
	e.Cleanup(tx.Cancel)
	return tx
}

// beginWithVersion begins a transaction and acquires its read version.
func (e *env) beginWithVersion() kv.Tx {
	e.Helper()
	tx := e.begin()
	if _, err := tx.ReadVersion(); err != nil {
		e.Fatalf("read version: %v", err)
	}
	return tx
}

func (e *env) commit(tx kv.Tx) kv.Stamp {
	e.Helper()
	st, err := tx.Commit(e.ctx)
	if err != nil {
		e.Fatalf("commit: %v", err)
	}
	return st
}

// wantCommitErr asserts that the commit fails with want and returns no stamp.
func (e *env) wantCommitErr(tx kv.Tx, want error) {
	e.Helper()
	st, err := tx.Commit(e.ctx)
	e.wantErr(err, want)
	if st != (kv.Stamp{}) {
		e.Fatalf("failed commit returned stamp %v", st)
	}
}

func (e *env) wantErr(err, want error) {
	e.Helper()
	if !errors.Is(err, want) {
		e.Fatalf("got error %v, want %v", err, want)
	}
}

// set commits name=value pairs.
func (e *env) set(pairs ...string) kv.Stamp {
	e.Helper()
	tx := e.begin()
	for i := 0; i < len(pairs); i += 2 {
		tx.Set(e.key(pairs[i]), []byte(pairs[i+1]))
	}
	return e.commit(tx)
}

// absent is the placeholder value for a missing key.
const absent = "\x00absent"

func (e *env) get(r kv.Reader, name string) string {
	e.Helper()
	v, ok, err := r.Get(e.key(name)).Wait()
	if err != nil {
		e.Fatalf("get %s: %v", name, err)
	}
	if !ok {
		return absent
	}
	return string(v)
}

// want asserts that r reads the given name and value pairs.
func (e *env) want(r kv.Reader, pairs ...string) {
	e.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := e.get(r, pairs[i]); got != pairs[i+1] {
			e.Fatalf("%s = %q, want %q", pairs[i], got, pairs[i+1])
		}
	}
}

// wantStored asserts that a new transaction reads the given name and value pairs.
func (e *env) wantStored(pairs ...string) {
	e.Helper()
	tx := e.begin()
	defer tx.Cancel()
	e.want(tx, pairs...)
}

// rows reads a range and formats it as "name=value name=value".
func (e *env) rows(r kv.Reader, rg kv.Range, opt kv.RangeOptions) (string, bool) {
	e.Helper()
	rows, more, err := r.Range(rg, opt).Wait()
	if err != nil {
		e.Fatalf("range: %v", err)
	}
	return e.show(rows), more
}

func (e *env) show(rows []kv.KeyValue) string {
	var b bytes.Buffer
	for i, row := range rows {
		if i > 0 {
			b.WriteByte(' ')
		}
		fmt.Fprintf(&b, "%s=%s", bytes.TrimPrefix(row.Key, e.h.Prefix), row.Value)
	}
	return b.String()
}

func (e *env) wantRows(r kv.Reader, rg kv.Range, opt kv.RangeOptions, want string, wantMore bool) {
	e.Helper()
	got, more := e.rows(r, rg, opt)
	if got != want {
		e.Fatalf("rows %q, want %q", got, want)
	}
	if more != wantMore {
		e.Fatalf("more is %v, want %v, after rows %q", more, wantMore, got)
	}
}

// all returns the range of all keys under the prefix.
func (e *env) all() kv.Range { return kv.PrefixRange(e.h.Prefix) }
