package casefile

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// The ledger accepts the repair of a late commit once. No other case of a reservation has a repair.
func TestRepairs(t *testing.T) {
	o := order{t: t, row: ledger.Reservation{Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "a"}}}
	o.do(ledger.Command{Op: ledger.OpReserve, Amount: 30, Currency: "BRL", TTL: time.Minute, Budget: budget})
	o.do(ledger.Command{Op: ledger.OpExpire, ID: "x"})

	c := Case{Tenant: "t", Subject: "o/a", Order: "o", Amount: 30, State: Open}
	for _, c.Kind = range []Kind{HeldTwice, OrphanHold, CommittedNotPaid, RefundNotReversed, PaidNotCommitted, ReversedNotRefunded} {
		if _, text, ok := c.Repair([]ledger.Reservation{o.row}); ok {
			t.Errorf("%s has the repair %q", c.Kind, text)
		}
	}

	c.Kind = LateCommit
	cmd, text, ok := c.Repair([]ledger.Reservation{o.row})
	if !ok || text != "reclaim 0.30 BRL for a of order o" || cmd.Correlation != c.ID() || cmd.ID != "case:"+c.ID() {
		t.Fatalf("the repair is %+v, %q", cmd, text)
	}

	o.do(cmd)
	if leg := o.row.Attempts[0].Leg; leg.Held != 0 || leg.Committed != 30 {
		t.Errorf("the repair leaves %+v", leg)
	}
	if again, text, ok := c.Repair([]ledger.Reservation{o.row}); ok {
		t.Errorf("there is more to mend: %+v, %s", again, text)
	}
	if id := c.repairID(&o.row.Attempts[0]); id != "case:"+c.ID()+"#2" {
		t.Errorf("the next repair has the ID %s", id)
	}

	long := Case{Kind: LateCommit, Subject: strings.Repeat("é", 100)}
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
