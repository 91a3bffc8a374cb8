package node

import (
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ backup.Engine     = (*embedded.Store)(nil)
	_ backup.History    = (*embedded.Store)(nil)
	_ riskReporter      = (*embedded.Store)(nil)
	_ backup.Source     = (*embedded.Store)(nil)
	_ failureReporter   = (*embedded.Store)(nil)
	_ readFaultReporter = (*embedded.Store)(nil)
	_ snapshotter       = (*embedded.Store)(nil)
	_ oldCopyKeeper     = (*embedded.Store)(nil)
	_ copyDetector      = (*embedded.Store)(nil)
	_ exposureReporter  = (*embedded.Store)(nil)
	_ blockReporter     = (*pgkv.Store)(nil)
	_ riskReporter      = (*pgkv.Store)(nil)
)
