package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A node can crash after it has revoked a card, and before it has ended the card's holds.
func TestRevokedCardPaysNothingWhileItsHoldLasts(t *testing.T) {
	w := newImportWorld(t)
	card, err := w.sell("ana", "c", 5000, 0)
	w.check(err)
	if !w.redeem("c", card.Code.Text, "thief", 3000) {
		t.Fatal("the card holds nothing")
	}

	_, _, err = w.Coupons.Revoke(t.Context(), "t1", card.Code.ID, "stolen")
	w.check(err)
	w.Refused(ledger.CodeRefused, storetest.On(ledger.OpCommit, "thief"+card.Code.Text, "p", 0))
	w.wantBalance("c", 2000)

	_, replayed, err := w.RevokeCode(t.Context(), "t1", card.Code.ID, "stolen")
	if err != nil || !replayed {
		t.Errorf("the repeated revocation: replayed is %t, %v", replayed, err)
	}
	w.wantBalance("c", 5000)
	w.Audit()
}

// The holds fill more than one transaction.
func TestRevocationEndsEveryHoldOfACard(t *testing.T) {
	const holds = 300
	w := newImportWorld(t)
	card, err := w.sell("ana", "c", 5000, 0)
	w.check(err)
	for i := range holds {
		w.redeem("c", card.Code.Text, fmt.Sprint("thief-", i), 1)
	}
	w.wantBalance("c", 5000-holds)

	_, _, err = w.RevokeCode(t.Context(), "t1", card.Code.ID, "stolen")
	w.check(err)
	w.wantBalance("c", 5000)
	w.Audit()
}

func TestImportThatRevokesACardEndsItsHolds(t *testing.T) {
	w := newImportWorld(t)
	card := importedCard("c", 500)
	w.bring("created", false, card)
	if !w.redeem("c", "CARD-c", "thief", 300) {
		t.Fatal("the card holds nothing")
	}

	card.Code.State = coupon.Revoked
	w.bring("updated", true, card)
	if got := w.Totals(storetest.Budget("c")); got.Reserved != 0 || got.Available != 0 {
		t.Errorf("the card has %d on hold and %d available, want nothing", got.Reserved, got.Available)
	}
	w.Audit()
}

func TestImportStopsAndRevivesACard(t *testing.T) {
	w := newImportWorld(t)
	card := importedCard("c", 500)
	w.bring("created", false, card)

	revoked := *card.Code
	revoked.Budget, revoked.Kind, revoked.State = budgetID("c"), coupon.GiftCard, coupon.Revoked
	w.bring("updated", true, store.ImportRecord{Code: &revoked})
	w.Refused(ledger.CodeRefused, walletJob(ledger.OpCharge, "c", "early", 100))
	w.Audit()

	successor := revoked
	successor.Text, successor.State = "CARD-NEW", coupon.Active
	w.bring("created", false, store.ImportRecord{Code: &successor})
	w.Must(walletJob(ledger.OpCharge, "c", "late", 100))
	w.wantBalance("c", 400)
	w.Audit()
}
