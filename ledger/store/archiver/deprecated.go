package archiver

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Worth is the former name of [Plan.Size].
//
// Deprecated: Use Size.
func (p *Plan) Worth() int { return p.Size() }

// Forecasted is the former name of [ForecastItem].
//
// Deprecated: Use ForecastItem.
type Forecasted = ForecastItem

// UnderWay is the former name of [Archiver.InProgress].
//
// Deprecated: Use InProgress.
func (a *Archiver) UnderWay(ctx context.Context) (*schema.ArchiveFile, error) {
	return a.InProgress(ctx)
}

// Steady is the former name of [Archiver.CheckClock].
//
// Deprecated: Use CheckClock.
func (a *Archiver) Steady(ctx context.Context, maxStep time.Duration) (time.Time, error) {
	return a.CheckClock(ctx, maxStep)
}

// SteadyFor is the former name of [ClockJumpPause].
//
// Deprecated: Use ClockJumpPause.
const SteadyFor = ClockJumpPause

// Pace is the former name of [Throttle].
//
// Deprecated: Use Throttle.
type Pace = Throttle

// ErrReading is the former name of [ErrDeletionPaused].
//
// Deprecated: Use ErrDeletionPaused.
var ErrReading = ErrDeletionPaused
