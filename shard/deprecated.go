package shard

import "github.com/coffer-ledger/coffer/ledger"

// Adapting is the former name of [AutoReshard].
//
// Deprecated: Use AutoReshard.
type Adapting = AutoReshard

// Here is the former name of [Local].
//
// Deprecated: Use Local.
type Here = Local

// DefaultAdapting is the former name of [DefaultAutoReshard].
//
// Deprecated: Use DefaultAutoReshard.
func DefaultAdapting() AutoReshard { return DefaultAutoReshard() }

// Wanted is the former name of [AutoReshard.TargetBuckets].
//
// Deprecated: Use TargetBuckets.
func (p AutoReshard) Wanted(current int, nodes int, rate float64) int {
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
