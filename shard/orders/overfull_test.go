package orders

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/facts"
)

// tooMany is more benefits than a stored revision can list.
const tooMany = 300

// singles returns reserves of 1 from the budget "singles", with keys that begin with prefix.
func singles(order, prefix string, n int) []ledger.Command {
	cmds := make([]ledger.Command, n)
	for i := range cmds {
		cmds[i] = storetest.Reserve("singles", order, 1)
		cmds[i].Key.Benefit = fmt.Sprintf("%s%03d", prefix, i)
	}
	return cmds
}

// newWideShop returns a shop whose order "o" holds 500 of A, in the reservation that carries its row.
func newWideShop(t *testing.T) *shop {
	t.Helper()
	s := newShop(t)
	s.budget("A", 1, 1000)
	s.budget("B", 1, 1000)
	s.budget("singles", 1, 1000)

	s.must(hold("o", 1, from("A", 500)))
	return s
}

func (s *shop) reserveSingles(prefix string, n int) {
	s.t.Helper()
	for _, reply := range s.shard.DoAll(s.t.Context(), singles("o", prefix, n)) {
		s.check(reply.Err)
	}
}

func (s *shop) totals(budget string) ledger.Balances { return s.Totals(storetest.Budget(budget)) }

func (s *shop) intake() *facts.Intake {
	s.t.Helper()
	in, err := facts.New(facts.DefaultConfig(), s.Due, s.orders, zerolog.Nop())
	s.check(err)
	return in
}

func paymentFact(kind fact.Kind) fact.Fact {
	f := fact.Fact{ID: fact.ID{Tenant: tenant, Source: "shop", Event: kind.String()}, Order: "o", Kind: kind, Ref: "p", Revision: 1}
	if kind == fact.PaymentSucceeded {
		f.Amount = new(int64(2000))
	}
	return f
}

// wantCaseForSuccess settles the order, and checks that exactly one fact is left to an operator.
func (s *shop) wantCaseForSuccess() {
	s.t.Helper()
	s.check(s.intake().Settle(s.t.Context(), tenant, "o"))
	view, err := s.Due.OrderFacts(s.t.Context(), tenant, "o")
	s.check(err)

	var open []fact.Row
	for _, f := range view.Facts {
		if f.State.Open() {
			open = append(open, f)
		}
	}
	if len(open) != 1 {
		s.t.Fatalf("the order has %d open facts, want 1", len(open))
	}

	wantValue(s.t, "kind", open[0].Kind, fact.PaymentSucceeded)
	wantValue(s.t, "state", open[0].State, fact.Exception)
	if want := "resolve"; !strings.Contains(open[0].Reason, want) {
		s.t.Errorf("the reason %q lacks %q", open[0].Reason, want)
	}
	wantValue(s.t, "the order has work left", view.Unsettled, false)
}

func TestSuccessOfAnOverfullOrderOpensACase(t *testing.T) {
	t.Parallel()
	submit := func(s *shop, kind fact.Kind) {
		_, err := s.intake().Submit(s.t.Context(), []fact.Fact{paymentFact(kind)})
		s.check(err)
	}
	byFact := func(s *shop) { submit(s, fact.PaymentSucceeded) }
	byCommit := func(s *shop) {
		s.refused(ledger.OperationLimit, paidFor("o", 1))
		s.refused(ledger.OperationLimit, paidFor("o", 1))
	}
	byRegistration := func(s *shop) {
		r := payment.Request{Tenant: tenant, ID: "p", Order: "o", Revision: 1, Amount: 2000, Currency: "BRL", Channel: "bank"}
		_, err := s.Due.StartPayment(s.t.Context(), r.Normalize())
		s.check(err)

		report := payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}
		_, err = s.Due.ReportPayment(s.t.Context(), payments.Key{Tenant: tenant, ID: "p"}, report)
		s.check(err)
	}

	for _, tc := range []struct {
		name, prefix string
		declined     bool
		pay          func(*shop)
	}{
		{"fact, carrier first", "z", false, byFact},
		{"fact, carrier last", "0", false, byFact},
		{"fact of a bound payment", "0", true, byFact},
		{"commit", "0", false, byCommit},
		{"commit of an order with its own row", "z", true, byCommit},
		{"registered payment", "z", false, byRegistration},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newWideShop(t)
			if tc.declined {
				submit(s, fact.PaymentDeclined)
			}
			s.reserveSingles(tc.prefix, tooMany)

			tc.pay(s)
			s.wantCaseForSuccess()
			s.wantRows(schema.TableHistory, 0)
			wantValue(t, "places of the order's row", len(s.places("o")), 1)
			wantValue(t, "spent before the operator acts", s.totals("A").Committed, 0)

			s.must(on(ledger.OpCommit, "o", "A", "p", 0))
			wantValue(t, "spent by the operator", s.totals("A").Committed, 500)
		})
	}
}

func TestOverfullOrderFinishesItsWork(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name        string
		begin       func(*shop)
		held, spent int64
	}{
		{"a revision", func(s *shop) {
			if !s.crashAfter(1, hold("o", 2, from("A", 600), from("B", 1))) {
				s.t.Fatal("the revision took only one transaction")
			}
		}, 600, 0},
		{"a payment", func(s *shop) {
			_, err := s.Due.SubmitFacts(s.t.Context(), []fact.Fact{paymentFact(fact.PaymentSucceeded)}, fact.DefaultSchedule())
			s.check(err)
		}, 0, 500},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newWideShop(t)
			tc.begin(s)
			s.reserveSingles("0", tooMany)

			s.Clock.Advance(order.ResumeAfter + time.Second)
			for _, want := range []int{1, 0} {
				done, err := s.orders.Due(t.Context(), tenant, 10)
				s.check(err)
				wantValue(t, "orders that were due", done, want)
			}

			a := s.totals("A")
			wantValue(t, "held", a.Reserved, tc.held)
			wantValue(t, "spent", a.Committed, tc.spent)
			s.wantAvailable("singles", 1000-tooMany)
			s.refused(ledger.OperationLimit, hold("o", 3, from("A", 700)))
		})
	}
}

// The reserves of the same batch count too, or the revision would get more lines than can be read back.
func TestOrderOverfilledWithinABatch(t *testing.T) {
	t.Parallel()
	s := newWideShop(t)

	cmds := singles("o", "0", tooMany)
	cmds = append(cmds, paidFor("o", 1))
	replies := s.Batch(ledger.BucketID{Budget: storetest.Budget("singles")}, cmds...)

	wantValue(t, "the commit is refused", isCode(replies[tooMany].Err, ledger.OperationLimit), true)
	s.wantCaseForSuccess()
}

func TestFullOrderIsSpent(t *testing.T) {
	t.Parallel()
	s := newWideShop(t)
	s.reserveSingles("0", 144)

	s.must(paidFor("o", 1))
	wantValue(t, "spent of the cart", s.totals("A").Committed, 500)
	wantValue(t, "held of the reservations", s.totals("singles").Reserved, 144)
}
