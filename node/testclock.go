package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/scan"
)

const (
	// maxClockSteps limits the stops of one advance.
	maxClockSteps = 400
	// advanceGrace is how long an advance goes on without its caller. The clock then jumps to its target.
	advanceGrace = 5 * time.Minute
)

// testClock implements server.TestClock. It moves only the ledger's time: signatures, timeouts and the retention of events
// keep the machine's, because they concern programs whose clocks have not moved.
type testClock struct {
	n  *Node
	p  *components
	mu sync.Mutex // serializes advances
}

// Ahead implements server.TestClock.
func (c *testClock) Ahead() time.Duration { return c.p.ledger.ClockAhead() }

// Advance implements server.TestClock.
func (c *testClock) Advance(ctx context.Context, d time.Duration, key string) (replayed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// The advance outlasts a caller that times out, and the caller's retry waits for it.
	ctx, cancel := outlast(kv.WithPriority(ctx, kv.PriorityBatch), advanceGrace)
	defer cancel()

	target, replayed, err := c.p.ledger.RecordAdvance(ctx, d, key)
	if err != nil {
		return false, err
	}
	defer c.p.ledger.SetClockAhead(target) // even if a scan fails
	c.n.log.Info().Dur("ahead_ms", target).Msg("advancing the test clock")
	node := drainableMaintainer{drainStarted: c.n.drainStarted}
	return replayed, node.cancelOnDrain(ctx, func(ctx context.Context) error { return c.runTo(ctx, target) })
}

// outlast returns a context that ends grace after its parent.
func outlast(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		pause.For(ctx, grace)
		cancel()
	})

	return ctx, func() {
		stop()
		cancel()
	}
}

// runTo moves the clock until it is ahead by target. It stops wherever something expires or renews, so that entries
// have about the order and the dates that waiting would give them.
func (c *testClock) runTo(ctx context.Context, target time.Duration) error {
	st := c.p.ledger
	minStep := max(time.Second, (target-st.ClockAhead())/maxClockSteps)
	for {
		if err := c.catchUp(ctx); err != nil {
			return err
		}
		step := target - st.ClockAhead()
		if step == 0 {
			break
		}
		next, ok, err := st.OldestDue(ctx)
		if err != nil {
			return err
		}
		if ok {
			step = min(step, max(minStep, next.Sub(st.Now())))
		}
		st.SetClockAhead(st.ClockAhead() + step)
	}
	if err := c.expireDelayed(ctx); err != nil {
		return err
	}
	return c.catchUp(ctx)
}

// catchUp finishes the work that is due. Payments come first, because their outcomes decide which holds expire.
func (c *testClock) catchUp(ctx context.Context) error {
	p := c.p
	p.copies.count(ctx)

	for _, run := range []func(context.Context) error{
		p.paymentScanner.CatchUp, p.work.CatchUp, p.expiry.CatchUp, p.lists.CatchUp,
	} {
		if err := run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// expireDelayed expires and renews what is due but indexed for later: the index rounds expiries up, and spreads
// renewals over ledger.RenewalSpread. The ledger rejects the commands for whatever is not due.
func (c *testClock) expireDelayed(ctx context.Context) error {
	cfg := scan.DefaultConfig()
	cfg.PassLimit, cfg.Rate = 1<<20, cfg.CatchUpRate
	early, err := scan.New(cfg, lookahead{c.p.ledger}, c.p.internal, zerolog.Nop())
	if err != nil {
		return err
	}
	early.BeforeExpire(c.p.payments.ExtendHolds)
	return early.Pass(ctx)
}

// lookahead is a scan.Index that shows rows ledger.RenewalSpread early.
type lookahead struct{ *store.Store }

// Now implements scan.Index.
func (l lookahead) Now() time.Time { return l.Store.Now().Add(ledger.RenewalSpread) }

// DropDue keeps the rows for the expiry scanner, because they may list something that is not yet due.
func (lookahead) DropDue(context.Context, []schema.DueBlock) error { return nil }

// realTimeOutbox gives the relay the machine's time, so that an advance trims no event before a test can read it.
type realTimeOutbox struct {
	*outbox.Outbox
	now func() time.Time
}

// Now returns the machine's time.
func (o realTimeOutbox) Now() time.Time { return o.now() }

// hasTestClock reports whether the clock may be advanced. The other nodes of a shared store would not follow it.
func (n *Node) hasTestClock() bool { return n.deps.TestClock && n.deps.StoreKind == embeddedKind }

// checkClock refuses to serve real orders from a store that lives in the future.
func (n *Node) checkClock(st *store.Store) error {
	if st.ClockAhead() == 0 {
		return nil
	}
	if !n.hasTestClock() {
		return fmt.Errorf(`the store's test clock was advanced to %s; open it with "coffer dev", or serve another store`,
			st.Now().Format(time.RFC3339))
	}
	n.log.Info().Time("ledger_time", st.Now()).Msg("the test clock is ahead")
	return nil
}
