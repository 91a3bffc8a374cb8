package scan

import (
	"context"
	"time"

	"github.com/rs/zerolog"
)

// NewPeriodic returns a scanner that calls pass once per interval.
func NewPeriodic(name string, interval time.Duration, pass func(context.Context) error, log zerolog.Logger) Scanner {
	p := &periodic{}
	p.loop = newLoop(name, interval, noStall, func(ctx context.Context) (bool, error) { return false, pass(ctx) }, log)
	return p
}

type periodic struct{ loop loop }

func (p *periodic) Run(ctx context.Context) error { return p.loop.run(ctx) }

func (p *periodic) Progress() Progress { return p.loop.progress() }
