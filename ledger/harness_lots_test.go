package ledger

import (
	"fmt"
	"testing"
)

// Store formats. A test decides in the newest, unless it is about the rules of another.
const (
	format3      = 3
	format4      = 4 // the last without lots
	newestFormat = 10
)

// DefaultFormats returns the format in which each fixture decides.
func DefaultFormats(t testing.TB) map[string]uint64 {
	return map[string]uint64{
		"newWorld":      newWorld(t).view().Format,
		"newWallet":     newWallet(t, 0, 0, 0).view().Format,
		"newTestWallet": newTestWallet(t).budgetView().Format,
		"budgetWorld":   budgetWorld(BudgetOpen).Format,
	}
}

func TestHarnessGivesWalletsLots(t *testing.T) {
	granted := newTestWallet(t)
	granted.give("g", 10, 0, 0)
	if granted.bucket.Lots == nil {
		t.Error("a grant was decided without lots")
	}

	charged := newWallet(t, 10, 0, 0)
	charged.ok(charged.openCharge(OpCharge, 1))
	if charged.bucket.Lots == nil {
		t.Error("a charge was decided without lots")
	}
}

// withAndWithoutLots tests a rule that format 4 shares with the newest format.
func withAndWithoutLots(t *testing.T, test func(t *testing.T, format uint64)) {
	for _, format := range []uint64{newestFormat, format4} {
		t.Run(fmt.Sprint("format ", format), func(t *testing.T) { test(t, format) })
	}
}

func (w *world) view() *View {
	return &View{Now: w.now, Budget: &w.budget, Bucket: &w.bucket, Row: &w.row, Format: w.format, Wallets: w.wallets()}
}

func (w *world) budgetView() *BudgetView {
	return &BudgetView{Now: w.now, Budget: &w.budget, Buckets: []*Bucket{&w.bucket}, Format: w.format, Wallets: w.wallets()}
}

// wallets returns nil unless the budget is a wallet with lots.
func (w *world) wallets() Wallets {
	if w.budget.Kind != KindWallet || w.format <= format4 {
		return nil
	}
	return &w.lotRows
}

// refresh applies a wallet's renewals and expiries, as the store does before a command.
func (w *world) refresh() {
	w.t.Helper()
	if w.wallets() == nil || !w.bucket.RefreshDue(w.now) {
		return
	}

	changes, r := RefreshWallet(w.wallets(), &w.budget, &w.bucket, w.now)
	if r != nil {
		w.t.Fatal(r)
	}
	w.applyLots(changes)
}

func (w *world) applyLots(c *WalletChanges) {
	w.t.Helper()
	changed := c.Buckets[0]
	w.bucket.Grants, w.bucket.Lapsed = changed.Grants, changed.Lapsed
	w.bucket.Wallet, w.bucket.Lots = changed.Wallet, changed.Lots
	w.lotRows.apply(&c.Rows)

	for i := range c.Entries {
		w.appendEntry(&w.bucket, &c.Entries[i].Entry)
	}
}
