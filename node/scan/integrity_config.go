package scan

import (
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger/bounds"
)

// IntegrityConfig shapes the loop that replays ledgers.
type IntegrityConfig struct {
	// Enabled runs the loop.
	Enabled bool `yaml:"enabled"`
	// Freeze refuses new reservations of a budget in which a difference was
	// found. Without it a difference is only told.
	Freeze bool `yaml:"freeze"`
	// Interval is the time from one pass to the next. A pass that leaves
	// entries behind is followed at once.
	Interval time.Duration `yaml:"interval"`
	// PassLimit is the most budgets one pass looks at; the next one goes on
	// where it stopped.
	PassLimit int `yaml:"pass_limit"`
	// Rate is the most entries replayed in a second: so many new ones, and as
	// many in rounds over whole ledgers. Each look at a bucket counts as sixteen.
	Rate int `yaml:"rate"`
	// FullEvery is the time from one round over a bucket's whole ledger to the
	// next.
	FullEvery time.Duration `yaml:"full_every"`
}

// DefaultIntegrityConfig looks every ten seconds.
func DefaultIntegrityConfig() IntegrityConfig {
	return IntegrityConfig{Enabled: true, Freeze: true, Interval: 10 * time.Second, PassLimit: 4096, Rate: 40_000, FullEvery: 24 * time.Hour}
}

// Validate names every field that is out of range.
func (c IntegrityConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("pass_limit", c.PassLimit, 1, 1<<20),
		bounds.Check("rate", c.Rate, 1, 1<<26),
		bounds.Check("full_every", c.FullEvery, time.Minute, 400*24*time.Hour),
	)
}
