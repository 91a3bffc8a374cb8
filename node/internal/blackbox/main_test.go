// Package blackbox tests whole nodes through their API. The tests that need the inside of a node are in package node.
package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestMain(m *testing.M) {
	testengine.MoreParallel()
	testengine.Main(m)
}
