package scan

import (
	"context"
	"fmt"
	"time"
)

// Scanner is a background loop that runs on the leader.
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
	// Failing is how long passes have been failing without a success, and Reason describes the last failure without
	// naming any tenant's data.
	Failing time.Duration
	Reason  string
	// WarnOnly is set if the failure lies outside the node and its store, and so does not affect readiness.
	WarnOnly bool
	// Stalled is not nil if a scanner with a stall_after setting has exceeded it.
	Stalled error
	// Halvings is the number of times that the scanner's batch is currently halved.
	Halvings int
}

// Err returns an error if the scanner has stalled, or if every pass has failed for longer than failAfter.
func (p Progress) Err(failAfter time.Duration) error {
	if p.Stalled != nil || p.Failing <= failAfter {
		return p.Stalled
	}
	return fmt.Errorf("every pass of the %s scanner has failed for %s: %s", p.Name, p.Failing.Round(time.Millisecond), p.Reason)
}

func (l *loop) progress() Progress {
	s := l.status()
	return Progress{Name: l.name, Passes: s.passes, Failed: s.failed, SincePass: s.sincePass, Failing: s.failing, Reason: s.reason, Stalled: l.ready(), Halvings: s.halvings}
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

// Progress implements Scanner. An outage of the archive's storage is only a warning, because it must not take
// the node out of service.
func (a *Archive) Progress() Progress {
	p := a.loop.progress()
	p.WarnOnly = p.Reason == otherReason
	return p
}

// Progress implements Scanner.
func (s *Shares) Progress() Progress { return s.loop.progress() }

// Progress implements Scanner. It covers the replay of new entries and that of whole ledgers.
func (g *Integrity) Progress() Progress {
	p, full := g.incremental.progress(), g.fullReplay.progress()
	p.Passes, p.Failed, p.SincePass = p.Passes+full.Passes, p.Failed+full.Failed, max(p.SincePass, full.SincePass)
	p.Halvings = max(p.Halvings, full.Halvings)
	if full.Failing > p.Failing {
		p.Failing, p.Reason = full.Failing, full.Reason
	}
	return p
}
