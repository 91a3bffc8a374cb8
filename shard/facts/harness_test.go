package facts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

func TestMain(m *testing.M) {
	testengine.FewerCases()
	testengine.Main(m)
}

// bench is an Intake backed by a store with a manual clock.
type bench struct {
	testengine.TB
	*Intake
	st   *storetest.Store
	exec *shard.Executor
}

func newBench(t testengine.TB, cfg Config) *bench {
	t.Helper()
	b := &bench{TB: t, st: storetest.New(t)}
	var err error
	if b.exec, err = shard.New(shard.DefaultConfig(), b.st.Store); err != nil {
		t.Fatal(err)
	}
	if b.Intake, err = New(cfg, b.st.Due, b.exec, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	return b
}

var (
	spring = ledger.BudgetID{Tenant: "t", Key: "spring"}
	acme   = ledger.BudgetID{Tenant: "t", Key: "acme"} // a wallet
)

// budget creates the test budget.
func (b *bench) budget(amount int64, p ledger.Policy) {
	b.Helper()
	b.must(ledger.Command{Op: ledger.OpCreate, Budget: spring, Currency: "BRL", Buckets: 2, Policy: p})
	b.must(ledger.Command{Op: ledger.OpFund, Budget: spring, ID: "f", Amount: amount, Currency: "BRL"})
}

// wallet creates the test wallet.
func (b *bench) wallet(amount, debtCap int64) {
	b.Helper()
	b.must(ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: acme, Currency: "BRL", Policy: ledger.Policy{DebtCap: debtCap}})
	b.grant("first", amount)
}

func (b *bench) grant(id string, amount int64) {
	b.Helper()
	b.must(ledger.Command{Op: ledger.OpFund, Budget: acme, ID: id, Amount: amount, Currency: "BRL"})
}

func (b *bench) must(c ledger.Command) {
	b.Helper()
	if _, err := b.exec.Do(context.Background(), c); err != nil {
		b.Fatalf("%s of %s: %v", c.Op, c.Key, err)
	}
}

func key(order, benefit string) ledger.OrderKey {
	return ledger.OrderKey{Tenant: "t", Order: order, Benefit: benefit}
}

func reserve(order, benefit string, amount int64) ledger.Command {
	return ledger.Command{Op: ledger.OpReserve, Key: key(order, benefit), Budget: spring, Amount: amount, Currency: "BRL", TTL: 15 * time.Minute}
}

// hold returns revision 1 of an order of 500, with a coupon of the given amount.
func hold(order string, coupon int64) ledger.Command {
	return ledger.Command{Op: ledger.OpHoldOrder, Key: key(order, ""), TTL: 15 * time.Minute, Order: &ledger.OrderCommand{
		Revision: 1, Total: new(int64(500)), Currency: "BRL", Lines: []ledger.PricedLine{{ID: "shoes", Quantity: 1, Price: 500}},
		Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: spring, Amount: coupon, Currency: "BRL"}},
	}}
}

// job returns a command for a charge.
func job(op ledger.Op, id string, amount int64) ledger.Command {
	c := ledger.Command{Op: op, Key: ledger.ChargeKey("t", id), Amount: amount}
	if op.Opens() {
		c.Budget, c.Currency = acme, "BRL"
	}
	if op == ledger.OpHold {
		c.TTL = 15 * time.Minute
	}
	return c
}

// makeFact returns a fact whose event ID defaults to its kind and reference.
func makeFact(k fact.Kind, order, ref string) fact.Fact {
	return fact.Fact{ID: fact.ID{Tenant: "t", Source: "shop", Event: order + " " + k.String() + " " + ref}, Kind: k, Order: order, Ref: ref}
}

// paid returns the success of a payment for revision 1.
func paid(order, payment string, amount int64) fact.Fact {
	f := makeFact(fact.PaymentSucceeded, order, payment)
	f.Revision, f.Amount, f.Currency = 1, &amount, "BRL"
	return f
}

// reversed returns the chargeback of all of the payment p1.
func reversed(order, id string) fact.Fact {
	f := makeFact(fact.PaymentReversed, order, id)
	f.Payment, f.Wallets = "p1", fact.WalletsReturn
	return f
}

// paidOut returns a refund of a part of the payment p1.
func paidOut(order, id string, amount int64) fact.Fact {
	f := makeFact(fact.RefundSucceeded, order, id)
	f.Payment, f.Amount, f.Currency = "p1", &amount, "BRL"
	return f
}

// submit submits facts that must be accepted.
func (b *bench) submit(facts ...fact.Fact) []facts.Submitted {
	b.Helper()
	got, err := b.Submit(context.Background(), facts)
	if err != nil {
		b.Fatalf("submit: %v", err)
	}
	for i := range got {
		if got[i].Err != nil {
			b.Fatalf("fact %s: %v", facts[i].ID, got[i].Err)
		}
	}
	return got
}

// wantState checks a fact's state and that its reason contains words.
func (b *bench) wantState(f fact.Fact, want fact.State, words string) *fact.Row {
	b.Helper()
	row, err := b.Get(context.Background(), f.ID)
	if err != nil {
		b.Fatalf("%s: %v", f.ID, err)
	}
	if row.State != want || !strings.Contains(row.Reason, words) {
		b.Errorf("fact %s is %s (%s), want %s (%s)", f.ID, row.State, row.Reason, want, words)
	}
	return row
}

// credits checks the wallet's granted amount and net charges.
func (b *bench) credits(granted, net int64) {
	b.Helper()
	t := b.st.Totals(acme)
	if t.Funded != granted || t.Available+t.Reserved != granted-net || t.Committed-t.Reversed != net {
		b.Errorf("the wallet is %+v, want %d granted and %d spent", t, granted, net)
	}
}

// rows returns the number of entries of a charge.
func (b *bench) rows(id string) int {
	b.Helper()
	r, err := b.st.Charge(context.Background(), "t", id)
	if err != nil {
		b.Fatalf("%v", err)
	}
	return int(r.EventSeq)
}

// money checks the budget: available, reserved, committed, reversed.
func (b *bench) money(available, reserved, committed, reversed int64) {
	b.Helper()
	t := b.st.Totals(spring)
	if got, want := [4]int64{t.Available, t.Reserved, t.Committed, t.Reversed}, [4]int64{available, reserved, committed, reversed}; got != want {
		b.Errorf("the budget is %v, want %v (available, reserved, committed, reversed)", got, want)
	}
}

// entries counts the budget's entries by type.
func (b *bench) entries() map[ledger.EntryType]int {
	b.Helper()
	out := map[ledger.EntryType]int{}
	for _, e := range b.st.AllEntries(spring) {
		out[e.Type]++
	}
	return out
}

func code(err error) ledger.Code {
	var r *ledger.Rejection
	if errors.As(err, &r) {
		return r.Code
	}
	return ledger.Code(fmt.Sprint(err))
}
