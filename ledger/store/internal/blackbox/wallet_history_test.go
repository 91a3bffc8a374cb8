package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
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

type walletHistory struct {
	format uint64
	events int
}

// historiesAround returns histories, each with the amount that is uncertain after it. Lots have no bound.
func historiesAround(bound int) map[walletHistory]int64 {
	return map[walletHistory]int64{{schema.Format4, bound - 1}: 0, {schema.Format4, bound}: 30, {schema.Format5, 2 * bound}: 0}
}

// A charge of 30 is collected again when its grant is voided, so its refund belongs in the general balance.
func TestRefundBeyondWalletHistoryOpensCase(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for h, uncertain := range historiesAround(ledger.MaxAmendments) {
		b := newAcmeAt(t, h.format)
		void := func(name string) ledger.Command {
			c := onBudget(ledger.OpVoidGrant, "acme", "void "+name, 0)
			c.Terms = &ledger.Terms{Name: name}
			return c
		}
		start := b.Totals(budgetID("acme")).Available
		b.Must(grant("trial", 30, 0, time.Hour), job(ledger.OpCharge, "j", 30), void("trial"))
		for i := range h.events {
			b.Must(grant(fmt.Sprint("g", i), 1, 0, time.Hour), void(fmt.Sprint("g", i)))
		}
		b.Must(job(ledger.OpRefund, "j", 0))
		b.Clock.Advance(2 * time.Hour)
		b.expireGrants()
		b.wantHistory(t, start-uncertain, uncertain)
	}
}

// The credits of a refunded charge expire unspent, so they pay for its late success.
func TestSuccessBeyondWalletHistoryOpensCase(t *testing.T) {
	t.Parallel()
	for h, uncertain := range historiesAround(ledger.MaxLapsed) {
		b := newAcmeAt(t, h.format)
		start := b.Totals(budgetID("acme")).Available
		b.Must(grant("trial", 30, 0, time.Hour), job(ledger.OpCharge, "j", 30), job(ledger.OpRefund, "j", 0))
		for i := range h.events {
			b.Must(grant(fmt.Sprint("g", i), 1, 0, 90*time.Minute))
			b.Clock.Advance(2 * time.Hour)
			b.Must(ledger.Command{Op: ledger.OpBreakage, Budget: budgetID("acme")})
		}
		b.Must(job(ledger.OpReclaimCharge, "j", 0))
		b.wantHistory(t, start-uncertain, uncertain)
	}
}
