package blackbox

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecmd"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ storecmd.ChecksumVerifier    = (*embedded.Store)(nil)
	_ storecmd.CopyDetector        = (*embedded.Store)(nil)
	_ storecmd.RiskReporter        = (*pgkv.Store)(nil)
	_ storecmd.SwitchoverAnnouncer = (*pgkv.Store)(nil)
	_ storecmd.VersionReporter     = (*pgkv.Store)(nil)
)
