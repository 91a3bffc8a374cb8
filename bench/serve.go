package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Ledger is an external ledger whose client is outside this module. A separate program benchmarks it with Serve.
// Implementations must be safe for concurrent use.
type Ledger interface {
	// Make creates a budget and funds it with an amount in minor units.
	Make(ctx context.Context, id ledger.BudgetID, funded int64) error
	// Do sends commands in one call and returns one reply per command, in order.
	Do(ctx context.Context, cmds []ledger.Command) []Reply
	// Balances returns a budget's balances.
	Balances(ctx context.Context, id ledger.BudgetID) (ledger.Balances, error)
	// Engine describes the storage engine and its durability.
	Engine() string
}

// roundResult is the JSON line that Serve writes for each Config.
type roundResult struct {
	Result *Result    `json:"result,omitempty"`
	Void   *VoidError `json:"void,omitempty"`
	Error  string     `json:"error,omitempty"`
}

// Serve reads Configs from in until EOF. For each, it runs and audits a round and writes the result to out.
func Serve(ctx context.Context, in io.Reader, out io.Writer, l Ledger) error {
	b := &Bench{target: &externalTarget{Ledger: l, expected: map[ledger.BudgetID]*expectedBalances{}}}
	configs, rounds := json.NewDecoder(in), json.NewEncoder(out)
	for {
		if err := configs.Decode(&b.cfg); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read the config of a round: %w", err)
		}
		b.cond = conditions(b.cfg, b.deps, b.target)
		res, err := b.Drive(ctx)
		if err == nil {
			res.Audit, err = b.Audit(ctx)
		}
		var r roundResult
		switch {
		case err == nil:
			r.Result = res
		case !errors.As(err, &r.Void):
			r.Error = err.Error()
		}
		if err := rounds.Encode(r); err != nil {
			return fmt.Errorf("write the result of a round: %w", err)
		}
	}
}

// externalTarget adapts a Ledger to Target. Its audit compares each budget's balances with the responses that callers
// received.
type externalTarget struct {
	Ledger
	mu       sync.Mutex
	expected map[ledger.BudgetID]*expectedBalances
}

// expectedBalances holds a budget's state as implied by the responses. funded and taken (reserved or committed) are
// in minor units; reserves and commits count accepted commands.
type expectedBalances struct {
	funded, taken     int64
	reserves, commits uint64
}

// matches reports whether b agrees with the responses. Commits carry no amount, so the held amount is checked only if
// all reserves were committed or none were.
func (t *expectedBalances) matches(b *ledger.Balances) bool {
	return b.Funded == t.funded && b.Available == t.funded-t.taken && b.Reserved+b.Committed == t.taken &&
		(t.commits != t.reserves || b.Reserved == 0) && (t.commits != 0 || b.Committed == 0)
}

// Make implements Target.
func (o *externalTarget) Make(ctx context.Context, b budgetSpec) error {
	o.mu.Lock()
	o.expected[b.id] = &expectedBalances{funded: b.funded}
	o.mu.Unlock()
	return o.Ledger.Make(ctx, b.id, b.funded)
}

// Do implements Target.
func (o *externalTarget) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	replies := o.Ledger.Do(ctx, cmds)
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range replies {
		t := o.expected[cmds[i].Budget]
		switch {
		case replies[i].Code != "" || replies[i].Replayed:
		case cmds[i].Op == ledger.OpReserve:
			t.taken += cmds[i].Amount
			t.reserves++
		default:
			t.commits++
		}
	}
	return replies
}

// Audit implements Target.
func (o *externalTarget) Audit(ctx context.Context, _ func(string, uint64)) (*Audit, error) {
	start := time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	a := &Audit{}
	for id, t := range o.expected {
		a.Reservations += t.reserves
		a.Entries += t.reserves + t.commits
		b, err := o.Balances(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("balances of %s: %w", id, err)
		}
		if !t.matches(&b) {
			a.Problems = append(a.Problems, fmt.Sprintf("budget %s has %+v, but the responses imply %+v", id, b, *t))
		}
	}
	a.OK, a.Seconds = len(a.Problems) == 0, time.Since(start).Seconds()
	return a, nil
}

// Counters implements Target. It reports no transactions.
func (o *externalTarget) Counters(context.Context) (Counters, error) {
	return Counters{NoConflicts: true}, nil
}

// Close implements Target. The caller of Serve closes the ledger.
func (o *externalTarget) Close() error { return nil }
