package scan

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// ListsConfig configures the scanner that maintains the order index.
type ListsConfig struct {
	// Enabled turns the scanner on. If false, lists and searches miss new orders.
	Enabled bool `yaml:"enabled"`
	// Interval is the time between passes. A pass with a backlog is followed immediately by the next.
	Interval time.Duration `yaml:"interval"`
}

// DefaultListsConfig returns the defaults. The index lags by at most two seconds unless the node is overloaded.
func DefaultListsConfig() ListsConfig { return ListsConfig{Enabled: true, Interval: time.Second} }

// Validate reports every field that is out of range.
func (c ListsConfig) Validate() error {
	return errors.Join(bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour))
}

// Follower indexes a batch of new ledger entries. *lists.Lists implements it.
type Follower interface {
	// Follow indexes the next batch. It returns the number of entries indexed, and whether more are waiting.
	Follow(ctx context.Context) (entries int, more bool, err error)
}

// Lists is the scanner that keeps the order index up to date. Its methods other than Run are safe for
// concurrent use.
type Lists struct {
	cfg  ListsConfig
	idx  Follower
	loop loop

	mu         sync.Mutex
	entries    uint64    // number of entries indexed
	upToDateAt time.Time // when the index was last up to date, or Run began
}

// ListsStatus is a snapshot of the index scanner's state.
type ListsStatus struct {
	// Entries and Failed count indexed entries and failed passes since the process started.
	Entries, Failed uint64
	// Behind is the time since the index was last up to date, or zero when not running.
	Behind time.Duration
}

// NewLists returns an index scanner.
func NewLists(cfg ListsConfig, idx Follower, log zerolog.Logger) (*Lists, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("lists config: %w", err)
	}
	x := &Lists{cfg: cfg, idx: idx}
	x.loop = newLoop("lists", cfg.Interval, noStall, x.pass, log)
	x.loop.priority = kv.PriorityBatch
	return x, nil
}

// SetPriority replaces the batch priority of the scanner's transactions. Call it before Run.
func (x *Lists) SetPriority(p kv.Priority) { x.loop.priority = p }

// Run indexes the ledger until ctx is done, then returns nil. If the scanner is disabled, it returns nil at once. Run
// may be called again.
func (x *Lists) Run(ctx context.Context) error {
	if !x.cfg.Enabled {
		return nil
	}
	x.markUpToDate()
	return x.loop.run(ctx)
}

func (x *Lists) pass(ctx context.Context) (more bool, err error) {
	began := time.Now()
	n, more, err := x.idx.Follow(ctx)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.entries += uint64(n)
	if err == nil && !more {
		x.upToDateAt = began
	}
	return more, err
}

func (x *Lists) markUpToDate() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.upToDateAt = time.Now()
}

// Status returns a snapshot of the scanner's state.
func (x *Lists) Status() ListsStatus {
	l := x.loop.status()
	x.mu.Lock()
	defer x.mu.Unlock()
	s := ListsStatus{Entries: x.entries, Failed: l.failed}
	if l.running {
		s.Behind = time.Since(x.upToDateAt)
	}
	return s
}
