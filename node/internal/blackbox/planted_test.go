package blackbox

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// planted describes a deliberately injected discrepancy.
type planted struct {
	order, budget string
	amount        int64
}

// seeder fills a ledger with orders. Most match the external records; the others are listed in want by case id.
type seeder struct {
	*office
	spring ledger.BudgetID
	// right holds the expected balances after all possible repairs.
	right map[string]*ledger.Balances
	// steps groups the orders' actions by position, so that all first steps run before all second steps.
	steps [6]struct {
		cmds []ledger.Command
		// calls run concurrently, before the commands.
		calls []func() error
	}
	want map[string]planted
	// file is the shop's order file.
	file []*cofferv1.OrderLine
}

// made runs operator commands before any approval rules exist.
func (s *seeder) made(cmds ...ledger.Command) {
	s.Helper()
	for i, r := range s.exec.DoAll(context.Background(), cmds) {
		if r.Err != nil {
			s.Fatalf("%s of %s: %v", cmds[i].Op, cmds[i].Key, r.Err)
		}
	}
}

func (s *seeder) funded(name string, buckets int, amount int64) ledger.BudgetID {
	id := ledger.BudgetID{Tenant: "default", Key: name}
	s.made(ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: "BRL", Buckets: buckets})
	s.made(ledger.Command{Op: ledger.OpFund, Budget: id, Amount: amount, Currency: "BRL", ID: "fund " + name})
	s.right[name] = &ledger.Balances{Funded: amount, Available: amount}
	return id
}

// ends records an order's expected amounts after repair.
func (s *seeder) ends(held, spent, refunded int64) {
	b := s.right[s.spring.Key]
	b.Reserved, b.Committed, b.Reversed = b.Reserved+held, b.Committed+spent, b.Reversed+refunded
	b.Available -= held + spent - refunded
}

func (s *seeder) plant(kind casefile.Kind, subject string, p planted) {
	s.want[kind.String()+"/"+subject] = p
}

// command schedules a command on an order.
func (s *seeder) command(at int, op ledger.Op, order, id string, cart ledger.OrderCommand) {
	c := ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: "default", Order: order}, ID: id, Order: &cart}
	if op == ledger.OpHoldOrder {
		c.TTL = 2 * time.Hour
	}
	s.steps[at].cmds = append(s.steps[at].cmds, c)
}

// holds schedules a revision that leaves 100.00 to pay.
func (s *seeder) holds(at int, order string, revision uint64, benefits ...ledger.CartBenefit) {
	total := int64(usualDue)
	for _, b := range benefits {
		total += b.Amount
	}
	s.command(at, ledger.OpHoldOrder, order, "", ledger.OrderCommand{Revision: revision, Total: &total, Lines: oneLine(total), Currency: "BRL", Benefits: benefits})
}

func (s *seeder) coupon(key string, amount int64) ledger.CartBenefit {
	return ledger.CartBenefit{Key: key, Budget: s.spring, Amount: amount, Currency: "BRL"}
}

// commits schedules the commit of an order's payment of 100.00.
func (s *seeder) commits(at int, order string, revision uint64) {
	s.command(at, ledger.OpCommitOrder, order, "p-"+order, ledger.OrderCommand{Revision: revision, Amount: new(int64(usualDue))})
}

// reserves schedules a reservation "r".
func (s *seeder) reserves(at int, id string, amount int64) {
	key := ledger.OrderKey{Tenant: "default", Order: id, Benefit: "r"}
	s.steps[at].cmds = append(s.steps[at].cmds, ledger.Command{Op: ledger.OpReserve, Key: key, Budget: s.spring, Amount: amount, Currency: "BRL", TTL: 2 * time.Hour})
}

func (s *seeder) calls(at int, call func() error) {
	s.steps[at].calls = append(s.steps[at].calls, call)
}

// pays schedules a payment of 100.00 for the current revision, with the given results. Without any, it stays in progress.
func (s *seeder) pays(at int, order, id string, results ...cofferv1.PaymentResult) {
	s.calls(at, func() error {
		_, err := s.client.StartPayment(s.Context(), &cofferv1.StartPaymentRequest{
			PaymentId: id, OrderId: order, Revision: s.orderOf(order).GetRevision(), AmountMinor: usualDue, Currency: "BRL", Channel: "acme",
		})
		if err != nil {
			return err
		}
		return s.reports(id, results...)
	})
}

func (s *seeder) reports(id string, results ...cofferv1.PaymentResult) error {
	for _, result := range results {
		if _, err := s.client.ReportPayment(s.Context(), &cofferv1.ReportPaymentRequest{PaymentId: id, Result: result}); err != nil {
			return err
		}
	}
	return nil
}

// lists adds an order to the order file.
func (s *seeder) lists(order string, state cofferv1.OrderState, paid, refunded int64) {
	s.file = append(s.file, &cofferv1.OrderLine{OrderId: order, State: state, Currency: "BRL", PaidMinor: &paid, RefundedMinor: &refunded})
}

// healthy lists consistent orders, some of which resemble discrepancies.
var healthy = []func(s *seeder, o string, amount int64){
	func(s *seeder, o string, amount int64) { // no external record mentions the order
		s.holds(0, o, 1, s.coupon("a", amount))
		s.commits(2, o, 1)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) {
		s.holds(0, o, 1, s.coupon("a", amount))
		s.pays(1, o, "p-"+o, succeeded)
		s.lists(o, cofferv1.OrderState_ORDER_STATE_PAID, usualDue, 0)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) { // two vouchers of the same amount
		s.holds(0, o, 1, s.coupon("a", amount), s.coupon("b", amount))
		s.commits(2, o, 1)
		s.ends(0, 2*amount, 0)
	},
	func(s *seeder, o string, amount int64) { // a voucher was taken out of the cart
		s.holds(0, o, 1, s.coupon("a", amount))
		s.holds(1, o, 2)
		s.commits(2, o, 2)
	},
	func(s *seeder, o string, amount int64) { // the second payment succeeded
		s.holds(0, o, 1, s.coupon("a", amount))
		s.pays(1, o, "p-"+o, failed)
		s.holds(1, o, 2, s.coupon("a", amount))
		s.pays(2, o, "q-"+o, succeeded)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) { // the outcome is still unknown
		s.holds(0, o, 1, s.coupon("a", amount))
		s.pays(1, o, "p-"+o, unknown)
		s.ends(amount, 0, 0)
	},
	func(s *seeder, o string, amount int64) { // returned and paid out
		s.holds(0, o, 1, s.coupon("a", amount))
		s.commits(1, o, 1)
		s.command(2, ledger.OpRefundOrder, o, "r-"+o, ledger.OrderCommand{Refund: &ledger.RefundRequest{Everything: true}})
		s.command(3, ledger.OpRefundOrder, o, "out-"+o, ledger.OrderCommand{Refund: &ledger.RefundRequest{Payment: "p-" + o, PaymentAmount: new(int64(usualDue))}})
		s.lists(o, cofferv1.OrderState_ORDER_STATE_PAID, usualDue, usualDue)
		s.ends(0, amount, amount)
	},
	func(s *seeder, o string, amount int64) { // a reservation is not compared with its line
		s.reserves(0, o, amount)
		s.lists(o, cofferv1.OrderState_ORDER_STATE_CANCELLED, 0, 0)
		s.ends(amount, 0, 0)
	},
}

// faultyOrders lists orders with one discrepancy each. Each returns the key of the benefit that is at stake.
var faultyOrders = map[casefile.Kind]func(s *seeder, o string, amount int64) (benefit string){
	casefile.PaidNotCommitted: func(s *seeder, o string, amount int64) string {
		s.holds(0, o, 1, s.coupon("a", amount))
		s.lists(o, cofferv1.OrderState_ORDER_STATE_PAID, usualDue, 0)
		s.ends(0, amount, 0)
		return "a"
	},
	casefile.CommittedNotPaid: func(s *seeder, o string, amount int64) string {
		s.holds(0, o, 1, s.coupon("a", amount))
		s.pays(1, o, "p-"+o)
		s.commits(1, o, 1)
		s.calls(2, func() error { return s.reports("p-"+o, failed) })
		s.ends(0, amount, amount)
		return "a"
	},
	casefile.HeldTwice: func(s *seeder, o string, amount int64) string {
		a, b := s.coupon("a", amount), s.coupon("b", amount)
		a.Quote, b.Quote = &ledger.Quote{ID: "q-" + o}, &ledger.Quote{ID: "q-" + o}
		s.holds(0, o, 1, a, b)
		s.commits(2, o, 1)
		s.ends(0, 2*amount, amount)
		return "b"
	},
	casefile.OrphanHold: func(s *seeder, o string, amount int64) string {
		s.holds(0, o, 1, s.coupon("a", amount))
		s.lists(o, cofferv1.OrderState_ORDER_STATE_CANCELLED, 0, 0)
		return "a"
	},
	casefile.RefundNotReversed: func(s *seeder, o string, amount int64) string {
		s.holds(0, o, 1, s.coupon("a", amount))
		s.commits(2, o, 1)
		s.lists(o, cofferv1.OrderState_ORDER_STATE_PAID, usualDue, usualDue)
		s.ends(0, amount, amount)
		return "a"
	},
	casefile.ForeignReservation: func(s *seeder, o string, amount int64) string {
		s.holds(0, o, 1)
		s.commits(1, o, 1)
		s.reserves(2, o, amount)
		s.steps[3].cmds = append(s.steps[3].cmds, ledger.Command{Op: ledger.OpCommit, Key: ledger.OrderKey{Tenant: "default", Order: o, Benefit: "r"}})
		s.ends(0, amount, amount)
		return "r"
	},
}

// faultyPayments lists payments with one discrepancy each, detected by the payment service itself.
var faultyPayments = map[casefile.Kind]func(s *seeder, o string){
	casefile.PaidAfterAll: func(s *seeder, o string) { s.pays(1, o, "p-"+o, failed, succeeded) },
	casefile.StateDiffers: func(s *seeder, o string) { s.pays(1, o, "p-"+o, succeeded, failed) },
	casefile.MissingThere: func(s *seeder, o string) {
		s.pays(1, o, "p-"+o, succeeded)
		s.calls(2, func() error {
			return lastError(s.store.Due.MarkPaymentMissing(s.Context(), payments.Key{Tenant: "default", ID: "p-" + o}))
		})
	},
}

// seed runs the steps of all orders, advancing the clock in between.
func (s *seeder) seed() {
	s.Helper()
	for i := range s.steps {
		var calls errgroup.Group
		calls.SetLimit(16)
		for _, call := range s.steps[i].calls {
			calls.Go(call)
		}
		s.succeeds(nil, calls.Wait())

		for part := range slices.Chunk(s.steps[i].cmds, 1000) {
			s.made(part...)
		}
		s.store.Clock.Advance(time.Minute)
	}
}

// corrupt modifies the stored rows of n budgets, with one discrepancy in each.
func (s *seeder) corrupt(n int) {
	s.Helper()
	pointers := map[ledger.BucketID][]kv.KeyValue{}
	kinds := []casefile.Kind{casefile.BalanceDrift, casefile.ChainBreak, casefile.EventGap}
	budgets := make([]ledger.BudgetID, n)
	for i := range budgets {
		budgets[i] = s.funded(fmt.Sprint("torn-", i), 1, 1_000_000)
		for j := range 3 {
			k, amount := ledger.OrderKey{Tenant: "default", Order: fmt.Sprintf("torn-%d-%d", i, j), Benefit: "a"}, int64(i+j+1)
			s.made(ledger.Command{Op: ledger.OpReserve, Key: k, Budget: budgets[i], Amount: amount, Currency: "BRL", TTL: 2 * time.Hour})
			s.right[budgets[i].Key].Reserved += amount
			s.right[budgets[i].Key].Available -= amount
		}
	}
	for _, row := range s.store.Rows(s.store.Keys.Table(schema.TableOutbox).All()) {
		id, _, err := schema.DecodePointer(row.Value)
		if err != nil {
			s.Fatal(err)
		}
		pointers[id] = append(pointers[id], row)
	}
	for i, id := range budgets {
		kind, at := kinds[i%len(kinds)], ledger.BucketID{Budget: id}
		subject, stake := at.String(), int64(i+1)
		switch v, err := s.store.Budget(context.Background(), id); {
		case err != nil:
			s.Fatal(err)
		case kind == casefile.BalanceDrift:
			row := v.Buckets[0]
			row.Funded += stake
			row.Available += stake
			s.store.Set(s.store.Keys.Bucket(at), schema.EncodeBucket(&row))
			s.right[id.Key].Funded += stake // cannot be repaired
			s.right[id.Key].Available += stake
		case kind == casefile.ChainBreak: // the last entry is gone
			blocks := s.store.Rows(s.store.Keys.Table(schema.TableBlock).Bucket(at).All())
			s.store.Drop(blocks[len(blocks)-1].Key)
			stake = int64(i + 3)
		case kind == casefile.EventGap: // the event of the first reserve
			s.store.Drop(pointers[at][2].Key)
			subject += "/3"
		}
		s.plant(kind, subject, planted{budget: id.Key, amount: stake})
	}
}

// plantAll injects discrepancies of all kinds among a hundred times as many orders, waits out the grace period,
// and sends the order file.
func (s *seeder) plantAll(differences int) {
	s.Helper()
	s.spring = s.funded("spring", 4, 1<<40)
	for i := range 99 * differences {
		healthy[i%len(healthy)](s, fmt.Sprint("h", i), int64(i+1))
	}
	kinds := len(faultyOrders) + len(faultyPayments) + 3
	for i := range differences / kinds {
		for kind, sow := range faultyOrders {
			o := fmt.Sprint(kind, i)
			amount := int64(i + 1)
			s.plant(kind, o+"/"+sow(s, o, amount), planted{o, "spring", amount})
		}
		for kind, sow := range faultyPayments {
			o := fmt.Sprint(kind, i)
			sow(s, o)
			s.plant(kind, "p-"+o, planted{o, "", 10_000})
		}
	}
	s.seed()
	s.corrupt(differences - len(s.want))
	s.store.Clock.Advance(scan.DefaultReconcileConfig().Grace)

	for lines := range slices.Chunk(s.file, 64) {
		s.succeeds(s.client.Reconcile(s.Context(), &cofferv1.ReconcileRequest{Orders: lines}))
	}
}
