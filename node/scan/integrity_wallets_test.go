package scan

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// followedWallets is a ledger with more wallets than one transaction verifies, and a scanner that follows their changes.
type followedWallets struct {
	*testLedger
	scanner *Integrity
}

const numFollowed = 150

func withFollowedWallets(t *testing.T, run func(*followedWallets)) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		w := &followedWallets{testLedger: openTestLedger(t)}
		for i := range numFollowed {
			create := storetest.Create(fmt.Sprint("w", i), 1, ledger.Policy{})
			create.Kind = ledger.KindWallet
			w.must(create)
		}

		w.changeLeader()
		w.wantPass(numFollowed, 0)
		run(w)
	})
}

func (w *followedWallets) changeLeader() {
	w.scanner = w.integrity(unhurried(), nil)
	w.scanner.FollowWallets(w.store.Auditor())
}

// wantPass lets the index catch up, runs a pass, and compares its verification steps and the open cases.
func (w *followedWallets) wantPass(steps uint64, cases int) {
	w.t.Helper()
	ctx, before := w.t.Context(), w.scanner.Status().Looks
	var err error
	for more := true; more && err == nil; {
		_, more, err = w.store.Lists.Follow(ctx)
	}
	if err == nil {
		err = w.scanner.Pass(ctx)
	}
	if err != nil {
		w.t.Fatal(err)
	}

	if got := w.scanner.Status().Looks - before; got != steps {
		w.t.Errorf("the pass took %d steps, want %d", got, steps)
	}
	if open, err := w.store.Reconciler.BucketCases(ctx); err != nil || len(open) != cases {
		w.t.Errorf("%d cases are open, want %d: %v", len(open), cases, err)
	}
}

// forge adds credits to a wallet's row without an entry.
func (w *followedWallets) forge(wallet string) {
	v, err := w.store.Budget(w.t.Context(), storetest.Budget(wallet))
	if err != nil {
		w.t.Fatal(err)
	}

	forged := v.Buckets[0]
	forged.Funded += 2
	forged.Available += 2
	w.store.Set(w.store.Keys.Bucket(forged.ID), schema.EncodeBucket(&forged))
}

func (w *followedWallets) wantFrozen(wallet string) {
	w.t.Helper()
	if got := w.state(storetest.Budget(wallet)); got != ledger.BudgetFrozen {
		w.t.Errorf("%s is %s", wallet, got)
	}
}

func TestIntegrityVerifiesOnlyChangedWallets(t *testing.T) {
	withFollowedWallets(t, func(w *followedWallets) {
		w.wantPass(0, 0)
		w.must(storetest.OnBudget(ledger.OpFund, "w1", "f1", 5))
		w.wantPass(1, 0)

		w.must(storetest.OnBudget(ledger.OpFund, "w2", "f2", 5))
		w.forge("w2")
		w.wantPass(2, 1)
		w.wantFrozen("w2")

		w.changeLeader()
		w.wantPass(2, 1)
	})
}

func TestDailyReplayFindsDamageInAnIdleWallet(t *testing.T) {
	withFollowedWallets(t, func(w *followedWallets) {
		block := w.store.Rows(w.store.Keys.BlocksAfter(ledger.BucketID{Budget: storetest.Budget("w99")}, 0))[0]
		w.store.Set(block.Key, []byte("x"))
		w.wantPass(0, 0)

		time.Sleep(DefaultIntegrityConfig().FullEvery)
		w.changeLeader()
		w.wantPass(numFollowed, 0)
		w.wantPass(2, 1)
		w.wantFrozen("w99")

		w.store.Set(block.Key, block.Value)
		w.wantPass(1, 0)
	})
}
