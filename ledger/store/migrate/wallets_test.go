package migrate_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// savedWallets reads a store whose wallets began in format 4. Each test that uses one describes it.
func savedWallets(t testing.TB, name string) storetest.Saved {
	t.Helper()
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	return storetest.ReadSaved(t, filepath.Join("testdata", "wallets", name+".gz"))
}

func walletRow(st *storetest.Store, name string) ledger.Bucket {
	st.Helper()
	id := ledger.BucketID{Budget: storetest.Budget(name)}
	wallet, err := schema.DecodeBucket(id, st.Rows(st.Keys.BucketsOf(id.Budget))[0].Value)
	if err != nil {
		st.Fatal(err)
	}
	return wallet
}

// The wallet has a grant of 10.00 that expires, and has spent 3.00 of it.
func TestConversionWritesNoEntry(t *testing.T) {
	t.Parallel()
	st := storetest.LoadSaved(t, savedWallets(t, "spent-grant"))
	st.Clock.Advance(time.Minute)

	wallet := walletRow(st, "w")
	if wallet.Lots == nil || wallet.Lots.Unspent() != 700 {
		t.Errorf("the wallet has the lots %+v, want 700 unspent", wallet.Lots)
	}
	if entries := st.AllEntries(wallet.ID.Budget); len(entries) != 3 {
		t.Errorf("the wallet has %d entries, want its 3", len(entries))
	}
	st.Audit()
}

// A void that has left the spent credits of a converted grant can take them later, as in a new store.
func TestVoidIntoDebtAfterKeepSpent(t *testing.T) {
	t.Parallel()
	st := storetest.LoadSaved(t, savedWallets(t, "spent-grant"))
	st.RaiseFormat()

	void := func(id string, amount int64, terms ledger.Terms) ledger.Command {
		terms.Name = "pack"
		return ledger.Command{Op: ledger.OpVoidGrant, Budget: storetest.Budget("w"), ID: id, Amount: amount, Terms: &terms}
	}
	wantBalance := func(want int64) {
		t.Helper()
		if got := st.Totals(storetest.Budget("w")).Available; got != want {
			t.Errorf("the balance is %d, want %d", got, want)
		}
	}

	st.Must(void("unspent", 0, ledger.Terms{Spent: ledger.KeepSpent}))
	wantBalance(0)
	st.Must(void("some", 100, ledger.Terms{Spent: ledger.OweSpent}))
	wantBalance(-100)

	st.Refused(ledger.InsufficientBudget, void("too much", 201, ledger.Terms{Spent: ledger.OweSpent}))
	st.Must(void("rest", 500, ledger.Terms{Spent: ledger.OweSpent, Size: ledger.UpTo}))
	wantBalance(-300)
	st.Audit()
}
