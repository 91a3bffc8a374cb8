package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Store wraps a store for tests. Its helper methods fail the test on unexpected errors.
type Store struct {
	*store.Store
	testengine.TB
	Engine kv.Store
	Keys   *schema.Keys
	// Clock is the store's manual clock, or nil if the store uses real time.
	Clock *Clock

	commitHook atomic.Pointer[func() embedded.Fault]
}

// New returns an empty store with a manual clock.
func New(t testengine.TB) *Store {
	t.Helper()
	return NewAtFormat(t, schema.MaxFormat)
}

// RaiseFormat raises the store to the current format, as another node would, and finishes its migration.
func (s *Store) RaiseFormat() {
	s.Helper()
	st, err := s.OpenPeer(s.Engine, store.Options{}).Cluster.RaiseFormat(context.Background())
	if err != nil || st.Format != schema.MaxFormat {
		s.Fatalf("raise the format: %+v, %v", st, err)
	}
	if err := s.Migration.Run(context.Background(), st.Format, nil); err != nil {
		s.Fatal(Causes(err))
	}
}

// NewAtFormat is like New but the store has the given format until the test calls RaiseFormat.
func NewAtFormat(t testengine.TB, format uint64) *Store {
	t.Helper()
	if format < schema.OldestFormat {
		t.Fatalf("format %d cannot be written; open a saved store", format)
	}

	s := &Store{}
	if testengine.Name() != "embedded" {
		engine, prefix := testengine.Open(t)
		s.open(t, testengine.Faulty(t, engine, s.commitFault), &Clock{}, store.Options{Prefix: prefix, MaxFormat: format})
		return s
	}
	engine := testengine.Embedded(t, vfs.NewMem(), &embedded.Faults{OnCommit: s.commitFault})
	s.open(t, engine, &Clock{}, store.Options{MaxFormat: format})
	return s
}

// Open returns a store on engine. It uses real time unless opt sets a clock.
func Open(t testengine.TB, engine kv.Store, opt store.Options) *Store {
	t.Helper()
	s := &Store{}
	s.open(t, engine, nil, opt)
	return s
}

// OpenPeer opens the same data as a second node would. The engine must be s.Engine or a wrapper around it. The new
// store shares s's clock unless opt sets one.
func (s *Store) OpenPeer(engine kv.Store, opt store.Options) *Store {
	s.Helper()
	opt.Prefix = s.Keys.Prefix
	other := &Store{}
	other.open(s.TB, engine, s.Clock, opt)
	return other
}

func (s *Store) open(t testengine.TB, engine kv.Store, clock *Clock, opt store.Options) {
	t.Helper()
	if opt.Writer == "" {
		opt.Writer = "n1"
	}
	if opt.Prefix == nil {
		opt.Prefix = []byte("coffer")
	}
	if opt.Now == nil && clock != nil {
		opt.Now = clock.Now
	}
	if opt.Tx.Timeout == 0 {
		opt.Tx.Timeout = time.Minute // tolerate a busy machine
	}
	engine = testengine.Bounded(t, engine)
	st, err := store.Open(context.Background(), engine, opt)
	if err != nil {
		t.Fatal(err)
	}
	s.Store, s.TB, s.Engine, s.Clock, s.Keys = st, t, engine, clock, &schema.Keys{Prefix: opt.Prefix}
}

// Start is the initial time of every Clock.
var Start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// Clock is a manual clock. The zero value shows the time [Start].
type Clock struct{ elapsed atomic.Int64 }

// Now returns the clock's current time.
func (c *Clock) Now() time.Time { return Start.Add(time.Duration(c.elapsed.Load())) }

// Advance moves the clock by d.
func (c *Clock) Advance(d time.Duration) { c.elapsed.Add(int64(d)) }

// OnCommit sets a hook that is called whenever a transaction with writes commits. The hook returns the fault to inject.
// Passing nil removes the hook.
func (s *Store) OnCommit(hook func() embedded.Fault) {
	if hook == nil {
		s.commitHook.Store(nil)
		return
	}
	s.commitHook.Store(&hook)
}

func (s *Store) commitFault() embedded.Fault {
	if hook := s.commitHook.Load(); hook != nil {
		return (*hook)()
	}
	return embedded.Fault{}
}

// NextCommits injects the given faults into the next transactions that commit writes, one fault per commit.
func (s *Store) NextCommits(faults ...embedded.FaultKind) {
	var n atomic.Int64
	s.OnCommit(func() embedded.Fault {
		if i := n.Add(1) - 1; i < int64(len(faults)) {
			return embedded.Fault{Kind: faults[i]}
		}
		return embedded.Fault{}
	})
}

// Apply calls store.Store.Apply with a single bucket, or with no bucket if the argument is nil.
func (s *Store) Apply(ctx context.Context, bucket *ledger.BucketID, cmds []ledger.Command) ([]store.Applied, error) {
	pointers := make([]*ledger.Command, len(cmds))
	for i := range cmds {
		pointers[i] = &cmds[i]
	}
	var buckets []ledger.BucketID
	if bucket != nil {
		buckets = []ledger.BucketID{*bucket}
	}
	return s.Store.Apply(ctx, buckets, pointers)
}

// Batch applies cmds to one bucket as a single batch.
func (s *Store) Batch(bucket ledger.BucketID, cmds ...ledger.Command) []store.Applied {
	s.Helper()
	for i := range cmds {
		cmds[i] = cmds[i].Normalize()
	}
	got, err := s.Apply(context.Background(), &bucket, cmds)
	if err != nil {
		s.Fatal(Causes(err))
	}
	return got
}

// Do runs a command and follows reroutes, as an executor does.
func (s *Store) Do(c ledger.Command) ledger.Reply {
	s.Helper()
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		return ledger.Reply{Err: r}
	}
	var bucket *ledger.BucketID
	for range 64 { // a concurrent reshard can reroute the command several times
		got, err := s.Apply(context.Background(), bucket, []ledger.Command{c})
		if err != nil {
			return ledger.Reply{Err: err}
		}
		if got[0].Reroute == nil {
			return got[0].Reply
		}
		bucket = got[0].Reroute
	}
	s.Fatalf("%s of %s is rerouted too many times", c.Op, c.Key)
	return ledger.Reply{}
}

// Must runs commands that must succeed and returns the last result.
func (s *Store) Must(cmds ...ledger.Command) (last ledger.Result) {
	s.Helper()
	for _, c := range cmds {
		r := s.Do(c)
		if r.Err != nil {
			s.Fatalf("%s of %s: %v", c.Op, c.Key, Causes(r.Err))
		}
		last = r.Result
	}
	return last
}

// Refused runs a command that must be rejected with the given code.
func (s *Store) Refused(want ledger.Code, c ledger.Command) *ledger.Rejection {
	s.Helper()
	return WantCode(s.TB, want, s.Do(c).Err)
}

// WantCode fails the test unless err is a rejection with the given code.
func WantCode(t testengine.TB, want ledger.Code, err error) *ledger.Rejection {
	t.Helper()
	var r *ledger.Rejection
	if !errors.As(err, &r) || r.Code != want {
		t.Fatalf("error is %v, want %s", Causes(err), want)
	}
	return r
}

// Causes formats err and its chain of wrapped errors.
func Causes(err error) string {
	s := fmt.Sprint(err)
	for err = errors.Unwrap(err); err != nil; err = errors.Unwrap(err) {
		s += " <- " + err.Error()
	}
	return s
}

// Audit runs an audit that must pass.
func (s *Store) Audit() *audit.Report {
	s.Helper()
	rep, err := s.Auditor().Audit(context.Background(), nil)
	if err != nil {
		s.Fatal(Causes(err))
	}
	if !rep.OK() {
		s.Fatalf("audit failed: %s", Failures(rep))
	}
	return rep
}

// Failures formats the failed checks of an audit, with examples.
func Failures(rep *audit.Report) string {
	var out []string
	for _, c := range rep.Checks {
		if c.Problems > 0 {
			out = append(out, fmt.Sprintf("%s: %d problems: %s", c.Name, c.Problems, strings.Join(c.Examples, "; ")))
		}
	}
	return strings.Join(out, "\n")
}

// Totals returns a budget's balances.
func (s *Store) Totals(id ledger.BudgetID) ledger.Balances {
	s.Helper()
	v, err := s.Budget(context.Background(), id)
	if err != nil {
		s.Fatal(Causes(err))
	}
	return v.Total
}

// AllEntries lists all entries of a budget.
func (s *Store) AllEntries(id ledger.BudgetID) (all []views.Entry) {
	s.Helper()
	for p := (db.Page{Size: db.MaxPageSize}); ; {
		es, next, err := s.Entries(context.Background(), id, nil, p)
		if err != nil {
			s.Fatal(Causes(err))
		}
		all = append(all, es...)
		if p.Token = next; next == "" {
			return all
		}
	}
}

// DueBlocks returns up to limit of the due rows that follow a row in one slot of the expiry index.
func (s *Store) DueBlocks(ctx context.Context, slot uint64, after schema.DueBlock, limit int) ([]schema.DueBlock, error) {
	bySlot, err := s.BlocksDueBy(ctx, s.Now(), []schema.DueCursor{{Slot: slot, After: after}}, limit)
	if err != nil {
		return nil, err
	}
	return bySlot[0], nil
}

// IsSignal reports whether a key is the signal of events. A meter should ignore it, because whether a transaction writes it
// depends on the time since the earlier ones.
func IsSignal(key []byte) bool { return bytes.HasSuffix(key, new(schema.Keys).SignalToAll()) }
