package scan

import (
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

// defaultReplayRate limits the full replay, in entries per second, if IntegrityConfig.Rate is zero.
const defaultReplayRate = 40_000

// IntegrityConfig configures the scanner that replays ledgers.
type IntegrityConfig struct {
	// Enabled turns the scanner on.
	Enabled bool `yaml:"enabled"`
	// Freeze freezes a budget in which a difference is found. If false, differences are only reported.
	Freeze bool `yaml:"freeze"`
	// Interval is the time between passes. A pass with a backlog is followed immediately by the next.
	Interval time.Duration `yaml:"interval"`
	// PassLimit is the maximum number of budgets per pass. The next pass resumes after them.
	PassLimit int `yaml:"pass_limit"`
	// Rate limits the entries replayed per second, separately for incremental and full replay. Each verification step
	// counts as 16 extra entries. Zero means no limit for new entries, and 40,000 for the full replay.
	Rate int `yaml:"rate"`
	// FullEvery is the time between full replays of a bucket.
	FullEvery time.Duration `yaml:"full_every"`
}

// DefaultIntegrityConfig returns the defaults, with a pass every ten seconds.
func DefaultIntegrityConfig() IntegrityConfig {
	return IntegrityConfig{Enabled: true, Freeze: true, Interval: 10 * time.Second, PassLimit: 4096, FullEvery: 24 * time.Hour}
}

// Validate reports every field that is out of range.
func (c IntegrityConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("pass_limit", c.PassLimit, 1, 1<<20),
		bounds.Check("rate", c.Rate, 0, 1<<26),
		bounds.Check("full_every", c.FullEvery, time.Minute, 400*24*time.Hour),
	)
}
