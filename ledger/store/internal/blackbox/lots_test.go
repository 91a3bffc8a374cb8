package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const oneDay = 24 * time.Hour

// walletBench has the wallet acme, and is audited when its test ends.
type walletBench struct{ *bench }

func newWalletBench(t *testing.T, policy ledger.Policy) walletBench {
	t.Parallel()
	return onBench(t, newBench(t), policy)
}

func onBench(t *testing.T, b *bench, policy ledger.Policy) walletBench {
	policy.LateCommit = ledger.LateReclaim
	b.Must(wallet("acme", policy))
	t.Cleanup(func() { b.Audit() })
	return walletBench{b}
}

// credits sums up a wallet.
type credits struct{ bought, free, debt int64 }

func (b walletBench) has(name string, want credits) {
	b.Helper()
	v, err := b.Wallet(context.Background(), budgetID(name))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}

	got := credits{debt: v.Buckets[0].Debt()}
	for _, g := range v.Grants {
		if g.Free {
			got.free += g.Amount
		}
	}
	got.bought = v.Total.Available + got.debt - got.free
	if got != want {
		b.Errorf("%s has %+v, want %+v", name, got, want)
	}
}

func freeGrant(id string, amount int64, life time.Duration) ledger.Command {
	c := grant(id, amount, 0, life)
	c.Terms = &ledger.Terms{Free: true}
	return c
}

func voidOf(wallet, grant string) ledger.Command {
	return onWallet(ledger.OpVoidGrant, wallet, "void "+grant, 0, ledger.Terms{Name: grant})
}

func mergeOf(wallet, into string) ledger.Command {
	return onWallet(ledger.OpClose, wallet, "merge "+wallet, 0, ledger.Terms{Name: into})
}

func planOf(key string, amount int64, terms ledger.Terms) ledger.Command {
	terms.Name = "pro"
	c := onWallet(ledger.OpSetPlan, "acme", key, amount, terms)
	c.Currency = "BRL"
	return c
}

// each runs n commands on acme in batches, all of which must succeed.
func (b walletBench) each(n int, command func(i int) ledger.Command) {
	b.Helper()
	cmds := make([]ledger.Command, n)
	for i := range cmds {
		cmds[i] = command(i)
	}

	for batch := range slices.Chunk(cmds, 200) {
		for _, reply := range b.Batch(ledger.BucketID{Budget: budgetID("acme")}, batch...) {
			if reply.Err != nil {
				b.Fatal(storetest.Causes(reply.Err))
			}
		}
	}
}

// reward is one of many grants of 10, each of which lasts a minute longer than the one before.
func reward(i int) ledger.Command {
	return grant(fmt.Sprint("reward-", i), 10, 0, oneDay+time.Duration(i)*time.Minute)
}
