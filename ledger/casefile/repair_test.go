package casefile

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// The ledger accepts each repair once, and afterwards nothing is left to repair.
func TestRepairs(t *testing.T) {
	const hold, commit, release, expire, refund = ledger.OpReserve, ledger.OpCommit, ledger.OpRelease, ledger.OpExpire, ledger.OpReverse
	for _, tc := range []struct {
		kind   Kind
		amount int64
		steps  []ledger.Op
		want   string
		left   ledger.Leg
	}{
		{HeldTwice, 30, []ledger.Op{hold}, "release the hold of 0.30 BRL for a of order o", ledger.Leg{}},
		{HeldTwice, 30, []ledger.Op{hold, commit}, "refund 0.30 BRL for a of order o", ledger.Leg{Committed: 30, Reversed: 30}},
		{OrphanHold, 30, []ledger.Op{hold}, "release the hold of 0.30 BRL for a of order o", ledger.Leg{}},
		{CommittedNotPaid, 10, []ledger.Op{hold, commit}, "refund 0.10 BRL for a of order o", ledger.Leg{Committed: 30, Reversed: 10}},
		{RefundNotReversed, 30, []ledger.Op{hold, commit}, "refund 0.30 BRL for a of order o", ledger.Leg{Committed: 30, Reversed: 30}},
		{PaidNotCommitted, 30, []ledger.Op{hold}, "spend 0.30 BRL for a of order o", ledger.Leg{Committed: 30}},
		{PaidNotCommitted, 10, []ledger.Op{hold}, "spend 0.10 BRL for a of order o", ledger.Leg{Held: 20, Committed: 10}},
		{PaidNotCommitted, 30, []ledger.Op{hold, release}, "reclaim 0.30 BRL for a of order o", ledger.Leg{Committed: 30}},
		{LateCommit, 30, []ledger.Op{hold, expire}, "reclaim 0.30 BRL for a of order o", ledger.Leg{Committed: 30}},
		{ReversedNotRefunded, 5, []ledger.Op{hold, commit, refund}, "undo the refund of 0.05 BRL for a of order o", ledger.Leg{Committed: 30}},
	} {
		o := order{t: t, row: ledger.Reservation{Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "a"}}}
		for i, op := range tc.steps {
			c := ledger.Command{Op: op, ID: strings.Repeat("x", i)}
			switch op {
			case hold:
				c.Amount, c.Currency, c.TTL, c.ID, c.Budget = 30, "BRL", time.Minute, "", budget
			case refund:
				c.Amount = 5
			}
			o.do(c)
		}
		c := Case{Tenant: "t", Kind: tc.kind, Subject: "o/a", Order: "o", Amount: tc.amount, State: Open}
		cmd, text, ok := c.Repair([]ledger.Reservation{o.row})
		if !ok || text != tc.want || cmd.Correlation != c.ID() || tc.kind != ReversedNotRefunded && cmd.ID != "case:"+c.ID() {
			t.Errorf("%s of %v: %+v, %q", tc.kind, tc.steps, cmd, text)
			continue
		}
		o.do(cmd)
		leg := o.row.Attempts[0].Leg
		if got := (ledger.Leg{Held: leg.Held, Committed: leg.Committed, Reversed: leg.Reversed}); got != tc.left {
			t.Errorf("%s of %v leaves %+v, want %+v", tc.kind, tc.steps, got, tc.left)
		}
		if c.Amount == 30 {
			if again, text, ok := c.Repair([]ledger.Reservation{o.row}); ok {
				t.Errorf("%s of %v: there is more to mend: %+v, %s", tc.kind, tc.steps, again, text)
			}
		} else if again, _, ok := c.Repair([]ledger.Reservation{o.row}); ok && again.ID != "case:"+c.ID()+"#2" {
			t.Errorf("%s of %v: the next repair has the id %s", tc.kind, tc.steps, again.ID)
		}
	}
	long := Case{Kind: HeldTwice, Subject: strings.Repeat("é", 100)}
	if id := long.repairID(&ledger.Attempt{}); ledger.CheckID("id", id+"#12") != nil {
		t.Errorf("%q is no id", id)
	}
}

var budget = ledger.BudgetID{Tenant: "t", Key: "SPRING"}

// order is a fixture with one benefit on a sufficiently funded budget.
type order struct {
	t   *testing.T
	row ledger.Reservation
	now time.Time
}

func (o *order) do(c ledger.Command) {
	o.t.Helper()
	c.Key, o.now = o.row.Key, o.now.Add(time.Hour)
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		o.t.Fatal(r)
	}
	v := &ledger.View{
		Now: o.now, Row: &o.row, Budget: &ledger.Budget{ID: budget, Currency: "BRL", State: ledger.BudgetOpen, Policy: ledger.Policy{MaxLifetime: time.Hour}},
		Bucket: &ledger.Bucket{ID: ledger.BucketID{Budget: budget}, Balances: ledger.Balances{Funded: 1000, Available: 700, Reserved: 100, Committed: 300, Reversed: 100}},
	}
	d := ledger.Decide(v, &c)
	if d.Rejection != nil || d.Attempt == nil {
		o.t.Fatalf("%s: %v", c.Op, d.Rejection)
	}
	o.row.Attempts = []ledger.Attempt{*d.Attempt}
}

// A tracing ID that merely resembles a case's ID must not make a command wait for that case.
func TestOnlyItsOwnCaseMakesARepair(t *testing.T) {
	order, job := ledger.OrderKey{Order: "o-1", Benefit: "coupon"}, ledger.ChargeKey("", "j-1")
	for _, tc := range []struct {
		op              ledger.Op
		key             ledger.OrderKey
		id, correlation string
		want            bool
	}{
		{ledger.OpReclaimCharge, job, "", "UNPAID_WORK/j-1", true},
		{ledger.OpReclaimCharge, job, "", "UNPAID_WORK/j-2", false},
		{ledger.OpReclaimCharge, job, "", "LATE_COMMIT/j-1", false},
		{ledger.OpReinstate, order, "r-1", "REVERSED_NOT_REFUNDED/o-1/coupon", true},
		{ledger.OpReinstate, order, "r-1", "REVERSED_NOT_REFUNDED/trace", false},
		{ledger.OpReclaim, order, "case:LATE_COMMIT/o-1/coupon#2", "LATE_COMMIT/o-1/coupon", true},
		{ledger.OpReclaim, order, "case:123", "LATE_COMMIT/o-1/coupon", false},
	} {
		c := ledger.Command{Op: tc.op, Key: tc.key, ID: tc.id, Correlation: tc.correlation}
		if got := IsRepair(&c); got != tc.want {
			t.Errorf("%s %q with correlation %q is a repair: %t, want %t", c.Op, c.ID, c.Correlation, got, tc.want)
		}
	}
}
