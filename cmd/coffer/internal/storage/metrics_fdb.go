//go:build fdb

package storage

import (
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/store"
)

var (
	_ fdbStats         = (*fdbkv.Store)(nil)
	_ fdbHealth        = (*fdbkv.Store)(nil)
	_ store.Identified = (*fdbkv.Store)(nil)
)
