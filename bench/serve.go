package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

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

// Serve reads JSON-encoded Configs until EOF. For each Config, it runs and audits a round against l and writes the
// result as one line of JSON.
func Serve(ctx context.Context, in io.Reader, out io.Writer, l Ledger) error {
	b := &Bench{target: &externalTarget{Ledger: l}}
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
	expected expectations
}

// Make implements Target.
func (o *externalTarget) Make(ctx context.Context, b budgetSpec) error {
	o.expected.fund(b)
	return o.Ledger.Make(ctx, b.id, b.funded)
}

// Do implements Target.
func (o *externalTarget) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	replies := o.Ledger.Do(ctx, cmds)
	o.expected.record(cmds, replies)
	return replies
}

// Audit implements Target.
func (o *externalTarget) Audit(ctx context.Context, _ func(string, uint64)) (*Audit, error) {
	return o.expected.audit(ctx, o.Balances)
}

// Counters implements Target. An external ledger provides no batch or conflict counts.
func (o *externalTarget) Counters(context.Context) (Counters, error) {
	return Counters{NoConflicts: true}, nil
}

// Close implements Target. It does nothing, because the caller of Serve closes the ledger.
func (o *externalTarget) Close() error { return nil }
