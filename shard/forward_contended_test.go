package shard

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestContendedWalletDelaysNoOtherForwardedCommand(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		a, b, p, campaign := pair(t)
		wallet := budget("wallet")
		a.must(ledger.Command{Op: ledger.OpCreate, Budget: wallet, Currency: "BRL", Buckets: 1, Kind: ledger.KindWallet})
		a.must(ledger.Command{Op: ledger.OpFund, Budget: wallet, Amount: 100, Currency: "BRL", ID: "top-up"})

		hold := func(i int) ledger.Command {
			c := reserve(wallet, i, 1)
			c.Op, c.Key.Benefit = ledger.OpHold, ledger.ChargeBenefit
			return c
		}

		// Only the wallet's node knows of the contention. Its first reply tells the other.
		b.store.MarkContended(wallet)
		a.must(hold(1))

		proceed := make(chan struct{})
		p.answer = func(_ int, cmds []ledger.Command) ([]ledger.Reply, error) {
			if cmds[0].Budget == wallet {
				<-proceed
			}
			return b.Local().DoAll(context.Background(), cmds), nil
		}

		for _, c := range []ledger.Command{hold(2), reserve(campaign, 3, 10)} {
			go a.DoAll(t.Context(), []ledger.Command{c})
			synctest.Wait()
		}
		if got := a.totals(campaign).Reserved; got != 10 {
			t.Errorf("%d of the campaign are reserved while the wallet's request is in flight, want 10", got)
		}

		close(proceed)
		synctest.Wait()
		if got := a.totals(wallet).Reserved; got != 2 {
			t.Errorf("%d of the wallet are reserved, want 2", got)
		}
	})
}
