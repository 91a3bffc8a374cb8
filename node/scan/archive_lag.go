package scan

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
)

// leftover describes what a pass of the archive scanner could not do.
type leftover struct {
	// paused is set if an audit, a jump of the clock or a node that has not read a file has stopped the pass.
	paused bool
	// dueSince is when the oldest entry that may be left became due: the start of the pass, or earlier if an entry has to
	// stay, as for a slow sink.
	dueSince time.Time
}

// note records a plan that was not carried out. cutoff is that of its retention at this moment.
func (l *leftover) note(p *archiver.Plan, cutoff time.Time) {
	overdue := cutoff.Sub(p.Until)
	if since := time.Now().Add(-overdue); since.Before(l.dueSince) {
		l.dueSince = since
	}
}

// pass archives what is due, and records how far it got.
func (a *Archive) pass(ctx context.Context) (more bool, err error) {
	a.left = leftover{dueSince: time.Now()}

	err = a.archiveDue(ctx)
	if err == nil && !a.left.paused {
		a.setCaughtUp(a.left.dueSince)
	}
	return false, err
}

func (a *Archive) setCaughtUp(t time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.caughtUp = t
}
