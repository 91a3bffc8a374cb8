package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// randomTenant sends random commands with small amounts, so that wallets often empty. Many are rejected.
type randomTenant struct {
	*books
	*rand.Rand
	step int
	// times holds when each step ran.
	times []time.Time
}

var randomWallets = []string{"w0", "w1", "w2", "w3"}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func (r *randomTenant) walletCommand() ledger.Command {
	name, key := oneOf(r.Rand, randomWallets...), fmt.Sprint("k", r.step)
	amount, earlier := oneOf[int64](r.Rand, 10, 10, 20), fmt.Sprint("k", r.step-1-r.IntN(6))

	switch op := oneOf(r.Rand, ledger.OpFund, ledger.OpFund, ledger.OpDefund, ledger.OpVoidGrant, ledger.OpCharge, ledger.OpHold,
		ledger.OpSettle, ledger.OpSettle, ledger.OpRefund); op {
	case ledger.OpFund:
		c := onWallet(op, name, key, amount, ledger.Terms{Free: r.IntN(2) == 0})
		c.TTL = oneOf(r.Rand, 0, 0, time.Hour, 3*day)
		if r.step%2 == 0 && !c.Terms.Free {
			c = soldFor(7, c)
		}
		return c
	case ledger.OpDefund:
		return onBudget(op, name, key, amount)
	case ledger.OpVoidGrant:
		return onWallet(op, name, key, 0, ledger.Terms{Name: earlier})
	case ledger.OpCharge, ledger.OpHold:
		c := job(op, key, amount)
		c.Budget = budgetID(name)
		return c
	case ledger.OpRefund:
		return job(op, earlier, 0)
	default:
		return job(op, earlier, amount)
	}
}

func (r *randomTenant) orderCommand() ledger.Command {
	order, key := fmt.Sprint("o", r.step/25), fmt.Sprint("k", r.step)
	r.Do(reserve("B", order, 1000))
	if r.IntN(4) == 0 {
		r.Do(on(ledger.OpRelease, order, "", 0))
		return on(ledger.OpReverse, order, key, 1+r.Int64N(20))
	}

	c := on(ledger.OpCommit, order, key, 1+r.Int64N(50))
	c.Partial = true
	res, err := r.Reservation(r.t.Context(), c.Key)
	if err != nil || len(res.Attempts) == 0 { // archived
		return c
	}

	total := res.Attempts[0].Leg.Committed + c.Amount
	c.Quote = &ledger.Quote{
		Lines:   []ledger.QuoteLine{{ID: "a", Quantity: 1, Amount: total / 3}, {ID: "b", Quantity: 1, Amount: total - total/3}},
		Funders: []ledger.Funder{{ID: oneOf(r.Rand, "brand", "brand", "brand", "rival"), Weight: 37}, {ID: "shop", Weight: 63}},
	}
	return c
}

func (r *randomTenant) act() {
	r.step++
	r.Clock.Advance(oneOf(r.Rand, 0, time.Millisecond, 7*time.Second, time.Second, time.Minute, 20*time.Minute, 26*time.Hour))
	r.times = append(r.times, r.Now())

	switch n := r.IntN(100); {
	case n < 64:
		r.Do(r.walletCommand())
	case n < 80:
		r.Do(r.orderCommand())
	case n < 83:
		r.addCode(oneOf(r.Rand, randomWallets...))
	case n < 85:
		indexAll(r.Store)
		r.check(r.Lists.DropTotals(r.t.Context()))
	default:
		_, _, err := r.Lists.Follow(r.t.Context())
		r.check(err)
	}
}

// randomPeriod begins and ends at or just beside the times of commands.
func (r *randomTenant) randomPeriod() reports.Query {
	from := r.IntN(len(r.times))
	until := from + r.IntN(len(r.times)-from)
	beside := func() time.Duration { return oneOf(r.Rand, 0, time.Millisecond) }

	zone, err := time.LoadLocation(oneOf(r.Rand, "UTC", "Asia/Kathmandu", "America/St_Johns"))
	r.check(err)
	q := reports.Query{Tenant: "t1", Period: report.Period{From: r.times[from].Add(beside()), Zone: zone}}
	q.Cutoff = ledger.Later(q.From, r.times[until].Add(-beside()))
	q.Funder = oneOf(r.Rand, "", "", "", "brand")
	return q
}

// newRandomTenant returns a tenant with a campaign and wallets. For an odd seed, it has taken 60 steps in store format 4.
func newRandomTenant(t *testing.T, seed uint64) *randomTenant {
	r := &randomTenant{Rand: rand.New(rand.NewPCG(seed, 0))}
	open := func(s *storetest.Store) {
		files := &storetest.Files{}
		r.books = &books{s.OpenPeer(s.Engine, store.Options{Archive: files}), t, files}
	}

	if seed%2 == 0 {
		open(storetest.New(t))
		r.Clock.Advance(22 * day)
		r.open("B", 2, 100_000)
		for i, name := range randomWallets {
			r.Must(wallet(name, ledger.Policy{Overdraft: int64(i % 2 * 20), DebtCap: 50}))
		}
		return r
	}

	open(openSaved(t, fmt.Sprint("random/seed-", seed)))
	r.step = 60
	for _, name := range append([]string{"B"}, randomWallets...) {
		for _, e := range r.AllEntries(budgetID(name)) {
			r.times = append(r.times, e.Time)
		}
	}
	slices.SortFunc(r.times, time.Time.Compare)
	return r
}

func TestSumsEqualTheReplay(t *testing.T) {
	t.Parallel()
	const steps, periods = 120, 20
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			if seed > 1 {
				long.Test(t)
			}
			t.Parallel()
			r := newRandomTenant(t, seed)
			for r.step < steps {
				r.act()
			}
			r.Audit()

			r.Clock.Advance(time.Minute)
			indexAll(r.Store)
			for range periods {
				r.fromSums(r.randomPeriod())
			}
			r.Audit()
		})
	}
}
