//go:build fdb

package blackbox

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecmd"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

var _ storecmd.VersionReporter = (*fdbkv.Store)(nil)
