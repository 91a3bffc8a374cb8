package payment

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

var t0 = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// The tables in doc.go match the code.
func TestTable(t *testing.T) {
	page, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	var rules *table
	var results []string
	rows := 0
	for line := range strings.Lines(string(page)) {
		cells := strings.Fields(strings.TrimPrefix(line, "//\t"))
		switch {
		case !strings.HasPrefix(line, "//\t") || len(cells) != int(ResultClosed)+1:
		case cells[0] == "payment":
			rules, results = &paymentTransitions, cells[1:]
		case cells[0] == "refund":
			rules, results = &refundTransitions, cells[1:]
		case slices.Contains(stateNames[:], cells[0]):
			rows++
			st := State(slices.Index(stateNames[:], cells[0]))
			for i, want := range cells[1:] {
				e := rules[st][slices.Index(resultNames[:], results[i])]
				got := map[Standing]string{Applied: e.to.String(), Agrees: "=", Idle: "-", Late: "late", Contrary: "case"}[e.standing]
				if got != want {
					t.Errorf("%s of what is %s is %q, doc.go has %q", results[i], st, got, want)
				}
			}
		}
	}
	if rows != int(Closed)+int(Closed)-1 {
		t.Errorf("doc.go has %d rows", rows)
	}
}

// fixture holds an order's payments and updates them as the store does.
type fixture struct {
	*testing.T
	View
	facts []fact.Fact
	cases []string // open cases
	n     uint32   // number of bookings
}

func newFixture(t *testing.T) *fixture {
	return &fixture{T: t, View: View{Now: t0, Channel: Channel{Tenant: "t", Name: "acme"}.Normalize()}}
}

func (b *fixture) keep(c Change, rej *ledger.Rejection) *Payment {
	b.Helper()
	if rej != nil {
		b.Fatal(rej)
	}
	var told []fact.Fact
	if old := b.Find(c.Payment.ID); old != nil {
		told = old.Facts()
	}
	for _, f := range c.Payment.Facts() {
		if !slices.ContainsFunc(told, func(o fact.Fact) bool { return o.ID == f.ID }) {
			b.facts = append(b.facts, f)
		}
	}
	b.All, b.cases = b.With(&c.Payment), nil
	for _, c := range Cases(b.All) {
		b.cases = append(b.cases, c.ID())
	}
	if err := c.Payment.Check(); err != nil {
		b.Errorf("%s: %v", c.Payment.ID, err)
	}
	return b.Find(c.Payment.ID)
}

func request(id string) Request {
	return Request{Tenant: "t", ID: id, Order: "o", Amount: 10000, Currency: "BRL", Channel: "acme"}.Normalize()
}

func (b *fixture) start(r Request) *Payment { b.Helper(); return b.keep(b.Start(r)) }

func (b *fixture) says(id string, result Result, more ...func(*Report)) *Payment {
	b.Helper()
	r := Report{Result: result, Source: ByCaller}
	for _, m := range more {
		m(&r)
	}
	b.Now = b.Now.Add(time.Second)
	return b.keep(b.Report(b.Find(id), r))
}

func (b *fixture) gives(id string, r Return) *Payment {
	b.Helper()
	b.Now = b.Now.Add(time.Second)
	return b.keep(b.Refund(b.Find(id), r))
}

func about(refund string) func(*Report) { return func(r *Report) { r.Refund = refund } }
func byPerson(r *Report)                { r.Source, r.Text = ByPerson, "looked into it" }
func of(amount int64) func(*Report)     { return func(r *Report) { r.Amount = amount } }

// told checks the facts produced since the previous call.
func (b *fixture) told(want ...string) {
	b.Helper()
	var got []string
	for _, f := range b.facts {
		got = append(got, f.Kind.String()+" "+f.Ref)
	}
	if b.facts = nil; !slices.Equal(got, want) {
		b.Errorf("the ledger was told %q, want %q", got, want)
	}
}

func (b *fixture) has(want ...string) {
	b.Helper()
	if !slices.Equal(b.cases, want) {
		b.Errorf("cases are %q, want %q", b.cases, want)
	}
}

func refused(t *testing.T, want ledger.Code, rej *ledger.Rejection) {
	t.Helper()
	if rej == nil || rej.Code != want {
		t.Errorf("%v, want %s", rej, want)
	}
}

// An order is paid once each part is paid.
func TestParts(t *testing.T) {
	b := newFixture(t)
	card, balance := request("card-1"), request("balance-1")
	card.Part, card.Parts, balance.Part, balance.Parts = "card", 2, "balance", 2
	b.start(card)
	b.start(balance)
	other := request("x")
	other.Part, other.Parts = "cash", 2
	_, rej := b.Start(other)
	refused(t, ledger.InvalidArgument, rej)
	b.says("card-1", ResultSucceeded)
	b.told()
	b.says("balance-1", ResultUnknown)
	again := balance
	again.ID = "balance-2"
	_, rej = b.Start(again)
	refused(t, ledger.PaymentUnknown, rej)
	again.Supersedes = "balance-1"
	b.start(again)
	b.says("balance-2", ResultSucceeded)
	b.told("PAYMENT_SUCCEEDED balance-2")
	b.has()
	b.says("balance-1", ResultSucceeded)
	b.told()
	b.has("PART_PAID_TWICE/balance-1")
	b.gives("balance-1", Return{ID: "r1"})
	b.has()
	third := card
	third.ID = "card-2"
	_, rej = b.Start(third)
	refused(t, ledger.PaymentIllegalState, rej)
}

// Late, duplicate and reordered reports are recorded and change nothing.
func TestLateReports(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.told("PAYMENT_SUCCEEDED p")
	b.says("p", ResultSucceeded)
	b.says("p", ResultSucceeded)
	b.says("p", ResultUnknown)
	p := b.says("p", ResultFailed)
	b.told()
	b.has("STATE_DIFFERS/p")
	var got []string
	for _, r := range p.Reports {
		got = append(got, fmt.Sprint(r.Result, " ", r.Standing, " ", r.Count))
	}
	if want := []string{"succeeded APPLIED 1", "succeeded AGREES 2", "unknown LATE 1", "failed CONTRARY 1"}; p.State != Succeeded || !slices.Equal(got, want) {
		t.Errorf("%s after %q, want %q", p.State, got, want)
	}
	_, rej := b.Report(p, Report{Result: ResultFailed, Source: ByPerson})
	refused(t, ledger.PaymentIllegalState, rej)
	b.says("p", ResultSucceeded, byPerson)
	b.has()
}

// A success after a failure is a case until an operator or the channel's policy accepts it.
func TestPaidAfterAll(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultFailed)
	b.told("PAYMENT_FAILED p")
	if p := b.says("p", ResultSucceeded); p.State != Failed {
		t.Errorf("it is %s", p.State)
	}
	b.has("PAID_AFTER_ALL/p")
	b.says("p", ResultFailed, byPerson) // refunded elsewhere
	b.has()
	b.says("p", ResultSucceeded, byPerson)
	b.told("PAYMENT_SUCCEEDED p")
	b.gives("p", Return{ID: "all"})
	b.says("p", ResultSucceeded, about("all"))
	b.start(request("q")) // a refunded part can be paid again
	b.has()

	b = newFixture(t)
	b.Channel.TakeLate = true
	b.start(request("p"))
	b.says("p", ResultFailed)
	b.says("p", ResultSucceeded)
	b.told("PAYMENT_FAILED p", "PAYMENT_SUCCEEDED p")
	b.has()
}

// Refunds, including those with an unknown outcome, cannot exceed the payment. A refund that later fails is undone.
func TestRefunds(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	_, rej := b.Refund(b.Find("p"), Return{ID: "r0"})
	refused(t, ledger.PaymentIllegalState, rej)
	b.says("p", ResultSucceeded)
	b.told("PAYMENT_SUCCEEDED p")
	lines := []fact.Line{{Benefit: "coupon", Amount: 300}}
	b.gives("p", Return{ID: "r1", Amount: 6000, Lines: lines})
	if p := b.says("p", ResultUnknown, about("r1")); p.Status() != RefundUnknown || p.Unrefunded() != 4000 || p.Due.IsZero() {
		t.Errorf("%s with %d left, due %v", p.Status(), p.Unrefunded(), p.Due)
	}
	_, rej = b.Refund(b.Find("p"), Return{ID: "r2", Amount: 4001})
	refused(t, ledger.RefundExceedsPaid, rej)
	b.told()
	b.says("p", ResultSucceeded, about("r1"))
	b.told("REFUND_SUCCEEDED r1")
	if p := b.says("p", ResultFailed, about("r1")); p.Status() != Succeeded || p.Unrefunded() != 10000 || !p.Due.IsZero() {
		t.Errorf("%s with %d left, due %v", p.Status(), p.Unrefunded(), p.Due)
	}
	b.told("REFUND_CANCELLED r1")
	b.says("p", ResultSucceeded, about("r1")) // its benefits were already refunded once
	b.has("PAID_AFTER_ALL/p/r1")
	if p := b.gives("p", Return{ID: "r2", Amount: 6000, Lines: lines}); p.Status() != Refunding {
		t.Errorf("%s", p.Status())
	}
	b.says("p", ResultSucceeded, about("r2"))
	b.told("REFUND_SUCCEEDED r2")
	if p := b.gives("p", Return{ID: "r3"}); p.Unrefunded() != 0 || p.refund("r3").Amount != 4000 {
		t.Errorf("%+v", p.Refunds)
	}
	if p := b.says("p", ResultSucceeded, about("r3")); p.Status() != Refunded {
		t.Errorf("%s", p.Status())
	}
}

// A partial chargeback leaves the remainder paid and refundable.
func TestChargeback(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	p := b.gives("p", Return{ID: "dispute", Amount: 3000, Taken: true})
	if p.Status() != Succeeded || p.Unrefunded() != 7000 {
		t.Errorf("%s with %d left", p.Status(), p.Unrefunded())
	}
	_, rej := b.Refund(p, Return{ID: "r", Amount: 7001})
	refused(t, ledger.RefundExceedsPaid, rej)
	b.gives("p", Return{ID: "r"})
	b.says("p", ResultSucceeded, about("r"))
	if p = b.gives("p", Return{ID: "second", Amount: 500, Taken: true}); p.Status() != Revoked {
		t.Errorf("%s", p.Status())
	}
	b.has("OVER_REFUNDED/p")
}

// Timeouts make a payment unknown but never failed, and each query runs on schedule.
func TestLadder(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	var asked []time.Duration
	for range 370 {
		p := b.Find("p")
		b.Now = p.Due
		c := b.CheckStatus(p)
		if len(c.Questions) != 1 || c.Payment.State != Unknown {
			t.Fatalf("at %v: %s, %d questions", b.Now, c.Payment.State, len(c.Questions))
		}
		asked = append(asked, b.Now.Sub(t0))
		if b.keep(c, nil); len(asked) == 4 {
			b.has()
		}
	}
	want := append(DefaultLadder(), DefaultLadder()[4]+24*time.Hour, DefaultLadder()[4]+48*time.Hour)
	if !slices.Equal(asked[:7], want) || asked[369] != DefaultLadder()[4]+365*24*time.Hour {
		t.Errorf("asked after %v", asked[:8])
	}
	b.has("STUCK_UNKNOWN/p")
	b.told()
	b.Now = b.Now.Add(30 * 24 * time.Hour) // a month of missed checks yields one query
	if c := b.CheckStatus(b.Find("p")); len(c.Questions) != 1 || !c.Payment.Due.After(b.Now) {
		t.Errorf("%+v", c)
	}
	b.says("p", ResultSucceeded)
	b.has()
	b.told("PAYMENT_SUCCEEDED p")
}

// "Not found" is final after the channel's window. Errors are inconclusive.
func TestNotFound(t *testing.T) {
	b := newFixture(t)
	b.Channel.Window = time.Hour
	b.start(request("p"))
	b.says("p", ResultUnknown)
	for _, r := range []Result{ResultNotFound, ResultNothing, ResultNothing} {
		if p := b.says("p", r); p.State != Unknown || !p.Settled.IsZero() {
			t.Errorf("%s after %s", p.State, r)
		}
	}
	b.Now = t0.Add(time.Hour)
	if p := b.says("p", ResultNotFound); p.State != Failed {
		t.Errorf("%s", p.State)
	}
	b.told("PAYMENT_FAILED p")
}

// A success with a different amount is never applied.
func TestOtherAmount(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	if p := b.says("p", ResultSucceeded, of(42956)); p.State != Processing {
		t.Errorf("%s", p.State)
	}
	b.has("AMOUNT_DIFFERS/p")
	b.says("p", ResultSucceeded, of(10000))
	b.has()
}

// An unknown payment shows as not paid after NotPaidAfter, and as paid if it then succeeds.
func TestShown(t *testing.T) {
	b := newFixture(t)
	b.Channel.NotPaidAfter = 10 * time.Minute
	p := b.start(request("p"))
	if got := []Shown{p.Shown(t0, &b.Channel), p.Shown(t0.Add(10*time.Minute), &b.Channel)}; !slices.Equal(got, []Shown{ShownPending, ShownNotPaid}) {
		t.Errorf("shown as %v", got)
	}
	if p = b.says("p", ResultSucceeded); p.Shown(b.Now, &b.Channel) != ShownPaid {
		t.Errorf("shown as %s", p.Shown(b.Now, &b.Channel))
	}
}

// When the report list is full, reports that changed nothing are evicted.
func TestManyReports(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultUnknown)
	for i := range 2 * MaxReports {
		b.says("p", ResultNothing, func(r *Report) { r.Text = fmt.Sprint("error ", i) })
	}
	p := b.Find("p")
	if len(p.Reports) != MaxReports || p.Reports[0].Result != ResultUnknown || p.Dropped != MaxReports+1 {
		t.Errorf("%d reports, the first %s, %d dropped", len(p.Reports), p.Reports[0].Result, p.Dropped)
	}
}

// Advice uses the most similar samples, and beats the overall rate when codes are informative.
func TestAdvice(t *testing.T) {
	var past []Past
	for i := range 200 {
		code := []string{"timeout", "declined"}[i%2]
		past = append(past, Past{Code: code, Band: 5, Age: time.Duration(i%10) * time.Minute, Succeeded: code == "timeout" && i%20 != 0})
	}
	a := Advise(past, Past{Code: "timeout", Band: 5})
	if a.Count != 100 || a.Rate != 0.9 || a.Low < 0.82 || a.Low > 0.83 || a.High < 0.94 || a.High > 0.95 || a.Like != "channel, code and amount" {
		t.Errorf("%+v", a)
	}
	if a = Advise(past, Past{Code: "timeout", Band: 5, Age: 5 * time.Minute}); a.Count != 40 || a.Rate != 1 {
		t.Errorf("%+v", a)
	}
	if a = Advise(past, Past{Code: "other"}); a.Count != 200 || a.Like != "channel" {
		t.Errorf("%+v", a)
	}
	if a = Advise(nil, Past{}); a.Count != 0 || a.Low != 0 || a.High != 1 {
		t.Errorf("%+v", a)
	}
	if c := Calibrate(past); c.Count != 180 || c.Brier > 0.08 || c.Plain < 0.2 {
		t.Errorf("%+v", c)
	}
}
