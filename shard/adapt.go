package shard

import (
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
)

// Adapting configures automatic resharding, which adds buckets to a busy budget so that all nodes share its load.
// The bucket count is never reduced automatically, because an operator may have added buckets for an upcoming sale.
type Adapting struct {
	// Enabled turns automatic resharding on.
	Enabled bool `yaml:"enabled"`
	// PerNode is the number of buckets that a busy budget gets per node that accepts commands. A few per node spread
	// the load evenly.
	PerNode int `yaml:"per_node"`
	// BusyRate is the rate, in ledger entries per second, at which a budget counts as busy.
	BusyRate int `yaml:"busy_rate"`
	// Window is the period over which the rate is measured. It is also the minimum interval between two changes.
	Window time.Duration `yaml:"window"`
}

// DefaultAdapting returns the default settings, with automatic resharding enabled. One bucket handles several
// thousand commands per second on one node.
func DefaultAdapting() Adapting {
	return Adapting{Enabled: true, PerNode: 4, BusyRate: 1000, Window: time.Minute}
}

// Validate returns an error that lists every field that is out of range.
func (p Adapting) Validate() error {
	return errors.Join(
		bounds.Check("per_node", p.PerNode, 1, ledger.MaxBuckets),
		bounds.Must(p.BusyRate > 0, "busy_rate", p.BusyRate, "above 0"),
		bounds.Check("window", p.Window, time.Second, 24*time.Hour),
	)
}

// TargetBuckets returns the number of buckets a budget should have, given its current count, the number of nodes that
// accept commands, and its rate in ledger entries per second. It is a pure function.
func (p Adapting) TargetBuckets(current, nodes int, rate float64) int {
	if !p.Enabled || nodes < 2 || rate < float64(p.BusyRate) {
		return current
	}
	return max(current, min(nodes*p.PerNode, ledger.MaxBuckets))
}

// AdaptCommand returns the command that reshards b. Its idempotency key is derived from the current epoch, so
// concurrent attempts reshard only once.
func AdaptCommand(b *ledger.Budget, buckets int) ledger.Command {
	return ledger.Command{
		Op: ledger.OpReshard, Budget: b.ID, Buckets: buckets,
		ID: fmt.Sprintf(ledger.KeyAdapt+"%016x:%d", budgetHash(b.ID), b.Epoch.Number),
	}
}
