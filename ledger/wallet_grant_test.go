package ledger

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// testWallet is a wallet and its charges. It applies decisions as the store does.
type testWallet struct {
	*world
	jobs map[string]*Reservation
}

func newTestWallet(t testing.TB) *testWallet {
	w := newWorld(t)
	w.budget.Kind = KindWallet
	w.budget.Policy = Policy{LateCommit: LateReclaim, MaxLifetime: 1000 * time.Hour, Exhaustion: Strict, Overdraft: 10, DebtCap: 60, OverCommit: OverCommit{Percent: 50}}
	w.bucket.Balances = Balances{}
	return &testWallet{world: w, jobs: map[string]*Reservation{}}
}

// job sends a command on a charge.
func (p *testWallet) job(op Op, id string, amount int64, kind ...string) Decision {
	p.t.Helper()
	r := p.jobs[id]
	if r == nil {
		r = &Reservation{Key: ChargeKey("t1", id)}
		p.jobs[id] = r
	}
	p.row = *r
	c := Command{Op: op, Amount: amount}
	if len(kind) > 0 {
		c.Attributes = []Attribute{{KindAttribute, kind[0]}}
	}
	if op.Opens() {
		c.Budget, c.Currency = p.budget.ID, "BRL"
	}
	if op == OpHold {
		c.TTL = 900 * time.Hour
	}
	d := p.do(c)
	*r = p.row
	return d
}

// give creates a grant, which must be accepted.
func (p *testWallet) give(key string, amount int64, priority uint16, life time.Duration, kinds ...string) {
	p.t.Helper()
	if d := p.onBudget(Command{Op: OpFund, ID: key, Amount: amount, Priority: priority, TTL: life, Kinds: kinds}); d.Rejection != nil {
		p.t.Fatal(d.Rejection)
	}
}

// has checks the remaining balance of each grant and of the wallet.
func (p *testWallet) has(want string) {
	p.t.Helper()
	got := ""
	for _, g := range p.bucket.Grants {
		got += fmt.Sprintf("%s %d, ", g.Key, g.Amount)
	}
	if got += fmt.Sprint("own ", p.bucket.unrestricted()); got != want {
		p.t.Errorf("the wallet has %s; want %s", got, want)
	}
}

func paidBy(grants []Grant) (s string) {
	for _, g := range grants {
		s += fmt.Sprintf("%s %d ", g.Key, g.Amount)
	}
	return s
}

// Grants are spent by priority, then by expiry, and unrestricted funds last. Grants for other kinds are skipped.
// Refunds return to their source.
func TestGrantsAreSpentInOrder(t *testing.T) {
	p := newTestWallet(t)
	p.give("own", 100, 0, 0)
	p.give("late", 10, 1, 48*time.Hour)
	p.give("soon", 10, 1, 24*time.Hour)
	p.give("first", 10, 0, 72*time.Hour)
	p.give("gpu", 10, 0, time.Hour, "gpu")
	p.has("gpu 10, first 10, soon 10, late 10, own 100")

	d := p.job(OpCharge, "a", 25)
	if got := paidBy(d.Attempt.Receipts[0].Grants); got != "first 10 soon 10 late 5 " {
		t.Errorf("paid by %s", got)
	}
	p.has("gpu 10, first 0, soon 0, late 5, own 100")
	p.job(OpHold, "b", 20, "gpu")
	p.has("gpu 0, first 0, soon 0, late 0, own 95")
	if d := p.job(OpSettle, "b", 12); d.Rejection != nil { // the most recently taken money is returned first
		t.Fatal(d.Rejection)
	}
	p.has("gpu 0, first 0, soon 0, late 3, own 100")
	if got := paidBy(p.job(OpRefund, "a", 0).Attempt.Receipts[1].Grants); got != "late -5 soon -10 first -10 " {
		t.Errorf("returned to %s", got)
	}
	p.has("gpu 0, first 10, soon 10, late 8, own 100")
	p.job(OpReclaimCharge, "a", 0)
	p.has("gpu 0, first 0, soon 0, late 3, own 100")
	if d := p.job(OpCharge, "c", 114); d.Rejection == nil || d.Rejection.Available != 113 { // with the overdraft of 10
		t.Errorf("%+v", d.Rejection)
	}
}

// Expired credits cannot be spent. The first command that meets them writes their BREAKAGE, once.
func TestExpiredGrant(t *testing.T) {
	p := newTestWallet(t)
	p.budget.Policy.Overdraft = 0
	for _, life := range []time.Duration{-1, time.Millisecond - 1} { // less than a millisecond would be truncated to "no expiry"
		c := Command{Op: OpFund, Budget: p.budget.ID, ID: "short", Amount: 1, Currency: p.budget.Currency, TTL: life}
		if r := c.Validate(); r == nil || r.Field != "expires_in" || r.Value != life.String() || r.Limit != "1ms to 87840h0m0s, or unset for no expiry" {
			t.Errorf("a grant for %s: %+v", life, r)
		}
	}
	p.give("g", 1000, 0, time.Hour)
	p.now = p.now.Add(time.Hour - time.Millisecond)
	if d := p.onBudget(Command{Op: OpBreakage}); d.Rejection == nil || d.Rejection.Code != NotDue || d.Rejection.RetryAfter != time.Millisecond {
		t.Errorf("before the expiry: %v", d.Rejection)
	}
	p.now = p.now.Add(time.Millisecond)
	if d := p.job(OpCharge, "j", 1); d.Rejection == nil || d.Rejection.Code != InsufficientBudget || d.Rejection.Available != 0 {
		t.Errorf("a charge of expired money: %+v", d.Rejection)
	}
	if d := p.onBudget(Command{Op: OpDefund, ID: "out", Amount: 1}); d.Rejection == nil || d.Rejection.Available != 0 {
		t.Errorf("expired money is taken out: %+v", d.Rejection)
	}
	if d := p.onBudget(Command{Op: OpBreakage}); d.Rejection != nil || !d.Result.Replayed {
		t.Errorf("a further breakage: %+v", d)
	}
	last := p.entries[len(p.entries)-1]
	if len(p.entries) != 2 || last.Type != EntryBreakage || last.Delta != (Balances{Funded: -1000, Available: -1000}) || last.RefersTo != 3 || last.Cause != "g" {
		t.Errorf("%+v", p.entries)
	}
	if p.bucket.Balances != (Balances{}) || p.bucket.Grants == nil {
		t.Errorf("%+v", p.bucket)
	}
}

func TestResultOmitsGrantsThatHaveSinceExpired(t *testing.T) {
	p := newTestWallet(t)
	p.give("short", 30, 0, time.Hour)
	result := p.onBudget(Command{Op: OpFund, ID: "long", Amount: 50, TTL: 2 * time.Hour}).Result

	got := result.WalletAt(p.now.Add(time.Hour))
	if want := (Balances{Funded: 50, Available: 50}); got.Balances != want {
		t.Errorf("the balances are %+v, want %+v", got.Balances, want)
	}
	if grants := paidBy(got.Grants); grants != "long 50 " {
		t.Errorf("the grants are %s, want only long", grants)
	}
}

// A refund to an expired grant follows the wallet's policy, and a later success uses the same credits.
func TestRefundToAnExpiredGrant(t *testing.T) {
	for grace, want := range map[time.Duration]string{0: "own 0", time.Hour: "g 30, own 0"} {
		p := newTestWallet(t)
		p.budget.Policy.RefundGrace = grace
		p.give("g", 50, 3, time.Hour, "gpu")
		p.job(OpCharge, "j", 30, "gpu")
		p.now = p.now.Add(2 * time.Hour)
		p.onBudget(Command{Op: OpBreakage})
		p.has("own 0")
		p.job(OpRefund, "j", 0)
		p.has(want)
		for _, g := range p.bucket.Grants {
			if g.Priority != 3 || !slices.Equal(g.Kinds, []string{"gpu"}) || g.Expired(p.now) {
				t.Errorf("with a grace of %s it came back as %+v", grace, g)
			}
		}

		p.job(OpReclaimCharge, "j", 0)
		if got := p.bucket.Balances; got.Available != 0 || got.Committed-got.Reversed != 30 {
			t.Errorf("with a grace of %s the success leaves %+v", grace, got)
		}
	}
}

// A grant first repays the wallet's debt, unless it is restricted to kinds.
func TestGrantsAndDebt(t *testing.T) {
	p := newTestWallet(t)
	p.give("a", 20, 0, time.Hour)
	p.job(OpCharge, "j", 20)
	p.job(OpRefund, "j", 0)
	p.job(OpCharge, "other", 30) // 10 by the overdraft
	p.job(OpReclaimCharge, "j", 0)
	p.has("a 0, own -30")
	p.give("gpu", 40, 0, time.Hour, "gpu")
	p.has("a 0, gpu 40, own -30")
	if d := p.job(OpCharge, "k", 41, "gpu"); d.Rejection == nil || d.Rejection.Available != 40 { // the grant, and no overdraft
		t.Errorf("%+v", d.Rejection)
	}
	p.give("b", 20, 0, time.Hour)
	p.has("a 0, gpu 40, own -10")
	p.give("c", 15, 0, time.Hour)
	p.has("a 0, gpu 40, c 5, own 0")
	if en := p.entries[len(p.entries)-2:]; en[0].Delta.Funded != 10 || en[0].RefersTo != 0 || en[1].Delta.Funded != 5 || en[1].RefersTo != en[1].Seq {
		t.Errorf("%+v", en)
	}
	// Refunds also repay debt.
	p.job(OpCharge, "l", 5)
	p.job(OpCharge, "m", 10)
	p.has("a 0, gpu 40, c 0, own -10")
	p.job(OpRefund, "l", 0)
	p.has("a 0, gpu 40, c 0, own -5")
}

// Defunding uses reverse spending order, unrestricted funds first.
func TestWithdrawGrants(t *testing.T) {
	p := newTestWallet(t)
	p.give("own", 10, 0, 0)
	p.give("a", 10, 0, time.Hour)
	p.give("b", 10, 1, time.Hour)
	if d := p.onBudget(Command{Op: OpDefund, ID: "out", Amount: 25}); d.Rejection != nil {
		t.Fatal(d.Rejection)
	}
	p.has("a 5, b 0, own 0")
	if d := p.onBudget(Command{Op: OpDefund, ID: "more", Amount: 6}); d.Rejection == nil || d.Rejection.Available != 5 {
		t.Errorf("%+v", d.Rejection)
	}
}

// The canonical form of a grant must never change, and does not affect other requests.
func TestCanonicalOfGrants(t *testing.T) {
	wallet := BudgetID{Tenant: "t1", Key: "acme"}
	fund := Command{Op: OpFund, Budget: wallet, Amount: 5, Currency: "CREDIT"}
	terms := fund
	terms.TTL, terms.Priority, terms.Kinds = time.Hour, 10, []string{"gpu", "video"}
	create := Command{Op: OpCreate, Kind: KindWallet, Budget: wallet, Currency: "CREDIT", Buckets: 1}
	grace := create
	grace.Policy.RefundGrace = time.Minute
	for _, tc := range []struct {
		cmd  Command
		want string
	}{
		{fund, "\x01\x04FUND\x04acme\x015\x06CREDIT"},
		{terms, "\x02\x04FUND\x04acme\x015\x06CREDIT\x073600000\x0210\x09gpu,video"},
		{create, "\x02\x06CREDIT\x011\x06REJECT\x05EXACT\x0bFAIL_CLOSED\x010\x010\x00\x010\x06WALLET\x010\x010"},
		{grace, "\x02\x06CREDIT\x011\x06REJECT\x05EXACT\x0bFAIL_CLOSED\x010\x010\x00\x010\x06WALLET\x010\x010\x00\x0560000"},
	} {
		if got := string(tc.cmd.Canonical()); got != tc.want {
			t.Errorf("%s has canonical form %q, want %q", tc.cmd.Op, got, tc.want)
		}
	}
	if got := diffFields(OpFund, fund.Canonical(), terms.Canonical()); !slices.Equal(got, []string{"expires_in_ms", "priority", "kinds"}) {
		t.Errorf("they differ in %v", got)
	}
}
