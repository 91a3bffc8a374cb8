package fact

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// order is a fixture with one benefit on a single-bucket budget. Its commands go through ledger.Decide, so its
// receipts are real.
type order struct {
	t      *testing.T
	now    time.Time
	budget ledger.Budget
	bucket ledger.Bucket
	row    ledger.Reservation
	facts  []Row
}

func newOrder(t *testing.T, late ledger.LateCommit) *order {
	id := ledger.BudgetID{Tenant: "t", Key: "k"}
	return &order{
		t: t, now: t0,
		budget: ledger.Budget{ID: id, Currency: "BRL", State: ledger.BudgetOpen, Policy: ledger.Policy{LateCommit: late, Exhaustion: ledger.Strict, MaxLifetime: time.Hour}},
		bucket: ledger.Bucket{ID: ledger.BucketID{Budget: id}, Balances: ledger.Balances{Funded: 100, Available: 100}},
		row:    ledger.Reservation{Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "coupon"}},
	}
}

// do runs a command and returns its rejection, or nil.
func (o *order) do(c ledger.Command) *ledger.Rejection {
	o.t.Helper()
	c.Key = o.row.Key
	if c.Op == ledger.OpReserve {
		c.Budget, c.Currency, c.TTL = o.budget.ID, "BRL", time.Minute
	}
	if c.Op == ledger.OpExpire {
		o.now = o.now.Add(time.Minute)
	}
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		o.t.Fatalf("%s is invalid: %v", c.Op, r)
	}
	d := ledger.Decide(&ledger.View{Now: o.now, Budget: &o.budget, Bucket: &o.bucket, Row: &o.row}, &c)
	if d.Entry != nil {
		o.bucket.Balances, o.bucket.Seq = d.Entry.After, d.Entry.Seq
	}
	if d.Attempt != nil {
		o.row.Attempts = []ledger.Attempt{*d.Attempt}
	}
	return d.Rejection
}

// submit plans a fact and runs its commands until none is left. It returns the commands and the state in the notation
// of doc.go.
func (o *order) submit(f Fact) (words string, last Verdict) {
	o.t.Helper()
	f.Event += " " + strings.Repeat("again", len(o.facts))
	o.facts = append(o.facts, Row{Fact: f, State: Pending, Version: 1, Received: o.now, Deadline: o.now.Add(time.Hour)})
	row := &o.facts[len(o.facts)-1]
	refused, sent := map[CommandKey]*ledger.Rejection{}, []string{}
	for range 5 {
		v := View{Now: o.now, Facts: o.facts, Budgets: map[ledger.BudgetID]*ledger.Budget{o.budget.ID: &o.budget}, Refused: refused}
		if len(o.row.Attempts) > 0 {
			v.Reservations = []ledger.Reservation{o.row}
		}
		for _, verdict := range Plan(&v) {
			if verdict.ID == row.ID {
				last = verdict
			}
		}
		if len(last.Send) == 0 {
			break
		}
		c := last.Send[0]
		if r := o.do(c); r != nil {
			refused[KeyOf(&c)] = r
		} else {
			sent = append(sent, strings.ToLower(c.Op.String()))
		}
	}
	row.State = last.State
	if last.State != Applied && last.Reason == "" {
		o.t.Errorf("%s is %s without a reason", f.Kind, last.State)
	}
	switch {
	case last.State == Pending:
		sent = append(sent, "waits")
	case last.State == Exception:
		sent = append(sent, "exception")
	case len(sent) == 0:
		sent = append(sent, "-")
	}
	return strings.Join(sent, ", "), last
}

func coupon(amount int64) Line { return Line{Benefit: "coupon", Amount: amount} }

// table parses the table of doc.go that starts with head, and returns its column names and rows.
func table(t *testing.T, head string) (columns []string, rows [][]string) {
	t.Helper()
	src, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, ok := strings.Cut(string(src), "//\t"+head)
	if !ok {
		t.Fatalf("doc.go has no table %q", head)
	}
	rest, _, _ = strings.Cut(head+rest, "\n//\n")
	gap := regexp.MustCompile(`\s{2,}`)
	for line := range strings.Lines(rest) {
		rows = append(rows, gap.Split(strings.TrimSpace(strings.TrimPrefix(line, "//\t")), -1))
	}
	return rows[0], rows[1:]
}

// The table in doc.go matches the planner and the ledger, for each late_commit policy.
func TestTableOfStatesAndFacts(t *testing.T) {
	reserve, pay := ledger.Command{Op: ledger.OpReserve, Amount: 40}, ledger.Command{Op: ledger.OpCommit, ID: "p0"}
	part, release, expire := ledger.Command{Op: ledger.OpCommit, ID: "p0", Amount: 10, Partial: true}, ledger.Command{Op: ledger.OpRelease}, ledger.Command{Op: ledger.OpExpire}
	refund := func(amount int64) ledger.Command {
		return ledger.Command{Op: ledger.OpReverse, ID: "r0", Amount: amount}
	}
	states := map[string][]ledger.Command{
		"not reserved": nil, "reserved": {reserve}, "paid in part": {reserve, part}, "paid in part, released": {reserve, part, release},
		"paid in part, expired": {reserve, part, expire}, "paid": {reserve, pay}, "refunded in part": {reserve, pay, refund(10)},
		"refunded": {reserve, pay, refund(40)}, "released": {reserve, release}, "expired": {reserve, expire},
		"refused": {{Op: ledger.OpReserve, Amount: 101}}, "cancelled": {release}, "void": {{Op: ledger.OpResolve, Target: ledger.OpReserve}},
	}
	facts := map[string]Fact{
		"paid": says(PaymentSucceeded, "p1", coupon(0)), "paid 15": says(PaymentSucceeded, "p1", coupon(15)), "failed": says(PaymentFailed, "p1", coupon(0)),
		"completed": says(OrderCompleted, "", coupon(0)), "cancelled": says(OrderCancelled, "", coupon(0)),
		"refunded 5": says(RefundSucceeded, "r1", coupon(5)), "refund undone": says(RefundCancelled, "r0", coupon(0)),
	}
	columns, rows := table(t, "the benefit is")
	if len(rows) != len(states) || len(columns) != len(facts)+1 {
		t.Fatalf("%d rows and %d columns, want %d and %d", len(rows), len(columns), len(states), len(facts)+1)
	}
	for _, late := range []ledger.LateCommit{ledger.LateReclaim, ledger.LateReject, ledger.LateCase} {
		for _, row := range rows {
			for i, name := range columns[1:] {
				o := newOrder(t, late)
				for _, c := range states[row[0]] {
					if r := o.do(c); r != nil && row[0] != "refused" {
						t.Fatalf("%s: %v", row[0], r)
					}
				}
				want, depends := strings.CutSuffix(row[i+1], "*")
				if depends && late != ledger.LateReclaim {
					want = "exception"
				}
				if got, v := o.submit(facts[name]); got != want {
					t.Errorf("late_commit %s, %s, then %s: %s (%s), want %s", late, row[0], name, got, v.Reason, want)
				}
			}
		}
	}
}

// Partial payments leave the expected committed and held amounts, and get the expected verdicts.
func TestPaymentsWithAmounts(t *testing.T) {
	pay := func(id string, amount int64) Fact { return says(PaymentSucceeded, id, coupon(amount)) }
	reserve := ledger.Command{Op: ledger.OpReserve, Amount: 40}
	commit := func(id string, amount int64, partial bool) ledger.Command {
		return ledger.Command{Op: ledger.OpCommit, ID: id, Amount: amount, Partial: partial}
	}
	for name, tc := range map[string]struct {
		before          []ledger.Command
		facts           []Fact
		want            string
		committed, held int64
	}{
		"two parts":                  {nil, []Fact{pay("p1", 15), pay("p2", 25)}, "commit; commit", 40, 0},
		"a part, then all":           {nil, []Fact{pay("p1", 15), pay("p2", 0)}, "commit; commit", 40, 0},
		"the same part again":        {nil, []Fact{pay("p1", 15), pay("p1", 15)}, "commit; -", 15, 25},
		"the same with other amount": {nil, []Fact{pay("p1", 15), pay("p1", 25)}, "commit; exception", 15, 25},
		"more than is held":          {nil, []Fact{pay("p1", 15), pay("p2", 30)}, "commit; commit, exception", 40, 0},
		"one too many":               {nil, []Fact{pay("p1", 15), pay("p2", 25), pay("p3", 10)}, "commit; commit; exception", 40, 0},
		"part and completion":        {nil, []Fact{pay("p1", 15), says(OrderCompleted, "", coupon(0))}, "commit; release", 15, 0},
		"late second part":           {nil, []Fact{pay("p1", 15), says(OrderCompleted, "", coupon(0)), pay("p2", 20), pay("p3", 5)}, "commit; release; reclaim; reclaim", 40, 0},
		"late and too much":          {[]ledger.Command{{Op: ledger.OpRelease}}, []Fact{pay("p1", 50)}, "reclaim, exception", 40, 0},
		"expired, in parts":          {[]ledger.Command{{Op: ledger.OpExpire}}, []Fact{pay("p1", 15), pay("p2", 30)}, "commit; commit, exception", 40, 0},
		"after the cancellation":     {nil, []Fact{says(OrderCancelled, "", coupon(0)), pay("p1", 15), says(RefundSucceeded, "r1", coupon(15)), pay("p1", 15)}, "release; reclaim, waits; reverse; -", 15, 0},
		"failed after its part":      {nil, []Fact{pay("p1", 15), says(PaymentFailed, "p1", coupon(0))}, "commit; exception", 15, 25},
		"another one failed":         {nil, []Fact{pay("p1", 15), says(PaymentFailed, "p2", coupon(0)), pay("p3", 25)}, "commit; -; commit", 40, 0},
		"committed by its own name":  {[]ledger.Command{commit("p1", 15, false)}, []Fact{pay("p1", 15), pay("p2", 25)}, "-; exception", 15, 0},
		"committed without a name":   {[]ledger.Command{commit("", 0, false)}, []Fact{pay("p1", 15), pay("p2", 25), pay("p1", 15), pay("p3", 1)}, "-; -; -; exception", 40, 0},
		"by hand after an exception": {[]ledger.Command{{Op: ledger.OpRelease}, {Op: ledger.OpReclaim, Amount: 15}, {Op: ledger.OpReclaim, ID: "x"}}, []Fact{pay("p1", 15), pay("p2", 25)}, "-; exception", 40, 0},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOrder(t, ledger.LateReclaim)
			for _, c := range append([]ledger.Command{reserve}, tc.before...) {
				if r := o.do(c); r != nil {
					t.Fatal(r)
				}
			}
			var got []string
			for _, f := range tc.facts {
				words, v := o.submit(f)
				got = append(got, words)
				t.Logf("%s %s: %s %s", f.Kind, f.Ref, words, v.Reason)
			}
			leg := o.row.Attempts[0].Leg
			if s := strings.Join(got, "; "); s != tc.want || leg.Committed != tc.committed || leg.Held != tc.held {
				t.Errorf("%s, %d committed and %d held; want %s, %d, %d", s, leg.Committed, leg.Held, tc.want, tc.committed, tc.held)
			}
		})
	}
}
