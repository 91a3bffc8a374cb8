package fact

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

var t0 = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func says(k Kind, ref string, lines ...Line) Fact {
	return Fact{ID: ID{Tenant: "t", Source: "shop", Event: k.String() + ref}, Kind: k, Order: "o", Ref: ref, Lines: lines}.Normalize()
}

// priced returns a revision with one line of 100.
func priced(number uint64, costs ...revision.Cost) revision.Revision {
	line := basket.Table{Payers: []basket.Payer{{}}, Lines: []basket.Line{{ID: "shoes", Quantity: 1, Shares: []int64{100}}}}
	return revision.Revision{Number: number, Costs: costs, Price: &account.Price{Total: 100, Currency: "BRL"}, Basket: &revision.Basket{Table: line}}
}

// Every kind has a rank, and every transient code exists.
func TestTableIsComplete(t *testing.T) {
	for k := PaymentSucceeded; k.Valid(); k++ {
		if ranks[k] == 0 {
			t.Errorf("%s has no rank", k)
		}
	}
	for c := range transientCodes {
		if c.Info().Next == "" {
			t.Errorf("%s is no code", c)
		}
	}
}

// The actions for facts about charges in each state: r, f and d are commands (release, refund, reclaim), a is applied
// without a command, w waits, and x is an exception.
func TestTableOfJobs(t *testing.T) {
	states := []ledger.State{
		ledger.StateNone, ledger.StateReserved, ledger.StateCommitted, ledger.StatePartlyReversed, ledger.StateReversed,
		ledger.StateReleased, ledger.StateExpired, ledger.StateRejected, ledger.StateCancelled, ledger.StateVoid,
	}
	letters := map[ledger.Op]string{ledger.OpRelease: "r", ledger.OpRefund: "f", ledger.OpReclaimCharge: "d"}
	for _, tc := range []struct {
		kind Kind
		want string
	}{
		{ChargeSucceeded, "w w d d d d d x x x"},
		{ChargeFailed, "w r f f a a a a a a"},
	} {
		var got []string
		for _, st := range states {
			f := says(tc.kind, "ref")
			v := View{Now: t0, Facts: []Row{{Fact: f, State: Pending, Version: 1, Deadline: t0.Add(time.Hour)}}}
			if st != ledger.StateNone {
				id := ledger.BudgetID{Tenant: "t", Key: "k"}
				v.Reservations = []ledger.Reservation{{
					Key:      ledger.ChargeKey("t", "o"),
					Attempts: []ledger.Attempt{{Number: 1, State: st, Leg: ledger.Leg{Bucket: ledger.BucketID{Budget: id}, Currency: "BRL", Committed: 30}}},
				}}
			}
			verdict := Plan(&v)[0]
			switch {
			case len(verdict.Send) == 1:
				c := verdict.Send[0].Normalize()
				if r := c.Validate(); r != nil {
					t.Errorf("%s in %s makes an invalid command: %v", tc.kind, st, r)
				}
				got = append(got, letters[c.Op])
			case verdict.State == Applied:
				got = append(got, "a")
			case verdict.State == Pending:
				got = append(got, "w")
			case verdict.State == Exception:
				got = append(got, "x")
			}
			if verdict.State != Applied && verdict.Reason == "" {
				t.Errorf("%s in %s gives no reason", tc.kind, st)
			}
		}
		if s := strings.Join(got, " "); s != tc.want {
			t.Errorf("%s:\n got %s\nwant %s", tc.kind, s, tc.want)
		}
	}
}

func TestBounds(t *testing.T) {
	for name, tc := range map[string]struct {
		f     Fact
		field string
	}{
		"no source":    {Fact{ID: ID{Tenant: "t", Event: "e"}}, "source"},
		"long source":  {Fact{ID: ID{Tenant: "t", Source: strings.Repeat("s", 124), Event: "e"}}, "source"},
		"no event":     {Fact{ID: ID{Tenant: "t", Source: "s"}}, "event_id"},
		"no kind":      {Fact{ID: ID{"t", "s", "e"}, Order: "o"}, "kind"},
		"no order":     {Fact{ID: ID{"t", "s", "e"}, Kind: PaymentFailed}, "order_id"},
		"no refund id": {says(RefundCancelled, ""), "reference_id"},
		"no amount":    {says(RefundSucceeded, "r"), "amount_minor"},
		"attempt":      {Fact{ID: ID{"t", "s", "e"}, Kind: ChargeFailed, Order: "o", Attempt: 17}, "attempt"},
		"currency":     {Fact{ID: ID{"t", "s", "e"}, Kind: PaymentFailed, Order: "o", Currency: "BR"}, "currency"},
	} {
		f := tc.f.Normalize()
		if r := f.Validate(); r == nil || r.Code != ledger.InvalidArgument || r.Field != tc.field || r.Limit == "" && tc.field != "currency" {
			t.Errorf("%s: %v", name, r)
		}
	}
}

// A fact's command ID is valid and unique to the fact.
func TestCommandID(t *testing.T) {
	seen := map[string]ID{}
	for _, id := range []ID{
		{"t", "shop", "e"},
		{"t", "shop/e", "x"},
		{"t", "shop", "e/x"},
		{"t", strings.Repeat("s", 100), strings.Repeat("e", 100)},
		{"t", strings.Repeat("s", 101), strings.Repeat("e", 99)},
	} {
		name := CommandID(id)
		if other, ok := seen[name]; ok || len(name) > ledger.MaxIDBytes {
			t.Errorf("%v and %v are both %q", id, other, name)
		}
		seen[name] = id
	}
	if CommandID(ID{"t", "shop", "e1"}) != "fact:shop/e1" {
		t.Error("a short name is not readable")
	}
}

// Retries of a pending fact back off, and the last one is at the deadline.
func TestSchedule(t *testing.T) {
	s := Schedule{Deadline: time.Hour, Base: time.Second, Max: time.Minute}
	row, replayed, rej := Submit(t0, nil, says(PaymentSucceeded, "p"), s)
	if rej != nil || replayed || row.State != Pending || !row.Deadline.Equal(t0.Add(time.Hour)) {
		t.Fatalf("%+v %v", row, rej)
	}
	now := t0
	var waitWith []time.Duration
	for row.Due.Before(row.Deadline) {
		waitWith = append(waitWith, row.Due.Sub(now))
		now = row.Due
		v := Verdict{ID: row.ID, Version: row.Version, State: Pending, Reason: "nothing is reserved yet"}
		if early, ok := Mark(now.Add(-time.Millisecond), row, &v, s); ok && len(waitWith) > 1 {
			t.Fatalf("looked at before its time, and changed: %+v", early)
		}
		next, ok := Mark(now, row, &v, s)
		if !ok || !next.Due.After(now) || next.Due.After(next.Deadline) || next.Version != row.Version+1 {
			t.Fatalf("%+v after %+v", next, row)
		}
		row = next
	}
	if !slices.IsSorted(waitWith[:5]) || waitWith[0] < 500*time.Millisecond || waitWith[0] > time.Second || slices.Max(waitWith) > time.Minute || !row.Due.Equal(row.Deadline) {
		t.Errorf("waits %v, last look at %s", waitWith, row.Due)
	}
	v := Verdict{ID: row.ID, Version: row.Version, State: Exception, Reason: "in vain"}
	row, ok := Mark(row.Due, row, &v, s)
	if !ok || row.State != Exception || !row.Due.IsZero() {
		t.Errorf("%+v", row)
	}
	for _, v := range []Verdict{
		{ID: row.ID, Version: row.Version, State: Pending, Reason: "waits again"},
		{ID: row.ID, Version: row.Version, State: Exception, Reason: "in vain"},
		{ID: row.ID, Version: row.Version - 1, State: Applied},
	} {
		if next, ok := Mark(now, row, &v, s); ok {
			t.Errorf("%+v changes the row to %+v", v, next)
		}
	}
	if next, ok := Mark(now, row, &Verdict{ID: row.ID, Version: row.Version, State: Applied}, s); !ok || next.State != Applied {
		t.Errorf("an exception is not applied: %+v", next)
	}
}
