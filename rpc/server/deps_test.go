package server

import (
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/shard"
)

// The node's implementations must satisfy the service interfaces.
var (
	_ Executor   = (*shard.Executor)(nil)
	_ Shard      = (*shard.Executor)(nil)
	_ Maintainer = (*audit.Auditor)(nil)
)
