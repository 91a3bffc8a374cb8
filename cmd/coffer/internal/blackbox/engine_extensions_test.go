package blackbox

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/auditcmd"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ auditcmd.ChecksumVerifier    = (*embedded.Store)(nil)
	_ auditcmd.CopyDetector        = (*embedded.Store)(nil)
	_ auditcmd.RiskReporter        = (*pgkv.Store)(nil)
	_ auditcmd.SwitchoverAnnouncer = (*pgkv.Store)(nil)
	_ auditcmd.VersionReporter     = (*pgkv.Store)(nil)
)
