package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// oldCopiesInterval is the time between two counts. A restart forgets the time since the last.
const oldCopiesInterval = 10 * time.Minute

// oldCopies counts the time for which an embedded store is live, after which its engine deletes what upgrades and restores
// have left behind. It reads the monotonic clock, so a wrong date deletes nothing. A nil oldCopies has no copies.
type oldCopies struct {
	engine    oldCopyKeeper
	snapshots string
	ledger    *store.Store
	log       zerolog.Logger

	mu sync.Mutex
	// liveAt is the time of the last count, with the test clock's lead. It is zero unless the store was live then.
	liveAt time.Time
}

func (n *Node) newOldCopies(p *components) *oldCopies {
	engine, ok := p.engine.(oldCopyKeeper)
	if !ok {
		return nil
	}
	return &oldCopies{engine: engine, snapshots: n.cfg.Snapshots, ledger: p.ledger, log: n.partLog("old copies")}
}

// list describes the copies.
func (c *oldCopies) list() []string {
	if c == nil {
		return nil
	}

	copies, err := c.engine.OldCopies(c.snapshots)
	if err != nil {
		return []string{fmt.Sprintf("any old copies of the store, which cannot be listed: %v", err)}
	}
	return copies
}

func (c *oldCopies) warnings() (warnings []string) {
	for _, description := range c.list() {
		warnings = append(warnings, "erasures do not reach "+description)
	}
	return warnings
}

// run counts until ctx is done.
func (c *oldCopies) run(ctx context.Context) {
	c.count(ctx)
	for pause.For(ctx, oldCopiesInterval) {
		c.count(ctx)
	}
}

// count ages the copies by the time since the last count, if the store was live both then and now.
func (c *oldCopies) count(ctx context.Context) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()

	since := c.liveAt
	c.liveAt = time.Time{}
	if standby, err := c.ledger.Outbox.Quiet(ctx); standby || err != nil {
		return
	}

	c.liveAt = time.Now().Add(c.ledger.ClockAhead()) // Add keeps the monotonic reading
	if since.IsZero() {
		return
	}

	deleted, err := c.engine.AgeOldCopies(c.snapshots, c.liveAt.Sub(since))
	for _, path := range deleted {
		c.log.Info().Str("path", path).Msg("deleted an old copy of the store")
	}
	if err != nil {
		c.log.Warn().Err(err).Msg("an old copy of the store could not be updated or deleted; the node will try again")
	}
}
