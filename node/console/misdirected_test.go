package console_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// foreignWallets finds every missing wallet in region eu.
type foreignWallets struct{ server.Locator }

func (foreignWallets) Redirect(_ context.Context, cmds []ledger.Command, replies []ledger.Reply) {
	for i := range cmds {
		if cmds[i].Op == ledger.OpFund && replies[i].Err != nil {
			replies[i].Err = &ledger.Rejection{Code: ledger.WrongRegion, Field: "region", Value: "eu", Message: "has the wallet", Region: "eu"}
		}
	}
}

func TestCustomerWithAWalletInAnotherRegion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.locator = foreignWallets{}
	b := newBrowser(t, serve(t, w.node(t)))

	for _, path := range []string{"customer?id=ann", "search?q=ann"} {
		if got := b.open(path).status; got != http.StatusOK {
			t.Errorf("%s has status %d, want 200", path, got)
		}
	}
}
