//go:build !fdb

package testengine

import (
	"go.uber.org/goleak"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const built = false

func openCluster(TB) (kv.Store, []byte) { panic("not built with the tag fdb") }

// leaks returns the goroutines to ignore in the leak check.
func leaks() []goleak.Option { return nil }
