package store_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const oneDay = 24 * time.Hour

// walletBench has the wallet acme, and is audited when its test ends.
type walletBench struct{ *bench }

func newWalletBench(t *testing.T, policy ledger.Policy) walletBench {
	t.Parallel()
	return onBench(t, newBench(t), policy)
}

func onBench(t *testing.T, b *bench, policy ledger.Policy) walletBench {
	policy.LateCommit = ledger.LateReclaim
	b.Must(wallet("acme", policy))
	t.Cleanup(func() { b.Audit() })
	return walletBench{b}
}

// credits sums up a wallet.
type credits struct{ bought, free, debt int64 }

func (b walletBench) has(name string, want credits) {
	b.Helper()
	v, err := b.Wallet(context.Background(), budgetID(name))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}

	got := credits{debt: v.Buckets[0].Debt()}
	for _, g := range v.Grants {
		if g.Free {
			got.free += g.Amount
		}
	}
	got.bought = v.Total.Available + got.debt - got.free
	if got != want {
		b.Errorf("%s has %+v, want %+v", name, got, want)
	}
}

func freeGrant(id string, amount int64, life time.Duration) ledger.Command {
	c := grant(id, amount, 0, life)
	c.Terms = &ledger.Terms{Free: true}
	return c
}

func voidOf(wallet, grant string) ledger.Command {
	return onWallet(ledger.OpVoidGrant, wallet, "void "+grant, 0, ledger.Terms{Name: grant})
}

func mergeOf(wallet, into string) ledger.Command {
	return onWallet(ledger.OpClose, wallet, "merge "+wallet, 0, ledger.Terms{Name: into})
}

func planOf(key string, amount int64, terms ledger.Terms) ledger.Command {
	terms.Name = "pro"
	c := onWallet(ledger.OpSetPlan, "acme", key, amount, terms)
	c.Currency = "BRL"
	return c
}

func paidFromAcme(order string, amount int64) []ledger.Command {
	c := reserve("acme", order, amount)
	c.Wallet = true
	return []ledger.Command{c, on(ledger.OpCommit, order, "", 0)}
}

// each runs n commands on acme in batches, all of which must succeed.
func (b walletBench) each(n int, command func(i int) ledger.Command) {
	b.Helper()
	cmds := make([]ledger.Command, n)
	for i := range cmds {
		cmds[i] = command(i)
	}

	for batch := range slices.Chunk(cmds, 200) {
		for _, reply := range b.Batch(ledger.BucketID{Budget: budgetID("acme")}, batch...) {
			if reply.Err != nil {
				b.Fatal(storetest.Causes(reply.Err))
			}
		}
	}
}

// reward is one of many grants of 10, each of which lasts a minute longer than the one before.
func reward(i int) ledger.Command {
	return grant(fmt.Sprint("reward-", i), 10, 0, oneDay+time.Duration(i)*time.Minute)
}

func TestRefundReturnsWhatRepaidItsOwnDebt(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{Overdraft: 100})
	b.Must(job(ledger.OpCharge, "first", 10), job(ledger.OpCharge, "second", 30))
	b.Must(grant("trial", 10, 0, time.Hour), grant("pack", 100, 0, 0))
	b.Clock.Advance(oneDay)
	b.Must(job(ledger.OpRefund, "second", 0))
	b.has("acme", credits{bought: 100})
}

func TestManyRewardsAndAPack(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.each(70, reward)
	b.Must(grant("pack", 500, 0, 365*oneDay))
	b.has("acme", credits{bought: 1200})

	b.Clock.Advance(oneDay + 67*time.Minute)
	b.has("acme", credits{bought: 520})
	b.expireGrants()
	b.Must(job(ledger.OpCharge, "j", 25))
	b.Clock.Advance(oneDay)
	b.has("acme", credits{bought: 495})
}

func TestRefundToAGrantThatLeftTheRow(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.Must(freeGrant("trial", 500, time.Hour), job(ledger.OpCharge, "j", 500))
	b.each(64, reward)
	b.Clock.Advance(2 * time.Hour)

	for range 2 { // the second is a replay
		if got := b.Must(job(ledger.OpRefund, "j", 0)).Outcome.Expired; got != 500 {
			t.Errorf("%d returned expired, want 500", got)
		}
	}
	b.has("acme", credits{bought: 640})
	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	b.has("acme", credits{bought: 640})
}

func TestVoidOfAnEarlierPeriod(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	first := b.Must(planOf("subscribe", 100, ledger.Terms{Per: ledger.PerDay, Rollover: 30})).Grants[0].Key
	b.Must(job(ledger.OpCharge, "first", 60))
	b.Clock.Advance(oneDay)
	b.Must(job(ledger.OpCharge, "second", 120))
	b.Clock.Advance(time.Hour)

	b.Must(voidOf("acme", first)) // 90 were spent, and 10 have expired
	b.has("acme", credits{debt: 80})
	b.Must(job(ledger.OpRefund, "first", 0))
	b.has("acme", credits{debt: 20})
}

func TestVoidOfAMergedCard(t *testing.T) {
	for _, named := range []string{"acme", "account"} {
		t.Run(named, func(t *testing.T) {
			b := newWalletBench(t, ledger.Policy{})
			b.Must(wallet("account", ledger.Policy{}), grant("sale", 50, 0, oneDay), job(ledger.OpCharge, "before", 20))
			b.Must(mergeOf("acme", "account"), walletJob(ledger.OpCharge, "account", "after", 5))

			if removed := b.Must(voidOf(named, "sale")).Outcome.Amount; removed != 50 {
				t.Errorf("the void removed %d, want 50", removed)
			}
			b.has("account", credits{debt: 25})
			b.Audit()

			b.Must(job(ledger.OpRefund, "before", 0))
			b.has("account", credits{debt: 5})
			b.has("acme", credits{})
		})
	}
}

func TestFreeCreditsRollOverAsFree(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.Must(planOf("trial", 100, ledger.Terms{Per: ledger.PerDay, Rollover: 1000, Free: true}))
	b.Must(planOf("paid", 500, ledger.Terms{Per: ledger.PerDay, Rollover: 1000}))
	b.Clock.Advance(oneDay)
	b.has("acme", credits{bought: 500, free: 100})
	b.Must(job(ledger.OpCharge, "j", 30))
	b.has("acme", credits{bought: 500, free: 70})
}

func TestMonthlyPlanBecomesYearly(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	goTo := func(months int) { b.Clock.Advance(storetest.Start.AddDate(0, months, 1).Sub(b.Now())) }
	b.Must(planOf("monthly", 100, ledger.Terms{Per: ledger.PerMonth}))
	goTo(10)
	b.Must(planOf("yearly", 1200, ledger.Terms{Per: ledger.PerYear}))

	goTo(11)
	b.Must(job(ledger.OpCharge, "j", 1000))
	goTo(22)
	b.has("acme", credits{bought: 200})
	goTo(23)
	b.has("acme", credits{bought: 1200})
}

func TestUndoReopensTheDebtThatItsRefundRepaid(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{Overdraft: 30})
	b.Must(freeGrant("trial", 30, time.Hour))
	b.Must(paidFromAcme("first", 30)...)
	b.Must(paidFromAcme("second", 30)...)
	b.Must(on(ledger.OpReverse, "first", "r", 30), on(ledger.OpReinstate, "first", "r", 0), grant("pack", 30, 0, 0))

	b.Clock.Advance(oneDay)
	b.Must(on(ledger.OpReverse, "second", "r", 30))
	b.has("acme", credits{bought: 30})
}

func TestHoldDoesNotRestartGrace(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{RefundGrace: 10 * time.Minute})
	b.Must(grant("trial", 30, 0, time.Hour), job(ledger.OpCharge, "j", 30))
	b.Clock.Advance(oneDay)
	b.Must(job(ledger.OpRefund, "j", 0), job(ledger.OpHold, "h", 30))
	b.Clock.Advance(11 * time.Minute)
	b.Must(job(ledger.OpRelease, "h", 0))
	b.has("acme", credits{})
}

func TestRejectionOnAMergedWalletWritesNoEntry(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.Must(wallet("account", ledger.Policy{}), grant("sale", 50, 0, oneDay))
	b.Must(paidFromAcme("o", 50)...)
	b.Must(mergeOf("acme", "account"), on(ledger.OpReverse, "o", "r", 50), walletJob(ledger.OpCharge, "account", "j", 1))

	before := len(b.AllEntries(budgetID("account")))
	b.Refused(ledger.InsufficientBudget, on(ledger.OpReinstate, "o", "r", 0))
	if after := len(b.AllEntries(budgetID("account"))); after != before {
		t.Errorf("the successor has %d entries, and had %d", after, before)
	}
}

func TestConversionBeforeAWriteOffCreatesNoCredits(t *testing.T) {
	t.Parallel()
	b := onBench(t, &bench{Store: storetest.NewAtFormat(t, schema.Format4)}, ledger.Policy{DebtCap: 10})
	b.Must(grant("trial", 2, 0, time.Hour), job(ledger.OpCharge, "a", 2), job(ledger.OpRefund, "a", 0), job(ledger.OpCharge, "b", 2))
	b.Clock.Advance(oneDay)
	b.Must(job(ledger.OpRefund, "b", 0))

	b.RaiseFormat()
	b.Must(job(ledger.OpReclaimCharge, "a", 0), job(ledger.OpReclaimCharge, "b", 0))
	b.has("acme", credits{debt: 2})
}
