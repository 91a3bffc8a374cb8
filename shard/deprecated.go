package shard

import "github.com/coffer-ledger/coffer/ledger"

// Here is the former name of [Local].
//
// Deprecated: Use Local.
type Here = Local

// Wanted is the former name of [Adapting.TargetBuckets].
//
// Deprecated: Use TargetBuckets.
func (p Adapting) Wanted(current int, nodes int, rate float64) int {
	return p.TargetBuckets(current, nodes, rate)
}

// Here is the former name of [Executor.Local].
//
// Deprecated: Use Local.
func (e *Executor) Here() Local { return e.Local() }

// Left is the former name of [AvailablePercent].
//
// Deprecated: Use AvailablePercent.
func Left(total ledger.Balances) float64 { return AvailablePercent(total) }
