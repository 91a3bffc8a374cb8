package election

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/pause"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// heartbeatInterval is the time between the leader's heartbeats, and also the interval at which a standby process
	// checks for them.
	heartbeatInterval = 3 * time.Second
	// takeoverAfter is how long a standby process waits without a heartbeat before taking over.
	takeoverAfter = 15 * time.Second
)

// standbyMessage is logged when a node without peers loses leadership.
const standbyMessage = "another process using this store is the leader, and this node waits to take over; cluster.peers is not set here: " +
	"if both are nodes of one cluster, set it to the same value on each"

// Alone is the elector of a node without peers. It claims the store's next term at startup, which fences any earlier
// process on the same store. The fenced process, if alive, waits and takes over when the leader's heartbeats stop.
// There is thus only one leader at a time, even among processes that are not configured as peers.
type Alone struct {
	node  string
	fence Fence
	log   zerolog.Logger
	status
}

// NewAlone returns the elector for a node without peers.
func NewAlone(node string, fence Fence, log zerolog.Logger) *Alone {
	return &Alone{node: node, fence: fence, log: log}
}

// Status implements Elector.
func (a *Alone) Status() Status { return a.get() }

// Run leads, or stands by while another process leads.
func (a *Alone) Run(ctx context.Context, lead Lead) error {
	for ctx.Err() == nil {
		var term uint64
		err := retry(ctx, func(ctx context.Context) (err error) {
			term, err = a.fence.ClaimNext(ctx, a.node)
			return err
		})
		if err == nil {
			a.setLeading(term, a.node)
			a.log.Info().Uint64("term", term).Msg("this node leads")
			err = leadWithHeartbeats(db.WithTerm(ctx, term), a.fence, a.log, lead)
			a.clearLeading()
		}
		if ctx.Err() != nil || !Fenced(err) {
			return ignoreIfDone(ctx, err)
		}
		a.log.Warn().Err(err).Uint64("term", term).Msg(standbyMessage)
		a.standBy(ctx)
	}
	return nil
}

// standBy returns when ctx is done or the leader's heartbeat has been unchanged for takeoverAfter on the local clock.
// Failed reads are ignored.
func (a *Alone) standBy(ctx context.Context) {
	var seen schema.Leader
	var unchangedSince time.Time
	for pause.For(ctx, heartbeatInterval) {
		l, err := a.fence.Leader(ctx)
		if err != nil {
			continue
		}
		if unchangedSince.IsZero() || l.Term != seen.Term || l.Beats != seen.Beats {
			seen, unchangedSince = l, time.Now()
			a.set(func(s *Status) { s.Term, s.Leader = l.Term, l.Node })
		}
		if time.Since(unchangedSince) >= takeoverAfter {
			a.log.Warn().Str("leader", l.Node).Uint64("term", l.Term).Msg("leader heartbeat timed out")
			return
		}
	}
}
