package node

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestStoreThatCannotCommitIsNotBlamedOnTheKeyFile(t *testing.T) {
	testengine.OnlyEmbedded(t, "it needs fake time")
	synctest.Test(t, func(t *testing.T) {
		s := storetest.New(t)
		s.OnCommit(func() embedded.Fault { return embedded.Fault{Kind: embedded.FaultUnknownLost} })

		err := (&Node{cfg: testConfig()}).proposeKey(t.Context(), s.Store)
		if err == nil || strings.Contains(err.Error(), "key_file") || !strings.Contains(err.Error(), "the store accepts no writes") {
			t.Errorf("the error is %v", err)
		}
	})
}
