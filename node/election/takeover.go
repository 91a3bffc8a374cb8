package election

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// takeoverAfter is how long the leader's heartbeat must stand still before another node takes over.
	takeoverAfter = 15 * time.Second
	// suspectAfter is a silence that the interval between heartbeats does not explain.
	suspectAfter = 2 * heartbeatInterval
	// writeAttempts is how often a write must fail before the store counts as away. One timeout proves little.
	writeAttempts = 3
)

const takeoverMessage = "leader heartbeat timed out"

// standBy leads whenever the leader falls silent, until ctx is done or lead fails.
func (c *candidate) standBy(ctx context.Context, lead Lead) error {
	for {
		term, err := c.awaitTakeover(ctx)
		if err != nil {
			return err
		}

		err = c.leadIn(ctx, term, c.fence.Beat, lead)
		if !deposed(err) {
			return err
		}
	}
}

// awaitTakeover returns the term in which this node has replaced a silent leader. It fails only when ctx is done.
func (c *candidate) awaitTakeover(ctx context.Context) (term uint64, err error) {
	for {
		silent, err := c.awaitSilence(ctx)
		if err == nil {
			err = c.takeOver(ctx, silent)
		}
		if err == nil {
			c.log.Warn().Str("leader", silent.Node).Uint64("term", silent.Term).Msg(takeoverMessage)
			return silent.Term + 1, nil
		}

		// The store may have failed for the leader too, so the wait starts over.
		c.log.Debug().Err(err).Msg("did not take over")
		if !pause.For(ctx, maxBackoff) {
			return 0, ctx.Err()
		}
	}
}

// takeOver claims the term after that of silent.
func (c *candidate) takeOver(ctx context.Context, silent schema.Leader) error {
	mayHaveLanded := false
	err := insist(ctx, func(ctx context.Context) error {
		err := c.fence.TakeOver(ctx, silent, c.node)
		if errors.Is(err, &ledger.Rejection{Code: ledger.OutcomeUnknown}) {
			mayHaveLanded = true
		}
		return err
	})
	if err == nil || !mayHaveLanded {
		return err
	}

	// A term that nobody leads in would make all nodes wait again.
	stored, readErr := c.readLeader(ctx)
	landed := readErr == nil && stored.Term == silent.Term+1 && stored.Node == c.node
	if !landed {
		return err
	}
	return nil
}

// insist calls write until it succeeds or is fenced, up to writeAttempts times.
func insist(ctx context.Context, write func(context.Context) error) error {
	for attempt := 1; ; attempt++ {
		err := write(ctx)
		if err == nil || Fenced(err) || attempt == writeAttempts {
			return err
		}
		pause.For(ctx, minBackoff)
	}
}

// awaitSilence returns the leader's row once it has stood still for takeoverAfter and this node is fit. It fails as
// soon as the store does.
//
// The silence is the sum of the pauses between checks. A clock would also count the time for which the store hung or
// this process was stopped.
func (c *candidate) awaitSilence(ctx context.Context) (schema.Leader, error) {
	seen, err := c.readLeader(ctx)
	if err != nil {
		return schema.Leader{}, err
	}

	var silence time.Duration
	for pause.For(ctx, heartbeatInterval) {
		current, err := c.readLeader(ctx)
		if err != nil {
			return schema.Leader{}, err
		}

		silence += heartbeatInterval
		switch {
		case current.Term != seen.Term || current.Beats != seen.Beats:
			seen, silence = current, 0
		case silence >= takeoverAfter && !c.isUnfit():
			return seen, nil
		case silence >= suspectAfter:
			// A store that serves only reads silences a healthy leader.
			if err := insist(ctx, c.fence.TryWrite); err != nil {
				return schema.Leader{}, err
			}
		}
	}
	return schema.Leader{}, ctx.Err()
}

// readLeader reads the leader's row, and notes it in the status.
func (c *candidate) readLeader(ctx context.Context) (schema.Leader, error) {
	l, err := c.fence.Leader(ctx)
	if err == nil {
		c.set(func(s *Status) { s.Term, s.Leader = l.Term, l.Node })
	}
	return l, err
}
