//go:build fdb

package blackbox

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/auditcmd"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

var _ auditcmd.VersionReporter = (*fdbkv.Store)(nil)
