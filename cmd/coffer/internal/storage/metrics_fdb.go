//go:build fdb

package storage

import (
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

var (
	_ fdbStats  = (*fdbkv.Store)(nil)
	_ fdbHealth = (*fdbkv.Store)(nil)
)
