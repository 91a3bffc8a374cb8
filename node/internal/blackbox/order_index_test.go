package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func (m *mall) ordersOfWallet(i int) []string {
	return m.orders(reports.Query{Budget: storetest.Budget(walletNumber(i))})
}

// export returns the kind and ID of each record about a customer.
func (m *mall) export(i int) (all []string) {
	m.t.Helper()
	m.check(m.Privacy.Export(m.t.Context(), "t1", customerNumber(i), func(r privacy.Record) error {
		all = append(all, r.Kind+" "+r.ID)
		return nil
	}))
	slices.Sort(all)
	return all
}

func (m *mall) erase(i int) *schema.Erasure {
	m.t.Helper()
	ctx, id := m.t.Context(), fmt.Sprint("e", i)
	_, err := m.Privacy.Erase(ctx, "t1", id, customerNumber(i), true)
	m.Clock.Advance(time.Minute)
	for found := true; found && err == nil; {
		found, err = m.Privacy.Advance(ctx)
	}
	m.check(err)

	e, err := m.Privacy.Erasure(ctx, "t1", id)
	m.check(err)
	m.expect("the erasure is unfinished", e.Ended.IsZero(), false)
	return e
}

func (m *mall) sweep(cutoff time.Time) {
	m.t.Helper()
	s, err := m.Privacy.Sweep(m.t.Context(), cutoff)
	for more := true; more && err == nil; {
		more, err = s.Step(m.t.Context())
	}
	m.check(err)
}

// expectCustomerOne checks what is known of a customer with a checkout and a rejected charge.
func (m *mall) expectCustomerOne(when string) {
	m.t.Helper()
	m.expect("the wallet's orders "+when, m.ordersOfWallet(1), []string{"much-1/" + ledger.ChargeBenefit + " REJECTED", "o-1/credit COMMITTED"})
	m.expect("the export "+when, m.export(1), "[order much-1 order o-1 wallet w-0000001]")
}

func TestOneCustomerTakesFlatReads(t *testing.T) {
	long.Test(t)
	t.Parallel()
	measure := func(customers int) map[string]int64 {
		m, reads := newMall(t, storetest.New(t), 2), map[string]int64{}
		m.openWallets(0, customers)
		for i := range customers {
			m.overspend(i)
		}
		m.checkOut(0, customers)
		m.follow()

		for i, when := range []string{"in the store", "in the archive"} {
			reads["exports "+when] = m.reads(func() { m.expectCustomerOne(when) })
			reads["an erasure "+when] = m.reads(func() { m.erase(2 + i) })
			m.expect("the export after an erasure "+when, m.export(2+i), "[]")

			term := schema.AttributeTerm("t1", customerNumber(2+i))
			m.expect("the hints after an erasure "+when, len(m.Rows(m.Keys.Hints(term).All()))+len(m.Rows(m.Keys.FileHints(term).All())), 0)
			m.archiveAfter(pastRetention)
			m.follow()
		}
		return reads
	}

	few, many := measure(10), measure(100)
	t.Log(few, many)
	for name, n := range few {
		if many[name] > n {
			t.Errorf("%s: %d reads among 10 customers, and %d among 100", name, n, many[name])
		}
	}
}

func TestOneCustomerInEveryStateOfTheIndex(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, isOld := range []bool{true, false} {
		var m *mall
		ctx := t.Context()
		rebuild := func(when string) {
			for more := true; more; {
				m.expectCustomerOne(when)
				var err error
				_, more, err = m.Lists.Follow(db.WithSmallerBatches(ctx, 6))
				m.check(err)
			}
			m.expectCustomerOne("after " + when)
		}

		if isOld { // it has the same history as the new store, and its index lacks what later formats have added
			m = openMall(t, openSaved(t, "format4-customers"), 2)
			rebuild("upgrading")
		} else {
			m = newMall(t, storetest.New(t), 2)
			m.openWallets(0, 3)
			m.overspend(1)
			m.checkOut(0, 3)
			rebuild("lagging")
		}
		m.check(m.Lists.Drop(ctx))
		rebuild("rebuilding")

		m.archiveAfter(pastRetention)
		m.expect("the stored orders", m.Audit().Reservations, 0)
		m.expectCustomerOne("in the archive")
		m.check(m.Lists.Drop(ctx))
		rebuild("rebuilding with an archive")
		m.archiveAfter(time.Minute)
		m.expectCustomerOne("with the files indexed again")
	}
}

// An erasure finds another customer's order with the same value, also in another spelling or in the archive.
func TestErasureFindsSharedValues(t *testing.T) {
	t.Parallel()
	for _, age := range []time.Duration{time.Hour, pastRetention} {
		m := newMall(t, storetest.New(t), 2)
		for i, email := range []string{"home@example.com", "Home@example.com", "own@example.com"} {
			c := storetest.Reserve("spring", fmt.Sprint("o-", i), 1)
			c.Attributes = []ledger.Attribute{customerNumber(i), {Name: "email", Value: email}}
			m.Must(c, storetest.On(ledger.OpCommit, c.Key.Order, "", 0))
		}
		m.archiveAfter(age)

		const shared = "other orders with the same email"
		m.expect("the home address is shared", slices.Contains(m.erase(0).Remaining, shared), true)
		m.expect("the own address is shared", slices.Contains(m.erase(2).Remaining, shared), false)
	}
}

// After the first, a sweep reads the orders of the days since the last one, and returns to those that it had to leave.
func TestSweepReadsWhatIsDue(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const days = 72 * time.Hour
	measure := func(young int) int64 {
		m := newMall(t, storetest.New(t), 2)
		m.openWallets(0, 100+young) // so that every partition of the outbox has a trim point, which a sweep reads
		m.checkOut(0, 1)
		m.archiveAfter(pastRetention)
		m.sweep(storetest.Start.Add(-days))
		m.sweep(storetest.Start.Add(days))
		m.expect("the archived customer", m.export(0), "[]")

		m.sweep(m.Now())
		m.checkOut(1, 2)
		m.overspend(1)
		held := storetest.Reserve("spring", "held", 1)
		held.Attributes = []ledger.Attribute{customerNumber(2)}
		m.Must(held)
		m.age(2 * days)
		m.checkOut(3, 3+young)
		m.follow()

		reads := m.reads(func() { m.sweep(m.Now().Add(-days)) })
		m.expect("the old customer", m.export(1), "[]")
		m.expect("the customer with a hold", m.export(2), "[order held]")
		m.expect("a young customer", m.export(3), "[order o-3 wallet w-0000003]")

		m.Must(storetest.On(ledger.OpRelease, "held", "", 0))
		m.sweep(m.Now().Add(-days))
		m.expect("the customer after the hold", m.export(2), "[]")
		return reads
	}
	if few, many := measure(10), measure(100); many > few {
		t.Errorf("a sweep takes %d reads beside 10 young orders, and %d beside 100", few, many)
	}
}

// Orders are filed by day only from the first sweep on. Those that it finds too young must still be swept later.
func TestSweepReachesOrdersFromBeforeTheFirst(t *testing.T) {
	t.Parallel()
	const retention = 72 * time.Hour
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 1)
	m.checkOut(0, 1)
	m.follow()

	m.sweep(m.Now().Add(-retention))
	m.expect("a young customer", m.export(0), "[order o-0 wallet w-0000000]")

	m.age(2 * retention)
	m.sweep(m.Now().Add(-retention))
	m.expect("an old customer", m.export(0), "[]")
}
