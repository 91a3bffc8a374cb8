package node

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// taughtCart returns the commands of a cart with a code, a wallet, a total and quotes. Every second one is abandoned.
func (s *flashSale) taughtCart(n int) (cmds []ledger.Command) {
	id := fmt.Sprintf("%016x", ledger.Hash64(0, fmt.Sprint(n)))
	key, wallet := ledger.OrderKey{Tenant: "t1", Order: id}, storetest.Budget(fmt.Sprint("w", n%s.wallets))

	abandoned, ttl := n%2 == 1, 15*time.Minute
	if abandoned {
		ttl = 5 * time.Second
	}

	const due = 100
	for revision := range int64(2) {
		share := 10 + revision
		cart := &ledger.OrderCommand{Revision: uint64(revision + 1), Total: new(due + 2*share), Currency: "BRL", Benefits: []ledger.CartBenefit{
			{Key: "coupon", Code: "WELCOME", Amount: share, Currency: "BRL"},
			{Key: "credit", Budget: wallet, Wallet: true, Amount: share, Currency: "BRL"},
		}}
		cart.Lines = oneLine(*cart.Total)
		customer := []ledger.Attribute{{Name: "customer", Value: id}}
		cmds = append(cmds, ledger.Command{Op: ledger.OpHoldOrder, Key: key, Order: cart, TTL: ttl, Attributes: customer})
	}
	if abandoned {
		return cmds
	}

	paid := &ledger.OrderCommand{Revision: 2, Paid: true, Amount: new(int64(due))}
	return append(cmds, ledger.Command{Op: ledger.OpCommitOrder, Key: key, ID: "p" + id, Order: paid})
}

// openMeteredShop creates the code of taughtCart, and starts three nodes. The meter also sees the commands.
func (s *flashSale) openMeteredShop() *costMeter {
	s.do([]ledger.Command{storetest.Create("welcome", 12, ledger.Policy{})})
	s.do([]ledger.Command{storetest.OnBudget(ledger.OpFund, "welcome", "welcome", 1e9)})
	terms := coupon.Terms{Uses: coupon.Unlimited, PerCustomer: 1}
	_, _, err := s.store.Coupons.Create(s.Context(), coupon.Request{Budget: storetest.Budget("welcome"), Text: "WELCOME", Terms: terms})
	s.check(err)

	s.cfg.Reconcile.Grace, s.cfg.Reconcile.Interval = 2*time.Second, 2*time.Second
	m := s.startMetered()
	_, s.till = s.assemble("metered", m)
	return m
}

// The counts include the commands, expiry, the followers with the relay, and the idle work of three nodes.
func TestCostOfATaughtCart(t *testing.T) {
	long.Test(t)
	const carts, batch, tick = 2400, 120, 80 * time.Millisecond

	onFlashSale(t, carts/2, func(s *flashSale) {
		m := s.openMeteredShop()
		defer s.till.exec.Drain(context.Background())

		for first := 0; first < carts; first += batch {
			var steps [3][]ledger.Command
			for n := range batch {
				for i, c := range s.taughtCart(first + n) {
					steps[i] = append(steps[i], c)
				}
			}
			for _, step := range steps {
				s.do(step)
				time.Sleep(tick)
			}
		}
		time.Sleep(12 * time.Second)

		m.expect(s.T, carts, storeCost{"commits": 0.25, "reads": 37, "writes": 31})

		expired := 0
		for _, o := range s.nodes {
			expired += int(o.parts.expiry.Status(s.Context()).Expired)
		}
		s.want("expired holds", expired, carts)
	})
}

// Shoppers pause between their calls, so that no two calls share a batch, and no two changes of a wallet share a pass. The
// counts include the same work as those of TestCostOfATaughtCart, and the check of the code. So they exceed those of a
// cluster without a sink.
func TestCostOfACartAtAShoppersPace(t *testing.T) {
	long.Test(t)
	const carts, gap, pause = 1200, 10 * time.Millisecond, 12*time.Second + time.Millisecond

	onFlashSale(t, carts, func(s *flashSale) {
		m := s.openMeteredShop()
		defer s.till.exec.Drain(context.Background())

		var shoppers sync.WaitGroup
		for n := range carts {
			shoppers.Go(func() {
				cmds := s.taughtCart(n)
				_, err := s.till.ledger.CheckCode(s.Context(), store.CodeQuery{
					Tenant: "t1", Code: "WELCOME", Order: cmds[0].Key.Order, Attributes: cmds[0].Attributes, Count: store.CountIfCapped,
				})
				s.check(err)

				for _, c := range cmds {
					if c.Op == ledger.OpHoldOrder {
						c.TTL += pause
					}
					s.do([]ledger.Command{c})
					time.Sleep(pause)
				}
			})
			time.Sleep(gap)
		}
		shoppers.Wait()
		time.Sleep(s.cfg.Integrity.Interval)

		m.expect(s.T, carts, storeCost{"commits": 3.7, "reads": 105, "writes": 55})
	})
}

// Each order goes through one sequence of four amounts, where 0 removes the benefit. The index runs after the revisions that
// a round's bits select.
func TestRevisedCartKeepsOneRowByState(t *testing.T) {
	onFlashSale(t, 1, func(s *flashSale) {
		const revisions, sequences = 4, 27
		index := func() {
			for more := true; more; {
				var err error
				_, more, err = s.store.Lists.Follow(s.Context())
				s.check(err)
			}
		}
		index()

		for round := range 1 << (revisions - 1) {
			for revision, digit := range [revisions]int{sequences, 9, 3, 1} {
				var holds []ledger.Command
				for n := range sequences {
					holds = append(holds, quotedRevision(fmt.Sprint(round, "-", n), revision+1, int64((n/digit+1)%3)))
				}
				s.do(holds)

				if round>>revision&1 == 1 {
					index()
				}
			}
			index()

			rows := func(state ledger.State) int {
				return len(s.store.Rows(s.store.Keys.InState(storetest.Budget("sale"), state).All()))
			}
			s.want("rows of holds", rows(ledger.StateReserved), (round+1)*sequences*2/3)
			s.want("rows of removed benefits", rows(ledger.StateReleased), (round+1)*sequences/3)
		}
	})
}

func quotedRevision(order string, revision int, amount int64) ledger.Command {
	cart := &ledger.OrderCommand{Revision: uint64(revision), Total: new(int64(100)), Lines: oneLine(100), Currency: "BRL", Benefits: []ledger.CartBenefit{
		{Key: "credit", Budget: storetest.Budget("w0"), Wallet: true, Amount: 1, Currency: "BRL"},
	}}
	if amount > 0 {
		quote := &ledger.Quote{Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: amount}}}
		cart.Benefits = append(cart.Benefits, ledger.CartBenefit{Key: "sale", Budget: storetest.Budget("sale"), Amount: amount, Currency: "BRL", Quote: quote})
	}
	return ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: "t1", Order: order}, Order: cart, TTL: time.Hour}
}
