package election

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

const (
	// heartbeatInterval is the time between the leader's heartbeats, and between the other nodes' checks for them.
	heartbeatInterval = 3 * time.Second
	// fitnessInterval is how often a leader checks that it is still fit.
	fitnessInterval = time.Second
)

// errUnfit ends the leadership of a node that has become unfit.
var errUnfit = errors.New("this node is unfit to lead")

// candidate is what both electors share: it leads in a term that it has claimed, and takes over from a silent leader.
type candidate struct {
	node  string
	fence Fence
	log   zerolog.Logger
	unfit func() bool // nil if the node is always fit
	status
}

// YieldWhen makes the node give up the leadership, and not take it, while unfit returns true. unfit must not block.
// Call YieldWhen before Run.
func (c *candidate) YieldWhen(unfit func() bool) { c.unfit = unfit }

func (c *candidate) isUnfit() bool { return c.unfit != nil && c.unfit() }

// deposed reports whether err ends only a leadership, and not the elector.
func deposed(err error) bool { return Fenced(err) || errors.Is(err, errUnfit) }

// leadIn runs lead in a term that this node has claimed, until lead returns or the node is deposed.
func (c *candidate) leadIn(ctx context.Context, term uint64, beat func(context.Context) error, lead Lead) error {
	c.setLeading(term, c.node)
	defer c.clearLeading()
	c.log.Info().Uint64("term", term).Msg("this node leads")

	g, running := errgroup.WithContext(db.WithTerm(ctx, term))
	running, stop := context.WithCancel(running)
	g.Go(func() error {
		defer stop()
		return lead(running)
	})
	g.Go(func() error { return c.sendHeartbeats(running, beat) })
	g.Go(func() error { return c.watchFitness(running) })

	err := g.Wait()
	c.log.Info().Uint64("term", term).Bool("fenced", Fenced(err)).Msg("this node is no longer the leader")
	return err
}

// sendHeartbeats keeps the other nodes from taking over, and lets an idle leader notice that it was fenced.
func (c *candidate) sendHeartbeats(ctx context.Context, beat func(context.Context) error) error {
	for pause.For(ctx, heartbeatInterval) {
		err := beat(ctx)
		if Fenced(err) || errors.Is(err, errNotElected) {
			return err
		}
		if err != nil && ctx.Err() == nil {
			c.log.Debug().Err(err).Msg("leader could not send a heartbeat")
		}
	}
	return nil
}

// watchFitness runs beside the heartbeats, because those of an unfit node tend to hang.
func (c *candidate) watchFitness(ctx context.Context) error {
	for pause.For(ctx, fitnessInterval) {
		if c.isUnfit() {
			return errUnfit
		}
	}
	return nil
}
