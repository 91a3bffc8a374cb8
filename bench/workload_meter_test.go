//go:build long

package bench

import (
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestMeterNoticesLostSettles(t *testing.T) {
	t.Parallel()
	b := openWorkload(t, "meter", "executor")
	b.target = forgetful{b.target.(*executor), func(c *ledger.Command) bool { return c.Op == ledger.OpSettle }}

	_, err := b.Drive(t.Context())

	wantError(t, err, "20 of 20 budgets and wallets differ")
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got the error %v, want %q", err, words)
	}
}

func TestMeterRules(t *testing.T) {
	t.Parallel()
	checkMeterRules(t, openWorkload(t, "meter", "node"))
}

// checkMeterRules holds Coffer and its baseline to the same responses.
func checkMeterRules(t *testing.T, b *Bench) {
	t.Helper()
	w, _ := newMeter(b.cfg, 97)
	if err := b.prepare(t.Context(), w); err != nil {
		t.Fatal(err)
	}

	hold, settle := w.task(0)[0].commands[0], w.task(0)[1].commands[0]
	otherCost := settle
	otherCost.Amount++
	tooLarge := w.task(1)[0].commands[0]
	tooLarge.Amount = walletFunds + 1

	for i, tc := range []struct {
		command  ledger.Command
		code     ledger.Code
		replayed bool
	}{
		{command: tooLarge, code: ledger.InsufficientBudget},
		{command: hold},
		{command: hold, replayed: true},
		{command: settle},
		{command: settle, replayed: true},
		{command: otherCost, code: ledger.IdempotencyConflict},
	} {
		got := b.target.Do(t.Context(), []ledger.Command{tc.command})[0]
		wantEqual(t, fmt.Sprint("code of call ", i), got.Code, tc.code)
		wantEqual(t, fmt.Sprint("replay of call ", i), got.Replayed, tc.replayed)
	}

	got, err := b.target.Balances(t.Context(), hold.Budget)
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "balances", got, ledger.Balances{Funded: walletFunds, Available: walletFunds - settle.Amount, Committed: settle.Amount})
}
