//go:build !fdb

package testengine

import (
	"go.uber.org/goleak"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// fdbSupported reports whether this build includes the FoundationDB engine.
const fdbSupported = false

func openCluster(TB) (kv.Store, []byte) { panic("not built with the tag fdb") }

// ignoredGoroutines returns the goroutines that the leak check must ignore. This build has none.
func ignoredGoroutines() []goleak.Option { return nil }
