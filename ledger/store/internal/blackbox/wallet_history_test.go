package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
)

// wantHistory checks the wallet's balance, and the amount of the WALLET_HISTORY case of charge j, which is 0 if it has none.
func (b *bench) wantHistory(t *testing.T, available, inCase int64) {
	t.Helper()
	var got int64
	if c, err := b.Cases.Case(t.Context(), "t1", "WALLET_HISTORY/j"); err == nil {
		got = c.Amount
	}
	if balance := b.Totals(budgetID("acme")).Available; balance != available || got != inCase {
		t.Errorf("available %d with a case of %d, want %d and %d", balance, got, available, inCase)
	}
	b.Audit()
}

// A charge of 30 is collected again when its grant is voided, so its refund belongs in the general balance of 100. In the
// saved stores of format 4, so many further grants were voided that the wallet just remembers that void, or has forgotten it.
func TestRefundBeyondWalletHistoryOpensCase(t *testing.T) {
	long.Test(t)
	t.Parallel()
	refund := func(b *bench, uncertain int64) {
		b.Must(job(ledger.OpRefund, "j", 0))
		b.Clock.Advance(2 * time.Hour)
		b.expireGrants()
		b.wantHistory(t, 100-uncertain, uncertain)
	}
	refund(&bench{Store: openSaved(t, "voids-127")}, 0)
	refund(&bench{Store: openSaved(t, "voids-128")}, 30)

	// Lots forget nothing.
	b := newAcme(t)
	void := func(name string) ledger.Command {
		return onWallet(ledger.OpVoidGrant, "acme", "void "+name, 0, ledger.Terms{Name: name})
	}
	b.Must(grant("trial", 30, 0, time.Hour), job(ledger.OpCharge, "j", 30), void("trial"))
	for i := range 2 * ledger.MaxAmendments {
		b.Must(grant(fmt.Sprint("g", i), 1, 0, time.Hour), void(fmt.Sprint("g", i)))
	}
	refund(b, 0)
}

// The credits of a refunded charge of 30 expire unspent, so they pay for its late success. In the saved stores of format 4,
// so many further grants have expired that the wallet just remembers those credits, or has forgotten them.
func TestSuccessBeyondWalletHistoryOpensCase(t *testing.T) {
	t.Parallel()
	reclaim := func(b *bench, uncertain int64) {
		b.Must(job(ledger.OpReclaimCharge, "j", 0))
		b.wantHistory(t, 100-uncertain, uncertain)
	}
	reclaim(&bench{Store: openSaved(t, "lapses-63")}, 0)
	reclaim(&bench{Store: openSaved(t, "lapses-64")}, 30)

	// Lots forget nothing.
	b := newAcme(t)
	b.Must(grant("trial", 30, 0, time.Hour), job(ledger.OpCharge, "j", 30), job(ledger.OpRefund, "j", 0))
	for i := range 2 * ledger.MaxLapsed {
		b.Must(grant(fmt.Sprint("g", i), 1, 0, 90*time.Minute))
		b.Clock.Advance(2 * time.Hour)
		b.Must(ledger.Command{Op: ledger.OpBreakage, Budget: budgetID("acme")})
	}
	reclaim(b, 0)
}
