package scan

import (
	"context"
	"time"
)

// Scanner is a background loop that runs on the leader. It is not public API.
type Scanner interface {
	// Run runs passes until ctx is done.
	Run(ctx context.Context) error
	// Progress is safe to call at any time, and does not read the store.
	Progress() Progress
}

// Progress summarizes a scanner's passes.
type Progress struct {
	// Name is the scanner's name in logs and metrics.
	Name string
	// Passes and Failed count the completed and the failed passes.
	Passes, Failed uint64
	// SincePass is the time since the last completed pass began, or zero if the scanner does not run.
	SincePass time.Duration
}

func (l *loop) progress() Progress {
	s := l.status()
	return Progress{Name: l.name, Passes: s.passes, Failed: s.failed, SincePass: s.sincePass}
}

// Progress implements Scanner.
func (e *Expiry) Progress() Progress { return e.loop.progress() }

// Progress implements Scanner.
func (w *Work) Progress() Progress { return w.loop.progress() }

// Progress implements Scanner.
func (r *Rebalance) Progress() Progress { return r.loop.progress() }

// Progress implements Scanner.
func (x *Reconcile) Progress() Progress { return x.loop.progress() }

// Progress implements Scanner.
func (x *Lists) Progress() Progress { return x.loop.progress() }

// Progress implements Scanner.
func (s *Spending) Progress() Progress { return s.loop.progress() }

// Progress implements Scanner.
func (a *Archive) Progress() Progress { return a.loop.progress() }

// Progress implements Scanner.
func (s *Shares) Progress() Progress { return s.loop.progress() }

// Progress implements Scanner. It covers the replay of new entries and that of whole ledgers.
func (g *Integrity) Progress() Progress {
	p, full := g.incremental.progress(), g.fullReplay.progress()
	p.Passes, p.Failed, p.SincePass = p.Passes+full.Passes, p.Failed+full.Failed, max(p.SincePass, full.SincePass)
	return p
}
