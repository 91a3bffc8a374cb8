package auditcmd

import (
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ checksumVerifier = (*embedded.Store)(nil)
	_ copyDetector     = (*embedded.Store)(nil)
	_ riskReporter     = (*pgkv.Store)(nil)
	_ versionReporter  = (*pgkv.Store)(nil)
)
