package facts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	factstore "github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// Executor runs commands. It is implemented by *shard.Executor.
type Executor interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Store persists facts. It is implemented by *due.Store.
type Store interface {
	// UseSchedule sets the schedule of the facts that the store creates itself.
	UseSchedule(sch fact.Schedule)
	SubmitFacts(ctx context.Context, facts []fact.Fact, sch fact.Schedule) ([]factstore.Submitted, error)
	// OrderFacts reads an order's facts together with the reservations and the history that fact.Plan needs.
	OrderFacts(ctx context.Context, tenant, order string) (*fact.View, error)
	// MarkFacts stores the verdicts of fact.Plan. It returns 0 if the facts were already up to date.
	MarkFacts(ctx context.Context, order string, verdicts []fact.Verdict, sch fact.Schedule) (int, error)
	// MarkOrder reads an order and updates the states of its facts in one call, which saves round trips. It returns the
	// order's final view, or nil if the order needs more commands.
	MarkOrder(ctx context.Context, tenant, order string, refused map[fact.CommandKey]*ledger.Rejection, sch fact.Schedule) (settled *fact.View, err error)
	Fact(ctx context.Context, id fact.ID) (*fact.Row, error)
	ResolveFact(ctx context.Context, id fact.ID, reason string) (fact.Row, bool, error)
}

// Config configures an Intake.
type Config struct {
	// Deadline is how long a fact may wait for its prerequisites before it enters state EXCEPTION.
	Deadline time.Duration `yaml:"deadline"`
	// RetryBase and RetryMax are the initial and maximum intervals of the exponential backoff for a pending fact.
	RetryBase time.Duration `yaml:"retry_base"`
	RetryMax  time.Duration `yaml:"retry_max"`
	// PayoutDeadline is how long an order may owe its customer money before a case opens. Zero means the default.
	PayoutDeadline time.Duration `yaml:"payout_deadline"`
}

// DefaultConfig returns the default settings, with a deadline of one day.
func DefaultConfig() Config {
	d := fact.DefaultSchedule()
	return Config{Deadline: d.Deadline, RetryBase: d.Base, RetryMax: d.Max, PayoutDeadline: d.PayoutDeadline}
}

// Validate returns an error that lists every field that is out of range.
func (c Config) Validate() error {
	return errors.Join(
		bounds.Check("deadline", c.Deadline, time.Second, 90*24*time.Hour),
		bounds.Check("payout_deadline", c.PayoutDeadline, 0, 90*24*time.Hour),
		bounds.Check("retry_base", c.RetryBase, 10*time.Millisecond, time.Hour),
		bounds.Check("retry_max", c.RetryMax, max(c.RetryBase, 10*time.Millisecond), 24*time.Hour),
	)
}

func (c Config) schedule() fact.Schedule {
	return fact.Schedule{Deadline: c.Deadline, Base: c.RetryBase, Max: c.RetryMax, PayoutDeadline: c.PayoutDeadline}
}

const (
	// maxRounds is the maximum number of planning rounds per pass over an order. Each round sends one command
	// for the order. Remaining work is left to the next pass.
	maxRounds = 32
	// settleConcurrency is the number of orders that one Submit settles concurrently.
	settleConcurrency = 16
	// maxWatched is the maximum number of orders with pending facts that the Intake tracks in memory. A tenant may use
	// half of the slots that other tenants are not using. Beyond that, a new order evicts another, and the evicted
	// order is left to the periodic fact scanner.
	maxWatched = 200_000
	// maxEvictionProbes is the number of watched orders examined to find one to evict.
	maxEvictionProbes = 64
	// maxWaiting is the maximum number of orders per tenant in the settle queue.
	maxWaiting = 4096
)

// Intake accepts and applies facts. Create one with New. It is safe for concurrent use. Run is required only to
// settle orders in response to commands.
type Intake struct {
	cfg   Config
	store Store
	exec  Executor
	log   zerolog.Logger

	mu         sync.RWMutex
	watched    map[order]*admission.Share // orders known to have pending facts
	watchLimit *admission.Limit           // limits the size of watched
	queue      settleQueue
}

// order identifies an order.
type order struct{ tenant, id string }

// New returns an Intake that stores facts in st and runs commands on exec.
func New(cfg Config, st Store, exec Executor, log zerolog.Logger) (*Intake, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("facts config: %w", err)
	}
	st.UseSchedule(cfg.schedule())
	return &Intake{
		cfg: cfg, store: st, exec: exec, log: log, watched: map[order]*admission.Share{},
		watchLimit: admission.New(admission.Config{Name: "watched", Things: "orders", Slots: maxWatched}),
		queue:      settleQueue{notify: make(chan struct{}, 1)},
	}, nil
}

// Submit stores facts and settles their orders. It returns one result per fact: either its row after settling or a
// rejection. A stored fact counts as accepted even if settling fails; its order is settled later.
func (in *Intake) Submit(ctx context.Context, facts []fact.Fact) ([]factstore.Submitted, error) {
	out := make([]factstore.Submitted, len(facts))
	var valid []fact.Fact
	var inputIndexes []int
	for i := range facts {
		f := facts[i].Normalize()
		if r := f.Validate(); r != nil {
			out[i].Err = r
			continue
		}
		valid, inputIndexes = append(valid, f), append(inputIndexes, i)
	}
	if len(valid) == 0 {
		return out, nil
	}
	stored, err := in.store.SubmitFacts(ctx, valid, in.cfg.schedule())
	if err != nil {
		return nil, err
	}
	seen := map[order]bool{}
	var orders []order
	for j := range stored {
		out[inputIndexes[j]] = stored[j]
		o := order{stored[j].Tenant, stored[j].Order}
		if stored[j].Err == nil && stored[j].State == fact.Pending && !seen[o] {
			seen[o] = true
			orders = append(orders, o)
		}
	}
	rows := in.settleAll(ctx, orders)
	for i := range out {
		if row, ok := rows[out[i].ID]; ok && out[i].Err == nil {
			out[i].Row = row
		}
	}
	return out, nil
}

// settleAll settles orders concurrently and returns the resulting fact rows. The periodic fact scanner retries orders
// that fail.
func (in *Intake) settleAll(ctx context.Context, orders []order) map[fact.ID]fact.Row {
	rows := map[fact.ID]fact.Row{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, settleConcurrency)
	for _, o := range orders {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			view, err := in.settle(ctx, o)
			if err != nil {
				in.log.Debug().Err(err).Str("tenant", o.tenant).Str("order", o.id).Msg("cannot settle order; the scan will retry")
			}
			if view == nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for _, f := range view.Facts {
				rows[f.ID] = f
			}
		})
	}
	wg.Wait()
	return rows
}

// Settle applies all facts of an order that can currently be applied.
func (in *Intake) Settle(ctx context.Context, tenant, id string) error {
	_, err := in.settle(ctx, order{tenant, id})
	return err
}

// settle implements Settle and returns the last view of the order that it read.
func (in *Intake) settle(ctx context.Context, o order) (view *fact.View, err error) {
	rejected := map[fact.CommandKey]*ledger.Rejection{}
	for round := range maxRounds {
		if view, err = in.store.OrderFacts(ctx, o.tenant, o.id); err != nil {
			return view, err
		}
		view.Refused = rejected
		in.updateWatch(o, view.Facts)
		verdicts := fact.Plan(view)
		if cmds := commandsOf(verdicts); len(cmds) > 0 {
			in.send(ctx, cmds, rejected)
			if ctx.Err() != nil {
				return view, context.Cause(ctx)
			}
			if round == 0 {
				// Most orders need only one round of commands, so try to finish with a single call to the store.
				settled, err := in.store.MarkOrder(ctx, o.tenant, o.id, rejected, in.cfg.schedule())
				if err != nil {
					return view, err
				}
				if settled != nil {
					in.updateWatch(o, settled.Facts)
					return settled, nil
				}
			}
			continue
		}
		changed, err := in.store.MarkFacts(ctx, o.id, verdicts, in.cfg.schedule())
		if err != nil {
			return view, err
		}
		if changed == 0 { // no fact changed, so there is no need to read the order again
			return view, nil
		}
		// Read again, so that the caller sees the new states and any fact that arrived meanwhile can proceed.
	}
	return view, nil
}

func commandsOf(verdicts []fact.Verdict) []ledger.Command {
	var cmds []ledger.Command
	for i := range verdicts {
		cmds = append(cmds, verdicts[i].Send...)
	}
	return cmds
}

// send runs commands and records their rejections, so that the next plan does not repeat them. If any command changed
// state, send forgets the transient rejections, because the rejected commands may now succeed.
func (in *Intake) send(ctx context.Context, cmds []ledger.Command, rejected map[fact.CommandKey]*ledger.Rejection) {
	replies := in.exec.DoAll(ctx, cmds)
	progress := false
	for i := range replies {
		if replies[i].Err == nil {
			progress = progress || !replies[i].Result.Replayed
			continue
		}
		var r *ledger.Rejection
		if !errors.As(replies[i].Err, &r) {
			r = &ledger.Rejection{Code: ledger.Internal, Message: "the command failed", Cause: replies[i].Err}
		}
		rejected[fact.KeyOf(&cmds[i])] = r
	}
	if progress {
		maps.DeleteFunc(rejected, func(_ fact.CommandKey, r *ledger.Rejection) bool { return fact.Transient(r.Code) })
	}
}

// Get returns one fact.
func (in *Intake) Get(ctx context.Context, id fact.ID) (*fact.Row, error) {
	if r := id.Validate(); r != nil {
		return nil, r
	}
	return in.store.Fact(ctx, id)
}

// Retry re-evaluates a fact immediately, even in state EXCEPTION, and returns its new state.
func (in *Intake) Retry(ctx context.Context, id fact.ID) (*fact.Row, error) {
	row, err := in.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := in.Settle(ctx, row.Tenant, row.Order); err != nil {
		return nil, err
	}
	return in.store.Fact(ctx, id)
}

// Resolve closes a fact in state EXCEPTION, recording the operator's reason.
func (in *Intake) Resolve(ctx context.Context, id fact.ID, reason string) (fact.Row, bool, error) {
	if r := id.Validate(); r != nil {
		return fact.Row{}, false, r
	}

	row, replayed, err := in.store.ResolveFact(ctx, id, reason)
	if err == nil && row.Kind == fact.OrderOwes { // if this fails, the scanner resumes the order
		in.exec.DoAll(ctx, []ledger.Command{ledger.ResumeOrder(row.Tenant, row.Order)})
	}
	return row, replayed, err
}
