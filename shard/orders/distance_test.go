package orders

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

const trip = 10 * time.Millisecond

// atDistance runs a test in fake time, on a node whose store is one trip away.
func atDistance(t *testing.T, test func(s *shop)) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Distant(t, testengine.Embedded(t, vfs.NewMem(), nil), trip)
		test(openShop(t, storetest.Open(t, engine, store.Options{})))
	})
}

// takes checks the number of round trips that a caller waits for.
func (s *shop) takes(trips int, what string, call func()) {
	s.t.Helper()
	time.Sleep(2 * trip) // so that no batch waits for the previous caller
	began := time.Now()
	call()
	if got := float64(time.Since(began)) / float64(trip); got != float64(trips) {
		s.t.Errorf("%s took %v round trips, want %d", what, got, trips)
	}
}

func (s *shop) runsIn(trips int, cmds ...ledger.Command) {
	s.t.Helper()
	s.takes(trips, fmt.Sprint(cmds[0].Op, " of ", cmds[0].Key.Order), func() {
		for _, r := range s.orders.DoAll(s.t.Context(), cmds) {
			if r.Err != nil {
				s.t.Fatal(r.Err)
			}
		}
	})
}

// code creates a code and returns a benefit that redeems it.
func (s *shop) code(text, budget string, kind coupon.Kind, terms coupon.Terms) ledger.CartBenefit {
	s.t.Helper()
	req := coupon.Request{Budget: storetest.Budget(budget), Text: text, Kind: kind, Terms: terms}
	if _, _, err := s.Coupons.Create(s.t.Context(), req); err != nil {
		s.t.Fatal(err)
	}
	return ledger.CartBenefit{Key: budget, Budget: ledger.BudgetID{Tenant: tenant}, Code: text, Amount: 5, Currency: "BRL"}
}

// own returns a HoldOrder for a customer who is named after the order.
func own(order string, revision uint64, benefits ...ledger.CartBenefit) ledger.Command {
	c := hold(order, revision, benefits...)
	c.Attributes[0].Value = order
	return c
}

// nodePerBudget gives each budget an executor of its own. A single one has too few lanes to play sixteen nodes at once.
type nodePerBudget map[string]*shard.Executor

func (nodePerBudget) Prefer(b ledger.BucketID) string { return b.Budget.Key }

func (n nodePerBudget) PreferIndex(b ledger.BucketID) string { return n.Prefer(b) }

func (n nodePerBudget) Forward(ctx context.Context, node string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return n[node].Local().DoAll(ctx, cmds), nil
}

func TestRoundTrips(t *testing.T) {
	atDistance(t, func(s *shop) {
		s.limit(ledger.Limit{Name: "cap", By: []string{"customer"}, Max: 1 << 20, Currency: "BRL"})
		var cart []ledger.CartBenefit
		for i := range ledger.MaxCartBenefits {
			key := fmt.Sprint("B", i)
			if i == 0 {
				s.budget(key, 4, 1000, "cap")
			} else {
				s.budget(key, 4, 1000)
			}
			cart = append(cart, from(key, 1))
		}
		s.wallet("credit", 100)

		nodes := nodePerBudget{"credit": s.shard}
		for _, b := range cart {
			nodes[b.Budget.Key] = openSoleNode(s.t, s.Store).shard
		}
		s.shard.SetPeers(nodes)
		for _, node := range nodes {
			node.SetPeers(nodes)
		}

		s.must(hold("warm", 1, cart...)) // reads the definitions
		reserve := storetest.Reserve("B0", "plain", 1)
		reserve.Attributes = hold("", 0).Attributes
		s.runsIn(2, reserve)
		s.runsIn(2, hold("one", 1, cart[0]))
		s.runsIn(2, hold("one", 2, from("B0", 5)))
		s.runsIn(2, whole(ledger.OpCommitOrder, "one", 0))
		s.runsIn(4, hold("two", 1, cart[0], cart[1], card("credit", 5)))
		s.runsIn(4, whole(ledger.OpCommitOrder, "two", 0))
		s.runsIn(6, hold("three", 1, cart[:3]...))
		s.runsIn(6, hold("sixteen", 1, cart...))
		s.runsIn(6, whole(ledger.OpCommitOrder, "sixteen", 0))
	})
}

// sale sets up a campaign with a limit and a shared code, and returns a node that has served it, but knows no wallet.
func (s *shop) sale() (node *shop, shared ledger.CartBenefit) {
	s.limit(ledger.Limit{Name: "cap", By: []string{"customer"}, Max: 1000, Currency: "BRL"})
	s.budget("sale", 2, 100_000, "cap")
	shared = s.code("SAVE20", "sale", coupon.Shared, coupon.Terms{Uses: 10_000, PerCustomer: 1})
	node = openSoleNode(s.t, s.OpenPeer(s.Engine, store.Options{Writer: "n2"}))
	for i := range 8 {
		node.must(own(fmt.Sprint("warm", i), 1, shared))
	}
	return node, shared
}

// heartbeat gives the node a recent read version.
func (s *shop) heartbeat() {
	s.must(whole(ledger.OpReleaseOrder, fmt.Sprint(time.Now().UnixNano()), 1))
}

func TestSharedBudgetKeepsTheRoundTrips(t *testing.T) {
	atDistance(t, func(admin *shop) {
		admin.must(storetest.Create("sale", 1, ledger.Policy{Region: "eu"}))
		admin.must(storetest.OnBudget(ledger.OpFund, "sale", "fund", 1000))
		admin.wallet("credit", 100)
		shared := admin.code("SAVE20", "sale", coupon.Shared, coupon.Terms{Uses: 10_000, PerCustomer: 1})

		atHome := func(c ledger.Command) ledger.Command {
			c.Attributes = append(c.Attributes, ledger.Attribute{Name: ledger.HomeAttribute, Value: "eu"})
			return c
		}

		s := openSoleNode(admin.t, admin.OpenPeer(admin.Engine, store.Options{Writer: "n2"}))
		for i := range 8 {
			s.must(atHome(own(fmt.Sprint("warm", i), 1, shared)))
		}
		s.heartbeat()

		paid := whole(ledger.OpCommitOrder, "a", 1)
		paid.ID, paid.Order.Paid = "pay", true

		s.runsIn(2, atHome(own("a", 1, card("credit", 10), shared)))
		s.runsIn(2, paid)
		s.want("a", "credit 0+10, sale 0+5")
	})
}

func TestRoundTripsOfCheckout(t *testing.T) {
	atDistance(t, func(admin *shop) {
		s, shared := admin.sale()
		admin.wallet("credit", 100)
		admin.wallet("gift", 100)
		gift := admin.code("GIFT-4X7K-9PQM-2WZT", "gift", coupon.GiftCard, coupon.Terms{})
		unique := admin.code("ONLY-8H3N-5RVC-7YDB", "sale", coupon.Unique, coupon.Terms{})
		s.heartbeat()
		check := func(trips int, code string, valid bool, used int64) {
			s.t.Helper()
			s.takes(trips, "the check of "+code, func() {
				got, err := s.CheckCode(s.t.Context(), store.CodeQuery{Tenant: tenant, Code: code, Order: "a", Attributes: own("a", 0).Attributes})
				if err != nil || (got.Refusal == nil) != valid || got.Used != used {
					s.t.Errorf("%s: %+v, %v", code, got, err)
				}
			})
		}
		check(3, shared.Code, true, 8)
		check(3, "NOSUCHCODE", false, 0)
		check(3, unique.Code, true, 0)
		s.takes(3, "the preview", func() {
			p, err := s.Preview(s.t.Context(), own("a", 1, gift, shared))
			if err != nil || len(p.Events) != 2 || len(p.Limits) != 1 {
				s.t.Errorf("preview: %+v, %v", p, err)
			}
		})
		s.runsIn(2, own("a", 1, card("credit", 10), shared))
		check(3, gift.Code, true, 0)
		check(2, shared.Code, true, 9) // the order's own code is no guess
		shared.Amount++
		s.runsIn(2, own("a", 2, card("credit", 9), shared))
		paid := whole(ledger.OpCommitOrder, "a", 2)
		paid.ID, paid.Order.Paid = "pay", true
		s.runsIn(2, paid)
		s.want("a", "credit 0+9, sale 0+6")

		s.runsIn(3, own("b", 1, gift, unique))
		s.runsIn(2, whole(ledger.OpReleaseOrder, "b", 1))
		s.want("b", "")

		// A node that forwards the commit passes on what it has looked up.
		s.runsIn(2, own("c", 1, card("credit", 10), shared))
		admin.heartbeat()
		admin.shard.SetPeers(peer{s.shard, 2})
		admin.runsIn(3, whole(ledger.OpCommitOrder, "c", 1))
		s.want("c", "credit 0+10, sale 0+6")
	})
}

// The carts of a batch share their rounds of reads. The test engine fails a transaction that reads in a loop.
func TestCartsReadTogether(t *testing.T) {
	atDistance(t, func(admin *shop) {
		s, shared := admin.sale()
		const carts = 80
		for i := range carts {
			admin.wallet(fmt.Sprint("o", i), 100)
		}
		all := func(command func(id string) ledger.Command) {
			var cmds []ledger.Command
			for i := range carts {
				cmds = append(cmds, command(fmt.Sprint("o", i)))
			}
			for _, r := range s.orders.DoAll(s.t.Context(), cmds) {
				if r.Err != nil {
					s.t.Fatal(r.Err)
				}
			}
		}
		all(func(id string) ledger.Command { return own(id, 1, card(id, 10), shared) })
		shared.Amount++
		all(func(id string) ledger.Command { return own(id, 2, shared) })
		time.Sleep(2 * ttl)
		all(func(id string) ledger.Command { return on(ledger.OpExpire, id, "sale", "", 0) })
		all(func(id string) ledger.Command { return whole(ledger.OpCommitOrder, id, 2) })
		s.want("o7", "sale 0+6")
	})
}
