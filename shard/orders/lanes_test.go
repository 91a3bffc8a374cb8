package orders

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// forCustomers returns a command for each of n customers, whose wallet and order have the same name.
func forCustomers(n int, command func(id string) ledger.Command) (cmds []ledger.Command) {
	for i := range n {
		cmds = append(cmds, command(fmt.Sprint("c", i)))
	}
	return cmds
}

func (s *shop) customers(n int) {
	for i := range n {
		s.wallet(fmt.Sprint("c", i), 100)
	}
}

func metered(op ledger.Op, wallet, job string, amount int64) ledger.Command {
	key := ledger.OrderKey{Tenant: tenant, Order: job, Benefit: ledger.ChargeBenefit}
	c := ledger.Command{Op: op, Key: key, Budget: storetest.Budget(wallet), Amount: amount}
	if op.Opens() {
		c.Currency = "BRL"
	}
	if op == ledger.OpHold {
		c.TTL = ttl
	}
	return c
}

func (s *shop) redemption(code, wallet string) ledger.Command {
	s.t.Helper()
	fund := storetest.OnBudget(ledger.OpFund, wallet, "redeem "+wallet, 20)
	c, r := s.Redemption(code, []ledger.Attribute{{Name: "customer", Value: wallet}}, fund)
	if r != nil {
		s.t.Fatal(r)
	}
	return c
}

// inBatches runs commands that must succeed, and checks the number of their batches.
func (s *shop) inBatches(want uint64, cmds []ledger.Command) {
	s.t.Helper()
	before := s.shard.Stats().Batches
	for _, r := range s.orders.DoAll(s.t.Context(), cmds) {
		s.check(r.Err)
	}
	wantValue(s.t, "batches", s.shard.Stats().Batches-before, want)
}

// Each step is one transaction of two round trips, whatever its buckets and wallets.
func TestCostOfFullBatches(t *testing.T) {
	atDistance(t, func(admin *shop) {
		t := admin.t
		const customers = 100
		admin.customers(customers)
		admin.budget("sale", 4, 100_000)
		admin.budget("ship", 4, 100_000)
		admin.budget("small", 1, 100_000)
		code := admin.code("SAVE20", "sale", coupon.Shared, coupon.Terms{PerCustomer: 9})

		engine := &meter{Store: admin.Engine}
		s := openSoleNode(t, admin.OpenPeer(engine, store.Options{Writer: "n2"}))
		for i := range 20 { // reads the definitions, and gives each bucket its share of the code
			s.must(own(fmt.Sprint("warm", i), 1, code, from("ship", 1), from("small", 1)))
		}

		for _, step := range []struct {
			name          string
			reads, writes float64
			command       func(id string) ledger.Command
		}{
			{"three campaigns", 7.3, 7.5, func(id string) ledger.Command {
				return own(id, 1, code, card(id, 10), from("ship", 3), from("small", 1))
			}},
			{"one fewer", 3.2, 6.3, func(id string) ledger.Command { return own(id, 2, code, card(id, 9), from("ship", 4)) }},
			// The orders' events take a row in each partition.
			{"commit", 3.2, 6.4, func(id string) ledger.Command { return whole(ledger.OpCommitOrder, id, 2) }},
			{"metered hold", 3.1, 4.1, func(id string) ledger.Command { return metered(ledger.OpHold, id, id, 50) }},
			{"settlement", 3.1, 3.1, func(id string) ledger.Command { return metered(ledger.OpSettle, id, id, 30) }},
			{"redemption", 8.2, 5.3, func(id string) ledger.Command { return s.redemption(code.Code, id) }},
		} {
			engine.expect(t, step.name, customers, step.reads, step.writes, func() {
				s.takes(2, step.name, func() { s.inBatches(1, forCustomers(customers, step.command)) })
			})
		}

		s.wantAvailable("c7", 100-9-30+20)
		s.wantAvailable("ship", 100_000-20-4*customers)
		s.wantAvailable("small", 100_000-20)
		s.Audit()
	})
}

// racedBy returns a node before each of whose next commits the rival runs race, until that returns false.
func racedBy(rival *shop, race func(n int) (again bool)) *shop {
	racing, n := false, 0
	engine := testengine.Faulty(rival.t, rival.Engine, func() embedded.Fault {
		if racing {
			racing = race(n)
			n++
		}
		return embedded.Fault{}
	})

	s := openSoleNode(rival.t, rival.OpenPeer(engine, store.Options{Writer: "n2"}))
	racing = true
	return s
}

func TestConflictCostsOnlyItsWallet(t *testing.T) {
	atDistance(t, func(rival *shop) {
		t := rival.t
		rival.customers(10)
		s := racedBy(rival, func(n int) bool {
			rival.must(metered(ledger.OpCharge, "c3", fmt.Sprint("rival", n), 1))
			return n == 0 // also beside the retry, which must no longer depend on the wallet
		})
		charges := func(round string) []ledger.Command {
			return forCustomers(10, func(id string) ledger.Command { return metered(ledger.OpCharge, id, round+id, 5) })
		}

		// The settlement leaves with its hold.
		s.inBatches(2, append(charges("first"), metered(ledger.OpHold, "c3", "j", 9), metered(ledger.OpSettle, "c3", "j", 7)))
		wantValue(t, "commands sent to the store", s.shard.Stats().Commands, 12+3)

		s.inBatches(2, charges("second"))
		time.Sleep(time.Second)
		s.inBatches(1, charges("third"))

		wantValue(t, "retries", s.Retries(), 1)
		s.wantAvailable("c3", 100-2-7-15)
		s.wantAvailable("c4", 100-15)
		s.Audit()
	})
}

func TestEverNewRivalsCannotStarveALane(t *testing.T) {
	atDistance(t, func(rival *shop) {
		rival.customers(6)
		s := racedBy(rival, func(n int) bool {
			rival.must(metered(ledger.OpCharge, fmt.Sprint("c", n), fmt.Sprint("rival", n), 1))
			return n < 3
		})

		s.inBatches(1+6, forCustomers(6, func(id string) ledger.Command { return metered(ledger.OpCharge, id, id, 5) }))
		s.wantAvailable("c3", 94)
		s.wantAvailable("c4", 95)
	})
}

// Each reserve must collect funds from its campaign's other buckets. The test engine fails a batch that does so for all.
func TestLaneDoesNotReadInALoop(t *testing.T) {
	atDistance(t, func(admin *shop) {
		t := admin.t
		const campaigns = 20
		reserves := forCustomers(campaigns, func(id string) ledger.Command {
			admin.budget(id, 4, 100)
			return storetest.Reserve(id, id, 100)
		})

		s := openSoleNode(t, admin.Store)
		s.inBatches(1+campaigns-3, reserves)
		s.wantAvailable("c19", 0)
		s.Audit()
	})
}

func TestRejectedRedemptionCostsNoOther(t *testing.T) {
	t.Parallel()
	s := openSoleNode(t, newShop(t).Store)
	s.customers(3)
	s.budget("sale", 1, 100)
	code := s.code("WELCOME", "sale", coupon.Shared, coupon.Terms{PerCustomer: 1})
	s.must(storetest.OnBudget(ledger.OpClose, "c1", "close", 0))

	replies := s.orders.DoAll(t.Context(), forCustomers(3, func(id string) ledger.Command { return s.redemption(code.Code, id) }))
	if replies[1].Err == nil {
		t.Error("a closed wallet got a grant")
	}

	wantValue(t, "splits", s.shard.Stats().Splits, 0)
	s.wantAvailable("sale", 60)
	s.wantAvailable("c0", 120)
	s.wantAvailable("c2", 120)
}
