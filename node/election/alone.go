package election

import (
	"context"

	"github.com/rs/zerolog"
)

// standbyMessage is logged when a node without peers loses leadership.
const standbyMessage = "another process using this store is the leader, and this node waits to take over; cluster.peers is not set here: " +
	"that suits two nodes, but with three or more, set it to the same value on each"

// Alone is the elector of a node without peers. It claims the store's next term at startup, which fences any earlier
// process on the same store. The fenced process, if alive, waits and takes over when the leader's heartbeats stop.
// There is thus only one leader at a time, even among processes that are not configured as peers.
type Alone struct{ candidate }

// NewAlone returns the elector for a node without peers.
func NewAlone(node string, fence Fence, log zerolog.Logger) *Alone {
	return &Alone{candidate{node: node, fence: fence, log: log}}
}

// Status implements Elector.
func (a *Alone) Status() Status { return a.get() }

// Run leads, or stands by while another process leads.
func (a *Alone) Run(ctx context.Context, lead Lead) error {
	var term uint64
	err := retry(ctx, func(ctx context.Context) (err error) {
		term, err = a.fence.ClaimNext(ctx, a.node)
		return err
	})

	for err == nil {
		err = a.leadIn(ctx, term, a.fence.Beat, lead)
		if ctx.Err() != nil || !deposed(err) {
			break
		}
		if Fenced(err) {
			a.log.Warn().Err(err).Uint64("term", term).Msg(standbyMessage)
		}

		term, err = a.awaitTakeover(ctx)
	}
	return ignoreIfDone(ctx, err)
}
