package difference

import (
	"fmt"
	"slices"
	"strings"
	"testing"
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
func does(op ledger.Op, benefit, id string, amount int64, more ...func(*ledger.Command)) func(*scenario) {
	return func(s *scenario) {
		budget := ledger.BudgetID{Tenant: "t", Key: "SPRING"}
		c := ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: benefit}, Budget: budget, ID: id, Amount: amount}
		if op == ledger.OpReserve {
			c.Currency, c.TTL = "BRL", time.Minute
		}
		for _, m := range more {
			m(&c)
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

func holds(benefit string, more ...func(*ledger.Command)) func(*scenario) {
	return does(ledger.OpReserve, benefit, "", 3000, more...)
}

func quoted(id string) func(*ledger.Command) {
	return func(c *ledger.Command) {
		c.Quote = &ledger.Quote{ID: id, Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: 3000}}}
	}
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

func refunds(payID, id string, amount int64, result payment.Result, lines ...fact.Line) func(*scenario) {
	return func(s *scenario) {
		b := payment.View{Now: minute(s.now), All: s.Payments}
		c, rej := b.Refund(b.Find(payID), payment.Return{ID: id, Amount: amount, Lines: lines})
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

func hears(kind fact.Kind, state fact.State, ref string, lines ...fact.Line) func(*scenario) {
	return func(s *scenario) {
		f := fact.Fact{ID: fact.ID{Tenant: "t", Source: "shop", Event: fmt.Sprint("e", s.now)}, Kind: kind, Order: "o", Ref: ref, Lines: lines, Currency: "BRL"}.Normalize()
		s.Facts = append(s.Facts, fact.Row{Fact: f, State: state, Received: minute(s.now)})
	}
}

func file(l Line) func(*scenario) {
	return func(s *scenario) { l.Currency = "BRL"; s.File = &l }
}

const (
	commits  = ledger.OpCommit
	releases = ledger.OpRelease
	expires  = ledger.OpExpire
	reverses = ledger.OpReverse
	ok       = payment.ResultSucceeded
	failed   = payment.ResultFailed
)

func line(benefit string, amount int64) fact.Line { return fact.Line{Benefit: benefit, Amount: amount} }

// Each row is a scenario and its expected cases: kind, subject and amount.
func TestOf(t *testing.T) {
	for name, c := range map[string]struct {
		order *Order
		want  string
	}{
		"paid and spent":                             {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0)), ""},
		"spent, and nobody speaks of it":             {tell(holds("a"), holds("b"), does(commits, "a", "", 0)), ""},
		"paid, and still held":                       {tell(holds("a"), pays("p", ok)), "PAID_NOT_COMMITTED o/a 3000"},
		"reserved after it was paid":                 {tell(pays("p", ok), holds("a")), ""},
		"expired while it was paid":                  {tell(holds("a"), pays("p"), does(expires, "a", "", 0), ends("p", ok)), "PAID_NOT_COMMITTED o/a 3000"},
		"expired before it was paid":                 {tell(holds("a"), does(expires, "a", "", 0), pays("p", ok)), "PAID_NOT_COMMITTED o/a 3000"},
		"expired after the payment":                  {tell(holds("a"), pays("p", ok), does(expires, "a", "", 0)), "PAID_NOT_COMMITTED o/a 3000"},
		"removed from the cart, then paid":           {tell(holds("a"), holds("b"), does(releases, "a", "", 0), pays("p", ok), does(commits, "b", "p", 0)), ""},
		"settled by a person":                        {tell(holds("a"), hears(fact.PaymentSucceeded, fact.Resolved, "p"), does(expires, "a", "", 0)), ""},
		"a payment of a part":                        {tell(holds("a"), hears(fact.PaymentSucceeded, fact.Applied, "p", line("a", 1000)), does(commits, "a", "p", 1000)), ""},
		"a part of a payment":                        {tell(holds("a"), hears(fact.PaymentSucceeded, fact.Applied, "p", line("a", 2500)), does(commits, "a", "p", 1000)), "PAID_NOT_COMMITTED o/a 1500"},
		"the same payment in two messages":           {tell(holds("a"), hears(fact.PaymentSucceeded, 2, "p", line("a", 2000)), hears(fact.PaymentSucceeded, 2, "p", line("a", 2000)), does(commits, "a", "p", 2000)), ""},
		"paid for what nobody reserved":              {tell(hears(fact.PaymentSucceeded, fact.Exception, "p", line("a", 2000))), "PAID_NOT_COMMITTED o/a 2000"},
		"payment under way":                          {tell(holds("a"), pays("p", payment.ResultUnknown), does(commits, "a", "p", 0)), ""},
		"spent, and the payment failed":              {tell(holds("a"), pays("p", failed), does(commits, "a", "p", 0)), "COMMITTED_NOT_PAID o/a 3000"},
		"one failed, the next succeeded":             {tell(holds("a"), pays("p", failed), pays("q", ok), does(commits, "a", "q", 0)), ""},
		"one failed, then paid at the door":          {tell(holds("a"), pays("p", failed), does(commits, "a", "cash-1", 0)), ""},
		"one failed as a message says":               {tell(holds("a"), does(commits, "a", "p", 0), hears(fact.PaymentFailed, fact.Exception, "p")), "COMMITTED_NOT_PAID o/a 3000"},
		"another one failed, as a message says":      {tell(holds("a"), does(commits, "a", "p", 0), hears(fact.PaymentFailed, fact.Applied, "q")), ""},
		"held, and the payment failed":               {tell(holds("a"), pays("p", failed)), "ORPHAN_HOLD o/a 3000"},
		"held for the next payment":                  {tell(holds("a"), pays("p", failed), pays("q", payment.ResultUnknown)), ""},
		"held, and cancelled":                        {tell(holds("a"), hears(fact.OrderCancelled, fact.Pending, "")), "ORPHAN_HOLD o/a 3000"},
		"another benefit was cancelled":              {tell(holds("a"), hears(fact.OrderCancelled, fact.Applied, "", line("b", 0))), ""},
		"refunded in part, benefit kept":             {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 100, ok)), ""},
		"refunded with the benefit":                  {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 100, ok, line("a", 500)), does(reverses, "a", "r", 500)), ""},
		"refunded, the benefit stayed":               {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 100, ok, line("a", 500))), "REFUND_NOT_REVERSED o/a 500"},
		"all money went back":                        {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 9000, ok)), "REFUND_NOT_REVERSED o/a 3000"},
		"the refund was cancelled":                   {tell(holds("a"), hears(fact.RefundSucceeded, 2, "r", line("a", 500)), hears(fact.RefundCancelled, 2, "r"), does(commits, "a", "p", 0)), ""},
		"refund under way":                           {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 9000, 0), does(reverses, "a", "r", 3000)), ""},
		"given back, and the refund failed":          {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), refunds("p", "r", 9000, failed), does(reverses, "a", "r", 3000)), "REVERSED_NOT_REFUNDED o/a 3000"},
		"two vouchers of one amount":                 {tell(holds("a"), holds("b"), pays("p", ok), does(commits, "a", "p", 0), does(commits, "b", "p", 0)), ""},
		"two vouchers, two quotes":                   {tell(holds("a", quoted("q1")), holds("b", quoted("q2"))), ""},
		"two vouchers without names of quotes":       {tell(holds("a", quoted("")), holds("b", quoted(""))), ""},
		"one quote, held twice":                      {tell(holds("a", quoted("q1")), holds("b", quoted("q1"))), "HELD_TWICE o/b 3000"},
		"one quote, the first lapsed":                {tell(holds("a", quoted("q1")), does(expires, "a", "", 0), holds("b", quoted("q1")), does(commits, "b", "p", 0)), ""},
		"one quote, the second is spent":             {tell(holds("a", quoted("q1")), holds("b", quoted("q1")), does(commits, "b", "p", 0)), "HELD_TWICE o/a 3000"},
		"held twice, and one was given back":         {tell(holds("a"), holds("b"), pays("p", ok), hears(fact.PaymentSucceeded, 2, "p", line("a", 0)), does(commits, "a", "p", 0), does(commits, "b", "p", 0), does(reverses, "b", "r", 3000)), ""},
		"file: a sum of one, and one was given back": {tell(holds("a"), holds("b"), does(commits, "a", "p", 0), does(commits, "b", "p", 0), does(reverses, "b", "r", 3000), file(Line{State: Paid, Money: true, Paid: 9000, Benefits: []fact.Line{line("", 3000)}})), ""},
		"the payment names one":                      {tell(holds("a"), holds("b"), hears(fact.PaymentSucceeded, 2, "p", line("a", 0)), does(commits, "a", "p", 0)), "HELD_TWICE o/b 3000"},
		"the payment names both":                     {tell(holds("a", quoted("q")), holds("b", quoted("q")), hears(fact.PaymentSucceeded, 2, "p", line("a", 0), line("b", 0)), does(commits, "a", "p", 0), does(commits, "b", "p", 0)), ""},
		"file: agrees":                               {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Paid, Money: true, Paid: 9000, Benefits: []fact.Line{line("a", 3000)}})), ""},
		"file: paid, not spent":                      {tell(holds("a"), does(expires, "a", "", 0), file(Line{State: Paid, Benefits: []fact.Line{line("a", 3000)}})), "PAID_NOT_COMMITTED o/a 3000"},
		"file: a second attempt is spent":            {tell(holds("a"), does(expires, "a", "", 0), holds("a", func(c *ledger.Command) { c.Attempt = 2 }), does(commits, "a", "", 0, func(c *ledger.Command) { c.Attempt = 2 }), file(Line{State: Paid, Benefits: []fact.Line{line("a", 3000)}})), ""},
		"file: more spent than the order has":        {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("a", 2000)}})), "COMMITTED_NOT_PAID o/a 1000"},
		"file: less than a payment has spent":        {tell(holds("a"), pays("p", ok), does(commits, "a", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("a", 2000)}})), "COMMITTED_NOT_PAID o/a 1000"},
		"file: spent for another":                    {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("b", 2000)}})), "COMMITTED_NOT_PAID o/a 3000, PAID_NOT_COMMITTED o/b 2000"},
		"file: cancelled, spent":                     {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Cancelled, Money: true})), "COMMITTED_NOT_PAID o/a 3000"},
		"file: cancelled, held":                      {tell(holds("a"), file(Line{State: Cancelled, Money: true})), "ORPHAN_HOLD o/a 3000"},
		"file: cancelled, refunded":                  {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Cancelled, Money: true, Paid: 9000, Refunded: 9000})), "REFUND_NOT_REVERSED o/a 3000"},
		"file: given back for nothing":               {tell(holds("a"), does(commits, "a", "p", 0), does(reverses, "a", "r", 3000), file(Line{State: Paid, Money: true, Paid: 9000})), "REVERSED_NOT_REFUNDED o/a 3000"},
		"file: the sum of two":                       {tell(holds("a"), holds("b"), does(commits, "a", "p", 0), does(commits, "b", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("", 6000)}})), ""},
		"file: a sum of one, spent twice":            {tell(holds("a"), holds("b"), does(commits, "a", "p", 0), does(commits, "b", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("", 3000)}})), "HELD_TWICE o/b 3000"},
		"file: a sum above what is spent":            {tell(holds("a"), file(Line{State: Paid, Benefits: []fact.Line{line("", 3500)}})), "PAID_NOT_COMMITTED o 500, PAID_NOT_COMMITTED o/a 3000"},
		"file: a sum below what is spent":            {tell(holds("a"), does(commits, "a", "p", 0), file(Line{State: Paid, Benefits: []fact.Line{line("", 1000)}})), "COMMITTED_NOT_PAID o 2000"},
		"a job of a wallet is none of its parts":     {tell(holds("a"), func(s *scenario) { s.Reservations[0].Key.Benefit = ledger.ChargeBenefit }, pays("p", ok)), ""},
	} {
		var got []string
		for _, c := range Of(c.order) {
			got = append(got, fmt.Sprint(c.ID(), " ", c.Amount))
			if c.Order != "o" || c.Currency != "BRL" || c.Evidence == "" || !slices.Contains(Kinds, c.Kind) || c.Subject != "o" && c.Subject != "o/b" && c.Budget.Key != "SPRING" && !strings.Contains(c.Evidence, "no record of it") {
				t.Errorf("%s: %+v", name, c)
			}
		}
		slices.Sort(got)
		if s := strings.ReplaceAll(strings.Join(got, ", "), "/o", " o"); s != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, s, c.want)
		}
	}
}

// At(t) equals the order that results if nothing happens after t.
func TestAt(t *testing.T) {
	steps := []func(*scenario){
		holds("a"), pays("p", ok), does(commits, "a", "p", 1000, func(c *ledger.Command) { c.Partial = true }), does(expires, "a", "", 0),
		refunds("p", "r", 9000, ok), does(reverses, "a", "r", 1000), hears(fact.OrderCancelled, fact.Applied, ""),
	}
	all := tell(steps...)
	for n := range len(steps) + 1 {
		then, was := tell(steps[:n]...), all.At(minute(n))
		if n > 0 && !was.Changed().Equal(minute(n)) {
			t.Errorf("after %d steps it changed last at %s", n, was.Changed())
		}
		if a, b := fmt.Sprint(Of(then)), fmt.Sprint(Of(was)); a != b {
			t.Errorf("after %d steps\n got %s\nwant %s", n, b, a)
		}
	}
}
