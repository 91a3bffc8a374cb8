package health

import (
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// A node that gives up work stays away for at least firstAbsence. That doubles if it fails again within trialPeriod.
	firstAbsence = 20 * time.Second
	maxAbsence   = 160 * time.Second
	trialPeriod  = 10 * time.Minute
)

// absence keeps a fault that comes and goes from moving the work each time.
type absence struct {
	active   bool
	changed  time.Time // when it last began or ended
	relapses int
}

func (a *absence) begin() {
	a.relapses++
	if time.Since(a.changed) > trialPeriod {
		a.relapses = 0
	}
	a.active, a.changed = true, time.Now()
}

func (a *absence) minimum() time.Duration {
	return pause.Ceiling(firstAbsence, maxAbsence, a.relapses)
}

func (a *absence) mayEnd() bool { return a.active && time.Since(a.changed) >= a.minimum() }

func (a *absence) end() { a.active, a.changed = false, time.Now() }
