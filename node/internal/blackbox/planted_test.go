package blackbox

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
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
		do   []func()
	}
	want map[string]planted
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

// command schedules a command on one benefit of an order.
func (s *seeder) command(at int, op ledger.Op, order, benefit, id string, amount int64, more ...func(*ledger.Command)) {
	c := ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: "default", Order: order, Benefit: benefit}, ID: id, Amount: amount}
	if op == ledger.OpReserve {
		c.Budget, c.Currency, c.TTL = s.spring, "BRL", 2*time.Hour
	}
	for _, m := range more {
		m(&c)
	}
	s.steps[at].cmds = append(s.steps[at].cmds, c)
}

// pays schedules a payment of 100.00 with the given results; 0 leaves it in progress.
func (s *seeder) pays(at int, order, id string, results ...payment.Result) {
	s.steps[at].do = append(s.steps[at].do, func() {
		r := payment.Request{Tenant: "default", ID: id, Order: order, Amount: 10_000, Currency: "BRL", Channel: "acme"}.Normalize()
		if _, err := s.store.Due.StartPayment(context.Background(), r); err != nil {
			s.Fatal(storetest.Causes(err))
		}
		for _, result := range results {
			s.reports(id, payment.Report{Result: result, Source: payment.ByCaller})
		}
	})
}

func (s *seeder) reports(id string, r payment.Report) {
	if _, err := s.store.Due.ReportPayment(context.Background(), payments.Key{Tenant: "default", ID: id}, r); err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

// refunds schedules a payment refund that includes part of a benefit.
func (s *seeder) refunds(at int, order, id string, amount int64) {
	s.steps[at].do = append(s.steps[at].do, func() {
		r := payment.Return{ID: "r-" + order, Amount: 100, Lines: []fact.Line{{Benefit: "a", Amount: amount}}}
		if _, err := s.store.Due.RefundPayment(context.Background(), payments.Key{Tenant: "default", ID: id}, r); err != nil {
			s.Fatal(storetest.Causes(err))
		}
		s.reports(id, payment.Report{Refund: r.ID, Result: payment.ResultSucceeded, Source: payment.ByCaller})
	})
}

// healthy lists consistent orders, some of which resemble discrepancies.
var healthy = []func(s *seeder, o string, amount int64){
	func(s *seeder, o string, amount int64) { // no external record mentions the order
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.command(2, ledger.OpCommit, o, "a", "", 0)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.command(2, ledger.OpCommit, o, "a", "p-"+o, 0)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) { // two vouchers of the same amount
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.command(0, ledger.OpReserve, o, "b", "", amount)
		s.command(2, ledger.OpCommit, o, "a", "", 0)
		s.command(2, ledger.OpCommit, o, "b", "", 0)
		s.ends(0, 2*amount, 0)
	},
	func(s *seeder, o string, amount int64) { // a voucher was taken out of the cart
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.command(1, ledger.OpRelease, o, "a", "", 0)
		s.pays(2, o, "p-"+o, payment.ResultSucceeded)
	},
	func(s *seeder, o string, amount int64) { // the second payment succeeded
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultFailed)
		s.pays(2, o, "q-"+o, payment.ResultSucceeded)
		s.command(3, ledger.OpCommit, o, "a", "q-"+o, 0)
		s.ends(0, amount, 0)
	},
	func(s *seeder, o string, amount int64) { // the outcome is still unknown
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultUnknown)
		s.ends(amount, 0, 0)
	},
	func(s *seeder, o string, amount int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.command(2, ledger.OpCommit, o, "a", "p-"+o, 0)
		s.refunds(3, o, "p-"+o, amount)
		s.command(4, ledger.OpReverse, o, "a", "r-"+o, amount)
		s.ends(0, amount, amount)
	},
}

// faultyOrders lists orders with one discrepancy each.
var faultyOrders = map[casefile.Kind]func(s *seeder, o string, amount int64) (benefit string, stake int64){
	casefile.PaidNotCommitted: func(s *seeder, o string, amount int64) (string, int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.ends(0, amount, 0)
		return "a", amount
	},
	casefile.CommittedNotPaid: func(s *seeder, o string, amount int64) (string, int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultFailed)
		s.command(2, ledger.OpCommit, o, "a", "p-"+o, 0)
		s.ends(0, amount, amount)
		return "a", amount
	},
	casefile.HeldTwice: func(s *seeder, o string, amount int64) (string, int64) {
		quote := func(c *ledger.Command) {
			c.Quote = &ledger.Quote{ID: "q-" + o, Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: amount}}}
		}
		s.command(0, ledger.OpReserve, o, "a", "", amount, quote)
		s.command(1, ledger.OpReserve, o, "b", "", amount, quote)
		s.command(2, ledger.OpCommit, o, "a", "", 0)
		s.command(2, ledger.OpCommit, o, "b", "", 0)
		s.ends(0, 2*amount, amount)
		return "b", amount
	},
	casefile.OrphanHold: func(s *seeder, o string, amount int64) (string, int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount)
		s.pays(1, o, "p-"+o, payment.ResultFailed)
		return "a", amount
	},
	casefile.RefundNotReversed: func(s *seeder, o string, amount int64) (string, int64) {
		const booked, kept = 3, 7
		s.command(0, ledger.OpReserve, o, "a", "", booked+amount+kept)
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.command(2, ledger.OpCommit, o, "a", "p-"+o, 0)

		// The shop has booked too little under the refund's ID, so its fact will never return the rest.
		s.refunds(3, o, "p-"+o, booked+amount)
		s.command(4, ledger.OpReverse, o, "a", "r-"+o, booked)
		s.ends(0, booked+amount+kept, booked+amount)
		return "a", amount
	},
	casefile.ReversedNotRefunded: func(s *seeder, o string, amount int64) (string, int64) {
		s.command(0, ledger.OpReserve, o, "a", "", amount+7)
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.command(2, ledger.OpCommit, o, "a", "p-"+o, 0)
		s.command(3, ledger.OpReverse, o, "a", "r-"+o, amount)
		s.ends(0, amount+7, 0)
		return "a", amount
	},
}

// faultyPayments lists payments with one discrepancy each, detected by the payment service itself.
var faultyPayments = map[casefile.Kind]func(s *seeder, o string){
	casefile.PaidAfterAll: func(s *seeder, o string) { s.pays(1, o, "p-"+o, payment.ResultFailed, payment.ResultSucceeded) },
	casefile.StateDiffers: func(s *seeder, o string) { s.pays(1, o, "p-"+o, payment.ResultSucceeded, payment.ResultFailed) },
	casefile.MissingThere: func(s *seeder, o string) {
		s.pays(1, o, "p-"+o, payment.ResultSucceeded)
		s.steps[2].do = append(s.steps[2].do, func() {
			if _, err := s.store.Due.MarkPaymentMissing(context.Background(), payments.Key{Tenant: "default", ID: "p-" + o}); err != nil {
				s.Fatal(storetest.Causes(err))
			}
		})
	},
}

// seed runs the steps of all orders, advancing the clock in between.
func (s *seeder) seed() {
	s.Helper()
	for i := range s.steps {
		for _, do := range s.steps[i].do {
			do()
		}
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

// plantAll injects discrepancies of all kinds among a hundred times as many orders, and waits out the grace period.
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
			benefit, stake := sow(s, o, int64(i+1))
			s.plant(kind, o+"/"+benefit, planted{o, "spring", stake})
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
}
