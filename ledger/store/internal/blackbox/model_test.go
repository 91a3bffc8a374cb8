package blackbox

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// The model tracks five numbers per budget, the amounts of each attempt and the first use of each key. It implements
// the state machine without buckets, receipts or entries.

type modelBudget struct {
	state                         ledger.BudgetState
	policy                        ledger.Policy
	available, reserved, net, sum int64 // net: committed − reversed; sum: funded
}

type modelAttempt struct {
	state                                     ledger.State
	budget                                    string
	amount, held, lapsed, committed, reversed int64
	released                                  int64 // not yet reclaimed
	expires                                   time.Time
	refunds                                   map[string]int64 // by ID; 0 once reinstated
	sinks                                     map[string]string
	late                                      map[string]*modelLateCommit // by ID
}

type model struct {
	b        *bench
	budgets  map[string]*modelBudget
	attempts map[string]map[uint32]*modelAttempt
	done     map[string]string // request and result of each accepted or recorded command, by key
	// eras holds the order name prefixes, and left holds the archived ones.
	eras []string
	left map[string]bool
}

var modelBudgets = map[string]struct {
	buckets int
	policy  ledger.Policy
}{
	"exact":   {4, ledger.Policy{LateCommit: ledger.LateReclaim, OverCommit: ledger.OverCommit{Percent: 20}, ReversalSink: budgetID("sinker")}},
	"single":  {1, ledger.Policy{LateCommit: ledger.LateCase, Exhaustion: ledger.Strict, OverCommit: ledger.OverCommit{Amount: 3}}},
	"sinker":  {2, ledger.Policy{}},
	"unalloc": {3, ledger.Policy{LateCommit: ledger.LateReclaim}},
}

func newModel(b *bench) *model {
	m := &model{b: b, eras: []string{"o"}, budgets: map[string]*modelBudget{}, attempts: map[string]map[uint32]*modelAttempt{}, done: map[string]string{}}
	for _, name := range []string{"sinker", "exact", "single", "unalloc"} {
		def := modelBudgets[name]
		m.b.Must(create(name, def.buckets, def.policy))
		m.b.Must(onBudget(ledger.OpFund, name, "start-"+name, 60))
		m.budgets[name] = &modelBudget{state: ledger.BudgetOpen, policy: def.policy, available: 60, sum: 60}
	}
	return m
}

// step sends one random command to the ledger and to the model.
func (m *model) step(t *rapid.T) {
	if rapid.IntRange(0, 9).Draw(t, "control") == 0 {
		m.controlStep(t)
		return
	}
	order := fmt.Sprint(rapid.SampledFrom(m.eras).Draw(t, "era"), rapid.IntRange(0, 5).Draw(t, "order"))
	last, n := m.last(order)
	if rapid.IntRange(0, 9).Draw(t, "earlier") == 0 {
		n = rapid.Uint32Range(1, n+1).Draw(t, "attempt")
		last = m.of(order, n)
	}
	op := rapid.SampledFrom(usual(last)).Draw(t, "op")
	if rapid.IntRange(0, 4).Draw(t, "unusual") == 0 {
		op = ledger.Op(rapid.IntRange(int(ledger.OpReserve), int(ledger.OpResolve)).Draw(t, "any op"))
	}
	amount := rapid.Int64Range(1, 30).Draw(t, "amount")
	c := on(op, order, rapid.SampledFrom([]string{"i1", "i2", "i3", "i4"}).Draw(t, "id"), 0)
	c.Attempt = max(n, 1)
	switch op {
	case ledger.OpReserve:
		budget := rapid.SampledFrom([]string{"exact", "exact", "single", "sinker", "unalloc"}).Draw(t, "budget")
		c = withAttempt(reserve(budget, order, amount), c.Attempt)
		if last != nil && !last.state.HoldsMoney() {
			c.Attempt++
		}
		c.TTL = time.Duration(rapid.IntRange(1, 20).Draw(t, "ttl")) * time.Minute
	case ledger.OpCommit:
		if c.Partial = rapid.Bool().Draw(t, "partial"); c.Partial || rapid.Bool().Draw(t, "some") {
			c.Amount = amount
		}
	case ledger.OpReclaim:
		if rapid.Bool().Draw(t, "some") {
			c.Amount = amount
		}
	case ledger.OpReverse:
		c.Amount = (amount + 2) / 3
	case ledger.OpExpire:
		c.ID = ""
	case ledger.OpResolve:
		c.Target = rapid.SampledFrom([]ledger.Op{ledger.OpCommit, ledger.OpRelease, ledger.OpReverse}).Draw(t, "target")
		m.resolve(t, c)
		return
	}
	m.send(t, c)
}

func (m *model) controlStep(t *rapid.T) {
	switch rapid.IntRange(0, 5).Draw(t, "buckets or policy") {
	case 0:
		m.bucketStep(t)
		return
	case 1:
		m.updateStep(t)
		return
	}
	ops := []ledger.Op{ledger.OpFund, ledger.OpFund, ledger.OpFund, ledger.OpFund, ledger.OpDefund, ledger.OpDefund, ledger.OpFreeze, ledger.OpUnfreeze, ledger.OpUnfreeze, ledger.OpClose}
	budget := rapid.SampledFrom([]string{"exact", "single", "sinker", "unalloc"}).Draw(t, "budget")
	c := onBudget(rapid.SampledFrom(ops).Draw(t, "op"), budget, fmt.Sprint("k", rapid.IntRange(0, 40).Draw(t, "key")), 0)
	if c.Op == ledger.OpFund || c.Op == ledger.OpDefund {
		c.Amount = rapid.Int64Range(1, 100).Draw(t, "amount")
	}
	m.send(t, c)
}

// updateStep changes part of a budget's policy, or ends and restarts the budget.
func (m *model) updateStep(t *rapid.T) {
	budget := rapid.SampledFrom([]string{"exact", "single", "sinker", "unalloc"}).Draw(t, "budget")
	parts := []ledger.Changes{ledger.ChangeLateCommit, ledger.ChangeOverCommit, ledger.ChangeReversalSink, ledger.ChangeEnds, ledger.ChangeEnds}
	c := update(budget, fmt.Sprint("u", rapid.IntRange(0, 60).Draw(t, "key")), rapid.SampledFrom(parts).Draw(t, "part"), ledger.Policy{
		LateCommit: ledger.LateCommit(rapid.IntRange(0, 2).Draw(t, "late")), OverCommit: ledger.OverCommit{Percent: rapid.Int32Range(0, 40).Draw(t, "over")},
	})
	if budget != "sinker" && rapid.Bool().Draw(t, "sink") {
		c.Policy.ReversalSink = budgetID("sinker")
	}
	if rapid.IntRange(0, 3).Draw(t, "ends") == 0 {
		c.Policy.Ends = m.b.Now()
	}
	m.send(t, c)
}

// bucketStep reshards an EXACT budget or moves funds between its buckets. Neither affects the model.
func (m *model) bucketStep(t *rapid.T) {
	budget := rapid.SampledFrom([]string{"exact", "sinker", "unalloc"}).Draw(t, "budget")
	c := onBudget(ledger.OpReshard, budget, fmt.Sprint("b", rapid.IntRange(0, 60).Draw(t, "key")), 0)
	view, err := m.b.Budget(t.Context(), c.Budget)
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if rapid.Bool().Draw(t, "reshard") {
		if c.Buckets = rapid.IntRange(1, 9).Draw(t, "n"); c.Buckets == view.Budget.Buckets() {
			c.Buckets++
		}
	} else {
		c.Op = ledger.OpMove
		c.From = uint16(rapid.IntRange(0, view.TotalBuckets()-1).Draw(t, "from"))
		c.To = uint16(rapid.IntRange(0, view.Budget.Buckets()-1).Draw(t, "to"))
		have := view.Buckets[c.From].Available
		if c.From == c.To || have == 0 {
			return
		}
		c.Amount = rapid.Int64Range(1, have).Draw(t, "amount")
	}
	m.send(t, c)
}

// last returns the latest attempt of an order and its number.
func (m *model) last(order string) (*modelAttempt, uint32) {
	n := uint32(0)
	for k := range m.attempts[order] {
		n = max(n, k)
	}
	return m.of(order, n), n
}

// usual returns the likely next operations for an attempt.
func usual(a *modelAttempt) []ledger.Op {
	if a == nil {
		return []ledger.Op{ledger.OpReserve, ledger.OpReserve, ledger.OpReserve, ledger.OpReserve, ledger.OpRelease}
	}
	switch a.state {
	case ledger.StateReserved:
		return []ledger.Op{ledger.OpCommit, ledger.OpCommit, ledger.OpCommit, ledger.OpExtend, ledger.OpRelease, ledger.OpExpire, ledger.OpExpire}
	case ledger.StateReleased, ledger.StateExpired:
		return []ledger.Op{ledger.OpReclaim, ledger.OpCommit, ledger.OpReserve}
	case ledger.StateCommitted, ledger.StatePartlyReversed:
		return []ledger.Op{ledger.OpReverse, ledger.OpReverse, ledger.OpReverse, ledger.OpReinstate, ledger.OpCommit, ledger.OpReclaim}
	case ledger.StateReversed:
		return []ledger.Op{ledger.OpReinstate, ledger.OpReserve}
	default:
		return []ledger.Op{ledger.OpReserve}
	}
}

// send runs a command and compares the ledger's result with the model's.
func (m *model) send(t *rapid.T, c ledger.Command) {
	key, req := m.key(c), fmt.Sprintf("%s %s %d %s %v %d %d %d", c.Op, c.Budget, c.Amount, c.TTL, c.Partial, c.Buckets, c.From, c.To)
	if c.Op != ledger.OpReserve && !c.Op.OnBudget() {
		req = fmt.Sprintf("%s %d %v", c.Op, c.Amount, c.Partial)
	}
	if c.Op == ledger.OpUpdate {
		req = string(c.Canonical())
	}
	do := m.b.Do
	if rapid.IntRange(0, 9).Draw(t, "preview") == 0 {
		do = m.b.previewed
	}
	got := do(c)
	code := codeOf(t, got.Err)
	if c.Attempt > ledger.MaxAttempts {
		if code != ledger.InvalidArgument {
			t.Fatalf("%s of attempt %d is answered with %q (%v)", c.Op, c.Attempt, code, got.Err)
		}
		return
	}
	if m.left[c.Key.Order] {
		if code != ledger.Gone {
			t.Fatalf("%s of %s, which is in the archive, is answered with %q (%v)", c.Op, c.Key, code, got.Err)
		}
		return
	}
	if first, ok := m.done[key]; ok {
		var want string
		switch {
		case first == "void":
			want = string(ledger.Voided)
		case first[:len(first)-len(tail(first))] != req+"|":
			want = string(ledger.IdempotencyConflict)
		default:
			want = tail(first)
		}
		if string(code) != want {
			t.Fatalf("%s again (%s, first %q): %q, want %q: %v", c.Op, req, first, code, want, got.Err)
		}
		if want == "" && !got.Result.Replayed {
			t.Fatalf("%s again is not replayed", c.Op)
		}
		return
	}
	if m.repeatsReclaimed(&c) {
		if got.Err != nil || !got.Result.Replayed {
			t.Fatalf("the reclaimed commit %s of %s is not replayed: %v", c.ID, c.Key, got.Err)
		}
		return
	}
	want := m.decide(&c)
	if code != want {
		t.Fatalf("%s of %s (attempt %d, %s): the ledger says %q (%v), the model %q", c.Op, c.Key, c.Attempt, req, code, got.Err, want)
	}
	if got.Err == nil && got.Result.Replayed {
		t.Fatalf("%s is replayed the first time", c.Op)
	}
	if want == "" || (c.Op == ledger.OpReserve && want.Info().Recorded) {
		m.done[key] = req + "|" + string(want)
	}
}

func tail(s string) string {
	for i := len(s) - 1; i >= 0; i-- {
		if s[i] == '|' {
			return s[i+1:]
		}
	}
	return ""
}

func (m *model) key(c ledger.Command) string {
	if c.Op.OnBudget() {
		return "budget " + c.ID
	}
	return fmt.Sprint(c.Key, c.Attempt, c.Op, c.ID)
}

func codeOf(t *rapid.T, err error) ledger.Code {
	var r *ledger.Rejection
	if err == nil {
		return ""
	}
	if !errors.As(err, &r) {
		t.Fatalf("an error that is no rejection: %v", err)
	}
	return r.Code
}

// resolve voids an operation that has not happened.
func (m *model) resolve(t *rapid.T, c ledger.Command) {
	key := fmt.Sprint(c.Key, c.Attempt, c.Target, c.ID)
	first, known := m.done[key]
	if m.left[c.Key.Order] || !known && m.of(c.Key.Order, c.Attempt) == nil {
		return // the model does not track attempts that contain only voids
	}
	got := m.b.Must(c)
	if void := !known || first == "void"; got.Void != void {
		t.Fatalf("resolve of %s: void %v, want %v", key, got.Void, void)
	}
	if !known {
		m.done[key] = "void"
	}
}

func (m *model) of(order string, attempt uint32) *modelAttempt { return m.attempts[order][attempt] }

// check compares the sums.
func (m *model) check(t *rapid.T) {
	for name, want := range m.budgets {
		got := m.b.Totals(budgetID(name))
		if got.Funded != want.sum || got.Available != want.available || got.Reserved != want.reserved || got.Committed-got.Reversed != want.net {
			t.Fatalf("budget %s has %+v, the model %+v", name, got, *want)
		}
	}
}

func TestLedgerFollowsModel(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		m := newModel(newBench(t))
		for range rapid.IntRange(20, 120).Draw(rt, "steps") {
			m.step(rt)
			if rapid.IntRange(0, 7).Draw(rt, "time") == 0 {
				m.b.Clock.Advance(time.Duration(rapid.IntRange(1, 12).Draw(rt, "minutes")) * time.Minute)
			}
		}
		m.check(rt)
		rep, err := m.b.Auditor().Audit(t.Context(), nil)
		if err != nil || !rep.OK() {
			rt.Fatalf("audit: %v\n%s", err, storetest.Failures(rep))
		}
		for name := range m.budgets {
			if r := m.b.replay(budgetID(name), time.Time{}); !r.OK() {
				rt.Fatalf("replay of %s: %+v", name, r)
			}
		}
	})
}
