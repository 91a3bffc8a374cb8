package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestMain(m *testing.M) {
	testengine.MoreParallel()
	testengine.Main(m)
}
