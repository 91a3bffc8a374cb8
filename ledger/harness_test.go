package ledger

import (
	"slices"
	"testing"
	"time"
)

var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// world is a test fixture with one budget, one bucket and one reservation row. It applies decisions as the store
// does.
type world struct {
	t      testing.TB
	now    time.Time
	budget Budget
	bucket Bucket
	sink   Bucket
	row    Reservation
	// whole is the amount available in the budget's other buckets.
	whole int64
	// entries are all entries made, in order.
	entries []Entry
	// alloc and splits belong to the last attempt.
	alloc   *Allocation
	splits  map[string]*Split
	lotRows lotRows
}

func newWorld(t testing.TB) *world {
	id := BudgetID{Tenant: "t1", Key: "spring"}
	return &world{
		t: t, now: start,
		budget: Budget{
			ID: id, Currency: "BRL", State: BudgetOpen, Epoch: Epoch{Number: 1, Buckets: 1},
			Policy: Policy{Exhaustion: Strict, MaxLifetime: time.Hour},
		},
		bucket: Bucket{ID: BucketID{Budget: id}, Balances: Balances{Funded: 1000, Available: 1000}, Seq: 2, Time: start},
		sink:   Bucket{ID: BucketID{Budget: id, Index: Unallocated}},
		row:    Reservation{Key: OrderKey{Tenant: "t1", Order: "o", Benefit: "coupon"}},
	}
}

// do decides a command and applies the decision.
func (w *world) do(c Command) Decision {
	w.t.Helper()
	c.Key = w.row.Key
	if c.Op == OpReserve {
		c.Budget = w.budget.ID
		if c.Currency == "" {
			c.Currency = "BRL"
		}
		if c.TTL == 0 {
			c.TTL = 10 * time.Minute
		}
	}
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		w.t.Fatalf("the test's own command is invalid: %v", r)
	}

	w.refresh()
	v := w.view()
	d := Decide(v, &c)
	if d.Need == NeedAllocation {
		v.Allocation, v.Split = w.alloc, w.splits[c.ID]
		d = Decide(v, &c)
	}
	if d.Need == NeedPull {
		take := min(d.Short, w.whole)
		if take == d.Short {
			w.whole -= take
			w.bucket.Available += take
			w.bucket.Funded += take
		}
		v.Pulled, v.TotalAvailable = true, w.bucket.Available+w.whole
		d = Decide(v, &c)
	}
	if d.Need == NeedSink {
		v.Sink = &w.sink
		d = Decide(v, &c)
	}
	if d.Need != NeedNothing {
		w.t.Fatalf("%s still needs %d", c.Op, d.Need)
	}
	w.apply(&d)
	if d.Continues {
		return w.do(c)
	}
	return d
}

func (w *world) apply(d *Decision) {
	w.t.Helper()
	for _, en := range []*Entry{d.Entry, d.SinkEntry} {
		if en == nil {
			continue
		}
		w.row.EventSeq++
		if en.EventSeq != w.row.EventSeq {
			w.t.Errorf("%s is event %d, want %d", en.Type, en.EventSeq, w.row.EventSeq)
		}
	}

	if d.Lots != nil {
		w.applyLots(d.Lots)
	} else {
		w.appendEntry(&w.bucket, d.Entry)
	}
	w.appendEntry(&w.sink, d.SinkEntry)

	if d.Attempt != nil {
		if a := w.row.Attempt(d.Attempt.Number); a != nil {
			*a = *d.Attempt
		} else {
			w.row.Attempts = append(w.row.Attempts, *d.Attempt)
		}
	}
	if d.Allocation != nil {
		w.alloc = d.Allocation
	}
	if d.Split != nil {
		if w.splits == nil {
			w.splits = map[string]*Split{}
		}
		w.splits[d.Entry.Cause] = d.Split
	}
}

// appendEntry checks that an entry follows from a bucket, and applies it. en may be nil.
func (w *world) appendEntry(b *Bucket, en *Entry) {
	if en == nil {
		return
	}

	if en.Seq != b.Seq+1 {
		w.t.Errorf("%s has number %d after %d", en.Type, en.Seq, b.Seq)
	}
	if after, ok := b.Balances.Add(en.Delta); !ok || after != en.After {
		w.t.Errorf("%s leaves %+v after %+v and %+v", en.Type, en.After, b.Balances, en.Delta)
	}
	if err := en.After.Check(b.Floor(w.budget.Policy.Floor())); err != nil {
		w.t.Errorf("%s leaves %+v: %v", en.Type, en.After, err)
	}

	b.Balances, b.Seq = en.After, en.Seq
	w.entries = append(w.entries, *en)
}

// onBudget decides a budget command and applies the decision.
func (w *world) onBudget(c Command) BudgetDecision {
	w.t.Helper()
	c.Budget = w.budget.ID
	if c.Op != OpBreakage {
		c.Currency = "BRL"
		w.refresh()
	}
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		w.t.Fatal(r)
	}

	d := DecideBudget(w.budgetView(), &c)
	if d.Lots != nil {
		w.applyLots(d.Lots)
		return d
	}

	if d.Grants != nil {
		w.bucket.Grants, w.bucket.Wallet = d.Grants, d.Wallet
	}
	for i := range d.Entries {
		w.appendEntry(&w.bucket, &d.Entries[i].Entry)
	}
	return d
}

// startWith replaces the fixture's funds with an amount that a command has added, so that a wallet has the lot for it.
func (w *world) startWith(amount int64) {
	w.t.Helper()
	w.bucket.Balances, w.bucket.Seq = Balances{}, 1
	if amount > 0 {
		w.fund(amount)
	}
	w.entries = nil
}

// fund adds plain funds.
func (w *world) fund(amount int64) {
	w.t.Helper()
	if d := w.onBudget(Command{Op: OpFund, ID: "more", Amount: amount}); d.Rejection != nil {
		w.t.Fatal(d.Rejection)
	}
}

// ok runs commands that must be accepted for the first time.
func (w *world) ok(cmds ...Command) Decision {
	w.t.Helper()
	var d Decision
	for _, c := range cmds {
		d = w.do(c)
		if d.Rejection != nil {
			w.t.Fatalf("%s: %v", c.Op, d.Rejection)
		}
		if d.Result.Replayed {
			w.t.Fatalf("%s is replayed", c.Op)
		}
	}
	return d
}

// refused runs a command that must be rejected and must change nothing, except to record the rejection.
func (w *world) refused(code Code, c Command) *Rejection {
	w.t.Helper()
	before := len(w.entries)
	d := w.do(c)
	if d.Rejection == nil || d.Rejection.Code != code {
		w.t.Fatalf("%s gives %+v, %v; want %s", c.Op, d.Result.Outcome, d.Rejection, code)
	}
	if len(w.entries) != before {
		w.t.Errorf("a refused %s wrote an entry", c.Op)
	}
	recordsPrice := c.Op == OpSettle && d.Attempt != nil && d.Attempt.Unpaid != nil
	if d.Attempt != nil && !recordsPrice && !d.Rejection.Code.Info().Recorded && !d.Attempt.CaseOpened && (c.Op != OpRelease || d.Attempt.Withdrawal() == nil) {
		w.t.Errorf("a refused %s changed the row", c.Op)
	}
	return d.Rejection
}

func (w *world) attempt() *Attempt { return &w.row.Attempts[len(w.row.Attempts)-1] }

// worldIn returns a new world with attempt 1 in state s.
func worldIn(t testing.TB, s State) *world {
	w := newWorld(t)
	paths := map[State][]Command{
		StateNone:           {{Op: OpResolve, Target: OpCommit, ID: "other"}},
		StateReserved:       {{Op: OpReserve, Amount: 100}},
		StateCommitted:      {{Op: OpReserve, Amount: 100}, {Op: OpCommit, ID: "c0"}},
		StatePartlyReversed: {{Op: OpReserve, Amount: 100}, {Op: OpCommit, ID: "c0"}, {Op: OpReverse, ID: "r0", Amount: 40}},
		StateReversed:       {{Op: OpReserve, Amount: 100}, {Op: OpCommit, ID: "c0"}, {Op: OpReverse, ID: "r0", Amount: 100}},
		StateReleased:       {{Op: OpReserve, Amount: 100}, {Op: OpRelease, ID: "l0"}},
		StateExpired:        {{Op: OpReserve, Amount: 100}},
		StateRejected:       {},
		StateCancelled:      {{Op: OpRelease, ID: "l0"}},
		StateVoid:           {{Op: OpResolve, Target: OpReserve}},
	}
	w.ok(paths[s]...)
	switch s {
	case StateExpired:
		w.now = w.now.Add(10 * time.Minute)
		w.ok(Command{Op: OpExpire})
	case StateRejected:
		w.refused(InsufficientBudget, Command{Op: OpReserve, Amount: 1001})
	}
	if got := w.attempt().State; got != s {
		t.Fatalf("the way to %s leads to %s", s, got)
	}
	return w
}

func wantFields(t testing.TB, r *Rejection, want ...string) {
	t.Helper()
	if r == nil || r.Code != IdempotencyConflict || !slices.Equal(r.Fields, want) {
		t.Errorf("the refusal is %v, want a conflict of %v", r, want)
	}
}
