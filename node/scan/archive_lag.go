package scan

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
)

// leftover describes what a pass of the archive scanner could not do.
type leftover struct {
	// paused is set if an audit or a jump of the clock has stopped the pass.
	paused bool
	// heldBack is how far the oldest entry that has to stay, as for a slow sink, is past its retention.
	heldBack time.Duration
}

// note records a plan that was not carried out, and the cutoff that it was to reach.
func (l *leftover) note(p *archiver.Plan, cutoff time.Time) {
	l.heldBack = max(l.heldBack, cutoff.Sub(p.Until))
}

// pass archives what is due, and records how far it got.
func (a *Archive) pass(ctx context.Context) (more bool, err error) {
	start := time.Now()
	a.left = leftover{}

	err = a.archiveDue(ctx)
	if err == nil && !a.left.paused {
		a.setCaughtUp(start.Add(-a.left.heldBack))
	}
	return false, err
}

func (a *Archive) setCaughtUp(t time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.caughtUp = t
}
