package ledger

import (
	"testing"
)

func TestHarnessGivesWalletsLots(t *testing.T) {
	granted := newTestWallet(t)
	granted.give("g", 10, 0, 0)
	if granted.bucket.Lots == nil {
		t.Error("a grant was decided without lots")
	}

	charged := newWallet(t, 0, 10, 10)
	charged.ok(charged.openCharge(OpCharge, 1))
	if charged.bucket.Lots == nil {
		t.Error("a charge was decided without lots")
	}
}

func (w *world) view() *View {
	return &View{Now: w.now, Budget: &w.budget, Bucket: &w.bucket, Row: &w.row, Wallets: w.wallets()}
}

func (w *world) budgetView() *BudgetView {
	return &BudgetView{Now: w.now, Budget: &w.budget, Buckets: []*Bucket{&w.bucket}, Wallets: w.wallets()}
}

// wallets returns nil unless the budget is a wallet.
func (w *world) wallets() Wallets {
	if w.budget.Kind != KindWallet {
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
