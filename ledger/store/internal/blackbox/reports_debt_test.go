package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// wantMonth checks a month's liability and debt, and each origin's spent/refunded/outstanding.
func (b *books) wantMonth(month, want string) {
	b.t.Helper()
	var got []string
	b.check(b.Reports().RollForward(b.t.Context(), b.query(month, month), func(r *report.Row) error {
		got = append(got, fmt.Sprintf("outstanding %d, debt %d", r.Outstanding, r.Debt))
		return nil
	}))

	origins, err := b.Reports().Origins(b.t.Context(), b.query(month, month))
	b.check(err)
	for _, r := range slices.DeleteFunc(origins, func(r report.Row) bool { return r.Figures == report.Figures{} }) {
		got = append(got, fmt.Sprintf("%s %d/%d/%d", r.Origin, r.Spent, r.Refunded, r.Outstanding))
	}

	if text := strings.Join(got, ", "); text != want {
		b.t.Errorf("%s: %s\nwant     %s", month, text, want)
	}
}

// inMonth runs commands, and then lets the month end.
func (b *books) inMonth(cmds ...ledger.Command) {
	b.t.Helper()
	b.Must(cmds...)
	b.Clock.Advance(31 * day)
}

func goodwill(key string, amount int64) ledger.Command {
	return onWallet(ledger.OpFund, "acme", key, amount, ledger.Terms{Free: true})
}

func TestReportsNeverNetDebt(t *testing.T) {
	t.Parallel()
	b := newBooks(t)
	b.inMonth(wallet("acme", ledger.Policy{Overdraft: 50}), job(ledger.OpCharge, "j", 50), grant("gpu", 100, 0, 0, "gpu"))
	b.wantMonth("2026-03", "outstanding 100, debt 50, BOUGHT 0/0/100, OVERDRAFT 50/0/0")

	b.inMonth(ofKind(job(ledger.OpHold, "h", 30), "gpu"))
	b.inMonth(job(ledger.OpRelease, "h", 0), goodwill("gift", 80))
	b.inMonth(onWallet(ledger.OpVoidGrant, "acme", "void", 0, ledger.Terms{Name: "gift"}))
	b.inMonth(job(ledger.OpRefund, "j", 0), job(ledger.OpHold, "overdrawn", 20))

	for _, keep := range []time.Duration{0, 100 * day} {
		if keep > 0 {
			b.ArchiveBudget("acme", keep)
		}
		b.wantMonth("2026-03", "outstanding 100, debt 50, BOUGHT 0/0/100, OVERDRAFT 50/0/0")
		b.wantMonth("2026-04", "outstanding 100, debt 50, BOUGHT 0/0/100")
		b.wantMonth("2026-05", "outstanding 130, debt 0, BOUGHT 0/0/100, FREE 50/0/30, OVERDRAFT -50/0/0")
		b.wantMonth("2026-06", "outstanding 100, debt 50, BOUGHT 0/0/100, FREE -50/0/0, OVERDRAFT 50/0/0")
		b.wantMonth("2026-07", "outstanding 120, debt 20, BOUGHT 0/0/100, OVERDRAFT 0/50/20")
	}
	b.Audit()
}

func TestReportsKeepRolledOverCreditsFree(t *testing.T) {
	t.Parallel()
	plan := func(key string, amount int64, free bool) ledger.Command {
		c := onWallet(ledger.OpSetPlan, "acme", key, amount, ledger.Terms{Name: "p", Per: ledger.PerMonth, Rollover: 100, Free: free})
		c.Currency = "BRL"
		return c
	}

	b := newBooks(t)
	b.inMonth(wallet("acme", ledger.Policy{}), plan("trial", 100, true), plan("paid", 500, false))
	b.inMonth(job(ledger.OpCharge, "j", 30))
	b.wantMonth("2026-04", "outstanding 570, debt 0, BOUGHT 0/0/500, FREE 30/0/70")
}

// In the saved store of format 4, a wallet was overdrawn by 50 in March, and then got a grant of 100 for the kind gpu.
func TestReportsOfClosedMonthsSurviveTheRaise(t *testing.T) {
	t.Parallel()
	const march = "outstanding 50, debt 0, BOUGHT 50/0/50"
	b := &books{Store: openSaved(t, "debt-in-march"), t: t}
	b.wantMonth("2026-03", march)

	b.inMonth(goodwill("gift", 10))
	b.wantMonth("2026-03", march)
	b.wantMonth("2026-04", "outstanding 100, debt 40, BOUGHT -50/0/100, FREE 10/0/0, OVERDRAFT 40/0/0")
}
