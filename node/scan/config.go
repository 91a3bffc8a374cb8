package scan

import (
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

// Config configures the expiry scanner.
type Config struct {
	// Interval is the time between passes. Passes start at whole multiples of Interval. A pass with a backlog is
	// followed immediately by the next.
	Interval time.Duration `yaml:"interval"`
	// PageRows is the maximum number of index rows per read.
	PageRows int `yaml:"page_rows"`
	// PassLimit is the maximum number of reservations expired per pass. The next pass resumes at the next index slot.
	PassLimit int `yaml:"pass_limit"`
	// Rate limits expiries per second, so that a burst does not delay client requests.
	Rate int `yaml:"rate"`
	// CatchUpAfter is how long a hold may be overdue before the scanner switches from Rate to CatchUpRate.
	CatchUpAfter time.Duration `yaml:"catch_up_after"`
	CatchUpRate  int           `yaml:"catch_up_rate"`
	// StallAfter is how long the leader may go without finishing an item or a pass before it reports not ready.
	StallAfter time.Duration `yaml:"stall_after"`
}

// DefaultConfig returns the defaults, which release holds within about a second of their expiry.
func DefaultConfig() Config {
	return Config{
		Interval: time.Second, PageRows: 64, PassLimit: 4096,
		Rate: 4000, CatchUpAfter: 30 * time.Second, CatchUpRate: 40000,
		StallAfter: 30 * time.Second,
	}
}

// Validate reports every field that is out of range.
func (c Config) Validate() error {
	err := errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("page_rows", c.PageRows, 1, 1024),
		bounds.Check("pass_limit", c.PassLimit, 1, 1<<20),
		bounds.Check("rate", c.Rate, 1, 1<<24),
		bounds.Check("catch_up_after", c.CatchUpAfter, 0, 24*time.Hour),
		bounds.Check("catch_up_rate", c.CatchUpRate, 1, 1<<24),
		bounds.Check("stall_after", c.StallAfter, 100*time.Millisecond, 24*time.Hour),
	)
	if err != nil {
		return err
	}
	return bounds.Must(c.StallAfter > c.Interval, "stall_after", c.StallAfter, fmt.Sprintf("more than interval (%s)", c.Interval))
}
