package difference

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

var t0 = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// minute returns the time n minutes into a scenario.
func minute(n int) time.Time { return t0.Add(time.Duration(n) * time.Minute) }

// scenario builds an order, one step per minute.
type scenario struct {
	Order
	now int
}

func tell(steps ...func(*scenario)) *Order {
	s := &scenario{Order: Order{Tenant: "t", ID: "o"}}
	for _, step := range steps {
		s.now++
		step(s)
	}
	return &s.Order
}

// does returns a step that runs a command through ledger.Decide. Reserves are for 3000.
func does(op ledger.Op, benefit, id string, amount int64) func(*scenario) {
	return func(s *scenario) {
		budget := ledger.BudgetID{Tenant: "t", Key: "SPRING"}
		c := ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: benefit}, Budget: budget, ID: id, Amount: amount}
		if op == ledger.OpReserve {
			c.Currency, c.TTL = "BRL", time.Minute
		}
		c = c.Normalize()
		at := slices.IndexFunc(s.Reservations, func(r ledger.Reservation) bool { return r.Key.Benefit == benefit })
		if at < 0 {
			at = len(s.Reservations)
			s.Reservations = append(s.Reservations, ledger.Reservation{Key: c.Key})
		}
		row := &s.Reservations[at]
		v := &ledger.View{
			Now: minute(s.now), Row: row, Budget: &ledger.Budget{ID: budget, Currency: "BRL", State: ledger.BudgetOpen, Policy: ledger.Policy{MaxLifetime: time.Hour}},
			Bucket: &ledger.Bucket{ID: ledger.BucketID{Budget: budget}, Balances: ledger.Balances{Funded: 1 << 20, Available: 1 << 19, Reserved: 1 << 18, Committed: 1 << 18}},
		}
		d := ledger.Decide(v, &c)
		if d.Rejection != nil || d.Attempt == nil {
			panic(fmt.Sprint(op, " of ", benefit, ": ", d.Rejection))
		}
		if row.Attempt(d.Attempt.Number) == nil {
			row.Attempts = append(row.Attempts, ledger.Attempt{})
		}
		row.Attempts[d.Attempt.Number-1] = *d.Attempt
	}
}

func holds(benefit string) func(*scenario) {
	return does(ledger.OpReserve, benefit, "", 3000)
}

// pays returns a step that starts a payment and reports results for it and its refunds.
func pays(id string, results ...payment.Result) func(*scenario) {
	return func(s *scenario) {
		b := payment.View{Now: minute(s.now), All: s.Payments}
		c, rej := b.Start(payment.Request{Tenant: "t", ID: id, Order: "o", Amount: 9000, Currency: "BRL", Channel: "acme"}.Normalize())
		if rej != nil {
			panic(rej)
		}
		s.Payments = b.With(&c.Payment)
		for _, r := range results {
			ends(id, r)(s)
		}
	}
}

func ends(id string, result payment.Result) func(*scenario) {
	return func(s *scenario) {
		b := payment.View{Now: minute(s.now), All: s.Payments}
		c, rej := b.Report(b.Find(id), payment.Report{Result: result, Source: payment.ByCaller})
		if rej != nil {
			panic(rej)
		}
		s.Payments = b.With(&c.Payment)
	}
}

func refunds(payID, id string, amount int64, result payment.Result) func(*scenario) {
	return func(s *scenario) {
		b := payment.View{Now: minute(s.now), All: s.Payments}
		c, rej := b.Refund(b.Find(payID), payment.Return{ID: id, Amount: amount})
		b.All = b.With(&c.Payment)
		if rej == nil && result != 0 {
			c, rej = b.Report(b.Find(payID), payment.Report{Refund: id, Result: result, Source: payment.ByCaller})
		}
		if rej != nil {
			panic(rej)
		}
		s.Payments = b.With(&c.Payment)
	}
}

func file(l Line) func(*scenario) {
	return func(s *scenario) { l.Currency = "BRL"; s.File = &l }
}

const (
	commits  = ledger.OpCommit
	expires  = ledger.OpExpire
	reverses = ledger.OpReverse
	ok       = payment.ResultSucceeded
)

func line(benefit string, amount int64) fact.Line { return fact.Line{Benefit: benefit, Amount: amount} }
