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
	p.accepted(Command{Op: OpVoidGrant, ID: "void", Terms: &Terms{Name: p.bucket.Plans()[0].Current.Key, KeepSpent: keepSpent}})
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
		case "raise":
			p.format = format4
		default:
			if d := p.job(ops[verb], job, amount); d.Rejection != nil {
				p.t.Fatalf("%s: %v", step, d.Rejection)
			}
		}
	}
}

// The plan grants 100 a day. Store format 3 keeps the results of release 0.3.0 until it is raised.
func TestCreditsKeepTheirOrigin(t *testing.T) {
	for _, c := range []struct {
		rollover      int64
		steps         []string
		want, format3 int64
	}{
		{100, []string{"day", "charge a 100", "void"}, 0, -100},
		{100, []string{"day", "charge a 130", "void"}, -30, -130},
		{100, []string{"day", "charge a 30", "void", "day"}, 170, 70},
		{100, []string{"day", "charge a 130", "void", "refund a"}, 100, 0},
		{100, []string{"day", "charge a 30", "void-unspent"}, 70, 0},
		{100, []string{"day", "defund out 30", "void"}, 100, 0},
		{100, []string{"hold a 40", "day", "release a"}, 200, 160},
		{70, []string{"hold a 20", "hold b 20", "day", "release a", "release b"}, 170, 160},
		{500, []string{"hold a 40", "day", "day", "day", "release a"}, 400, 360},
		{100, []string{"hold a 40", "day", "void", "release a"}, 100, 0},
		{100, []string{"hold a 40", "day", "release a", "void"}, 100, 0},
		{100, []string{"charge a 40", "day", "refund a", "reclaim a"}, 160, 160},
		{100, []string{"charge a 30", "refund a", "day", "day", "reclaim a"}, 200, 170},
		{100, []string{"day", "charge a 130", "void-unspent", "refund a", "reclaim a"}, 0, 0},
		{100, []string{"day", "charge a 30", "refund a", "void-unspent", "reclaim a"}, 70, 0},
		{100, []string{"day", "raise", "charge a 100", "void"}, 0, 0},
		{100, []string{"hold a 40", "raise", "day", "release a"}, 200, 200},
		{100, []string{"day", "charge a 30", "void", "raise", "day", "refund a"}, 200, 100},
	} {
		for format, want := range map[uint64]int64{format4: c.want, format3: c.format3} {
			p := newTestWallet(t).in(format)
			p.setPlan(100, c.rollover, false)
			p.run(c.steps...)
			if got := p.bucket.Current(p.now).Available; got != want {
				t.Errorf("%q from format %d leaves %d, want %d", c.steps, format, got, want)
			}
			if p.format == format3 && len(p.bucket.Wallet.Periods) > 0 {
				t.Errorf("%q records periods in format 3", c.steps)
			}
		}
	}
}

// Credits beyond the cap get the refund grace, and voided ones do not.
func TestGraceAfterRollover(t *testing.T) { withAndWithoutLots(t, testGraceAfterRollover) }

func testGraceAfterRollover(t *testing.T, format uint64) {
	p := newTestWallet(t).in(format)
	p.budget.Policy.RefundGrace = time.Hour
	p.setPlan(100, 70, false)
	p.run("hold a 40", "day", "release a")

	// A lot that rolls over takes the name of the new period, and passes it on to the credits in grace.
	graced := "pro/2026-03-02"
	if format == format4 {
		graced = "pro/2026-03-01"
	}
	p.has(graced + " 30, pro/2026-03-02 170, own 0")

	p.run("hold b 200", "void-unspent", "release b")
	if got := p.bucket.Current(p.now).Available; got != 100 {
		t.Errorf("the wallet has %d, want 100", got)
	}
}

func TestPeriodsAreRememberedWhileAHoldLasts(t *testing.T) {
	p := newTestWallet(t).in(format4)
	p.setPlan(100, MaxSum, false)
	p.run("hold a 40")
	for range 400 {
		p.nextDay()
	}
	p.run("release a", "day")
	if got, kept := p.bucket.Available, len(p.bucket.Wallet.Periods); got != 402*100 || kept != keptPeriods {
		t.Errorf("the wallet has %d and remembers %d periods", got, kept)
	}
}

// A void never takes forgotten credits for spent ones.
func TestVoidOfAGrantOlderThanTheLapsedCredits(t *testing.T) {
	for life, want := range map[time.Duration]Code{1000 * 24 * time.Hour: "", 36 * time.Hour: GrantIllegalState} {
		p := newTestWallet(t).in(format4)
		fund := p.onBudget(Command{Op: OpFund, ID: "g", Amount: 100, TTL: life}).Receipt
		p.run("charge a 30", "charge b 10", "defund out 20")
		p.setPlan(5, 0, false)
		for range 2 * MaxLapsed {
			p.nextDay()
		}
		p.run("refund b")
		c := Command{Op: OpVoidGrant, Budget: p.budget.ID, ID: "void", Terms: &Terms{Name: "g"}}
		d := DecideBudget(&BudgetView{Now: p.now, Budget: &p.budget, Buckets: []*Bucket{&p.bucket}, Grant: fund, Format: format4}, &c)
		switch {
		case d.Rejection != nil && d.Rejection.Code != want:
			t.Errorf("a grant for %s: %v", life, d.Rejection)
		case d.Rejection == nil && (want != "" || d.Receipt.Removed != 80):
			t.Errorf("voiding a grant for %s removes %d", life, d.Receipt.Removed)
		}
	}
}
