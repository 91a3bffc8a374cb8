package scan

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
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

func TestIntegrityVerifiesAWalletWhenItsHoldEnds(t *testing.T) {
	for _, end := range []ledger.Op{ledger.OpCommit, ledger.OpRelease, ledger.OpExpire} {
		withFollowedWallets(t, func(w *followedWallets) {
			w.must(storetest.OnBudget(ledger.OpFund, "w1", "f1", 5))
			w.wantPass(1, 0)

			hold := storetest.Reserve("w1", "o", 3)
			hold.Wallet = true
			w.must(hold)

			// The later check must include the hold's own block.
			blocks := w.store.Rows(w.store.Keys.BlocksAfter(ledger.BucketID{Budget: hold.Budget}, 0))
			w.wantPass(0, 0)
			w.store.Set(blocks[len(blocks)-1].Key, []byte("x"))

			w.changeLeader()
			time.Sleep(hold.TTL)
			w.must(storetest.On(end, "o", "", 0))
			w.wantPass(2, 1)
			w.wantFrozen("w1")
		})
	}
}

func TestDailyReplayFindsDamageInAnIdleWallet(t *testing.T) {
	long.Test(t)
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

// indexingVerifier completes the order index while the scanner reads a page of budgets.
type indexingVerifier struct {
	Verifier
	ledger *testLedger
	pages  int
}

func (v *indexingVerifier) AllBudgets(ctx context.Context, from []byte, _ int, want func(*ledger.Budget) bool) (page views.BudgetPage, err error) {
	for more := true; more; {
		if _, more, err = v.ledger.store.Lists.Follow(ctx); err != nil {
			return page, err
		}
	}

	v.pages++
	return v.Verifier.AllBudgets(ctx, from, 2, want)
}

func TestWalkOverWalletsEndsOnceTheyAreTracked(t *testing.T) {
	l := openTestLedger(t)
	for i := range 10 {
		create := storetest.Create(fmt.Sprint("w", i), 1, ledger.Policy{})
		create.Kind = ledger.KindWallet
		l.must(create)
	}

	g := l.integrity(unhurried(), nil)
	g.FollowWallets(l.store.Auditor())
	v := &indexingVerifier{Verifier: g.verifier, ledger: l}
	g.verifier = v

	more, err := g.pass(t.Context(), &g.incremental)
	if err != nil {
		t.Fatal(err)
	}
	if v.pages != 1 {
		t.Errorf("the walk read %d pages, want 1", v.pages)
	}
	if !more {
		t.Error("the pass reports no more work, although it has not seen all wallets")
	}
}

func TestOnlyAnEmptyStoreIsIndexedAtTheStart(t *testing.T) {
	for _, empty := range []bool{true, false} {
		l := openTestLedger(t)
		if !empty {
			l.must(storetest.Create("b", 1, ledger.Policy{}))
		}
		if err := l.store.Lists.StartIfEmpty(t.Context()); err != nil {
			t.Fatal(err)
		}

		tracked, err := l.store.Auditor().TracksWallets(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if tracked != empty {
			t.Errorf("the store is empty: %v, but its wallets are tracked: %v", empty, tracked)
		}
	}
}
