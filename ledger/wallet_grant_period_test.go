package ledger

import (
	"fmt"
	"testing"
	"time"
)

func (p *testWallet) accepted(c Command) {
	p.t.Helper()
	if d := p.onBudget(c); d.Rejection != nil {
		p.t.Fatalf("%s: %v", c.Op, d.Rejection)
	}
}

// setPlan sets the daily plan pro.
func (p *testWallet) setPlan(amount, rollover int64, immediate bool) {
	p.t.Helper()
	terms := &Terms{Name: "pro", Per: PerDay, Starts: start, Rollover: rollover, Immediate: immediate}
	p.accepted(Command{Op: OpSetPlan, ID: "plan", Amount: amount, Terms: terms})
}

func (p *testWallet) nextDay() {
	p.now = p.now.Add(24 * time.Hour)
	p.onBudget(Command{Op: OpBreakage})
}

func (p *testWallet) voidPeriod(keepSpent bool) {
	p.t.Helper()
	terms := &Terms{Name: p.bucket.Plans()[0].Current.Key}
	if keepSpent {
		terms.Spent = KeepSpent
	}
	p.accepted(Command{Op: OpVoidGrant, ID: "void", Terms: terms})
}

// lower lowers an order's hold, as a revision of its cart does.
func (p *testWallet) lower(row *Reservation, amount int64) {
	p.t.Helper()
	p.row = *row
	c := Command{Op: OpAdjust, Key: row.Key, Attempt: 1, Amount: amount, Step: &Step{Revision: 1}}
	d := Decide(p.view(), &c)
	if d.Entry == nil {
		p.t.Fatalf("lowering gives %+v", d)
	}
	p.apply(&d)
	*row = p.row
}

// run plays steps such as "hold a 40" or "day".
func (p *testWallet) run(steps ...string) {
	p.t.Helper()
	ops := map[string]Op{"hold": OpHold, "charge": OpCharge, "release": OpRelease, "refund": OpRefund, "reclaim": OpReclaimCharge}
	for _, step := range steps {
		var verb, job string
		var amount int64
		_, _ = fmt.Sscan(step, &verb, &job, &amount) // the job and the amount are optional
		switch verb {
		case "day":
			p.nextDay()
		case "void", "void-unspent":
			p.voidPeriod(verb != "void")
		case "defund":
			p.accepted(Command{Op: OpDefund, ID: job, Amount: amount})
		default:
			if d := p.job(ops[verb], job, amount); d.Rejection != nil {
				p.t.Fatalf("%s: %v", step, d.Rejection)
			}
		}
	}
}

// The plan grants 100 a day.
func TestCreditsKeepTheirOrigin(t *testing.T) {
	for _, c := range []struct {
		rollover int64
		steps    []string
		want     int64
	}{
		{100, []string{"day", "charge a 100", "void"}, 0},
		{100, []string{"day", "charge a 130", "void"}, -30},
		{100, []string{"day", "charge a 30", "void", "day"}, 170},
		{100, []string{"day", "charge a 130", "void", "refund a"}, 100},
		{100, []string{"day", "charge a 30", "void-unspent"}, 70},
		{100, []string{"day", "defund out 30", "void"}, 100},
		{100, []string{"hold a 40", "day", "release a"}, 200},
		{70, []string{"hold a 20", "hold b 20", "day", "release a", "release b"}, 170},
		{500, []string{"hold a 40", "day", "day", "day", "release a"}, 400},
		{100, []string{"hold a 40", "day", "void", "release a"}, 100},
		{100, []string{"hold a 40", "day", "release a", "void"}, 100},
		{100, []string{"charge a 40", "day", "refund a", "reclaim a"}, 160},
		{100, []string{"charge a 30", "refund a", "day", "day", "reclaim a"}, 200},
		{100, []string{"day", "charge a 130", "void-unspent", "refund a", "reclaim a"}, 0},
		{100, []string{"day", "charge a 30", "refund a", "void-unspent", "reclaim a"}, 70},
	} {
		p := newTestWallet(t)
		p.setPlan(100, c.rollover, false)
		p.run(c.steps...)
		if got := p.bucket.Current(p.now).Available; got != c.want {
			t.Errorf("%q leaves %d, want %d", c.steps, got, c.want)
		}
	}
}

// Credits beyond the cap get the refund grace, and voided ones do not.
func TestGraceAfterRollover(t *testing.T) {
	p := newTestWallet(t)
	p.budget.Policy.RefundGrace = time.Hour
	p.setPlan(100, 70, false)
	p.run("hold a 40", "day", "release a")

	// A lot that rolls over takes the name of the new period, and passes it on to the credits in grace.
	p.has("pro/2026-03-02 30, pro/2026-03-02 170, own 0")

	p.run("hold b 200", "void-unspent", "release b")
	if got := p.bucket.Current(p.now).Available; got != 100 {
		t.Errorf("the wallet has %d, want 100", got)
	}
}

func TestReleasedCreditsRollOverEveryPeriod(t *testing.T) {
	p := newTestWallet(t)
	p.setPlan(100, MaxSum, false)
	p.run("hold a 40")
	for range 400 {
		p.nextDay()
	}
	p.run("release a", "day")
	if got := p.bucket.Available; got != 402*100 {
		t.Errorf("the wallet has %d, want %d", got, 402*100)
	}
}
