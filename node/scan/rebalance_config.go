package scan

import (
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/shard"
)

// RebalanceConfig configures the scanner that evens out funds across buckets.
type RebalanceConfig struct {
	// Enabled turns rebalancing on.
	Enabled bool `yaml:"enabled"`
	// Interval is the time between passes.
	Interval time.Duration `yaml:"interval"`
	// PassLimit is the maximum number of budgets per pass. The next pass resumes after them.
	PassLimit int `yaml:"pass_limit"`
	// Rate limits the operations per second. Scanning a budget and making a move each count as one operation.
	Rate int `yaml:"rate"`
	// SkewLimit, LowWater and MaxMoves are documented in shard.Rebalancing.
	SkewLimit int `yaml:"skew_limit"`
	LowWater  int `yaml:"low_water"`
	MaxMoves  int `yaml:"max_moves"`
}

// DefaultRebalanceConfig returns the defaults, with a pass every ten seconds.
func DefaultRebalanceConfig() RebalanceConfig {
	p := shard.DefaultRebalancing()
	return RebalanceConfig{
		Enabled: true, Interval: 10 * time.Second, PassLimit: 4096, Rate: 400,
		SkewLimit: p.SkewLimit, LowWater: p.LowWater, MaxMoves: p.MaxMoves,
	}
}

func (c RebalanceConfig) rebalancing() shard.Rebalancing {
	return shard.Rebalancing{SkewLimit: c.SkewLimit, LowWater: c.LowWater, MaxMoves: c.MaxMoves}
}

// Validate reports every field that is out of range.
func (c RebalanceConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("pass_limit", c.PassLimit, 1, 1<<20),
		bounds.Check("rate", c.Rate, 1, 1<<20),
		c.rebalancing().Validate(),
	)
}
