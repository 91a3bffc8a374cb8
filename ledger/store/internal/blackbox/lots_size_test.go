package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
)

type commandCost struct{ reads, writes, trips int64 }

// costOf runs a command on acme through another node, and counts what it asks of the engine.
func (b walletBench) costOf(t *testing.T, c ledger.Command) commandCost {
	far := testengine.Distant(t, b.Engine, 0)
	engine := &counting{Store: far}
	peer := walletBench{&bench{Store: b.OpenPeer(engine, store.Options{})}}

	engine.reset()
	counts := far.Measure(func() { peer.each(1, func(int) ledger.Command { return c }) })
	return commandCost{engine.reads.Load(), engine.writes.Load(), int64(counts.Trips())}
}

func TestChargeCostsTheSameWithManyLots(t *testing.T) {
	long.Test(t)
	b := newWalletBench(t, ledger.Policy{})
	want := commandCost{reads: 5, writes: 5, trips: 3}

	b.Must(reward(0))
	if got := b.costOf(t, job(ledger.OpCharge, "of one", 1)); got != want {
		t.Errorf("with one lot, a charge costs %+v, want %+v", got, want)
	}

	b.each(9_999, func(i int) ledger.Command { return reward(i + 1) })
	if got := b.costOf(t, job(ledger.OpCharge, "of many", 29)); got != want {
		t.Errorf("with 10,000 lots, a charge costs %+v, want %+v", got, want)
	}

	const most = 10 * ledger.MaxGrantsPerCharge
	b.Refused(ledger.OperationLimit, job(ledger.OpCharge, "too large", most+1))
	if got := b.costOf(t, job(ledger.OpCharge, "large", most)); got.trips != want.trips+1 {
		t.Errorf("a charge that reaches the queue takes %d round trips, want %d", got.trips, want.trips+1)
	}

	b.Must(job(ledger.OpRefund, "large", 0), wallet("account", ledger.Policy{}), mergeOf("acme", "account"))
	b.has("account", credits{bought: 99_970})
	b.Must(job(ledger.OpReclaimCharge, "large", 0))
	b.has("account", credits{bought: 99_970 - most})
}

func TestGrantRepaysManyDebtsWithoutTouchingThem(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{Overdraft: 1_000_000})
	charge := func(op ledger.Op, i int, amount int64) ledger.Command { return job(op, fmt.Sprint("j-", i), amount) }
	want := b.costOf(t, grant("opening", 1, 0, 0))
	b.Must(job(ledger.OpCharge, "opening", 1))

	b.each(3000, func(i int) ledger.Command { return charge(ledger.OpCharge, i, 2) })
	b.each(100, func(i int) ledger.Command { return charge(ledger.OpRefund, 30*i, 0) })
	if got := b.costOf(t, freeGrant("goodwill", 2900, 0)); got != want {
		t.Errorf("a grant that repays 1,450 debts costs %+v, want %+v", got, want)
	}
	b.Must(grant("invoice", 2900, 0, 0))
	b.Audit()

	// The free credits have repaid the charges before the 1,500th.
	b.each(100, func(i int) ledger.Command { return charge(ledger.OpRefund, 30*i+29, 0) })
	b.has("acme", credits{bought: 100, free: 100})
}

func TestManyGrantsRepayOneDebt(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{Overdraft: 5000})
	b.Must(job(ledger.OpCharge, "j", 5000))
	b.each(400, reward)
	b.Clock.Advance(oneDay + 99*time.Minute)

	b.Must(job(ledger.OpRefund, "j", 0))
	b.has("acme", credits{bought: 3000})
	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	b.has("acme", credits{debt: 1000})
}

func TestPlainCreditsHaveNoLimit(t *testing.T) {
	const grants = lots.MaxPerCharge + 100
	b := newWalletBench(t, ledger.Policy{})
	b.each(grants, func(i int) ledger.Command { return grant(fmt.Sprint("cashback-", i), 1, 0, 0) })
	b.Must(job(ledger.OpCharge, "j", grants), voidOf("acme", "cashback-0"), voidOf("acme", fmt.Sprint("cashback-", grants-1)))
	b.has("acme", credits{debt: 2})

	b.Must(job(ledger.OpRefund, "j", 0))
	b.has("acme", credits{bought: grants - 2})
}

func TestRefundRollsOverManyPeriods(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.Must(planOf("daily", 10, ledger.Terms{Per: ledger.PerDay, Rollover: 4997}), job(ledger.OpCharge, "j", 10))
	b.Clock.Advance(499 * oneDay)
	b.expireGrants()
	b.Clock.Advance(oneDay)
	b.has("acme", credits{bought: 5000})

	b.Must(job(ledger.OpRefund, "j", 0))
	b.has("acme", credits{bought: 5007})
	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	b.has("acme", credits{bought: 5000})
}
