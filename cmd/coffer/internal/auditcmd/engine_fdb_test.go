//go:build fdb

package auditcmd

import (
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

var _ versionReporter = (*fdbkv.Store)(nil)
