package fact

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// callersKinds are the kinds of facts that a caller may send about an order.
var callersKinds = []Kind{
	PaymentSucceeded, PaymentFailed, PaymentDeclined, PaymentReversed, RefundSucceeded, RefundCancelled, OrderCancelled, OrderCompleted,
}

// heldView returns a view of one hold and one pending fact. If isOrder is set, the hold is that of an order.
func heldView(f Fact, isOrder bool) *View {
	hold := ledger.Attempt{Number: 1, State: ledger.StateReserved, Leg: ledger.Leg{Currency: "BRL", Amount: 30, Held: 30}}
	v := &View{
		Now:          t0,
		Facts:        []Row{{Fact: f, State: Pending, Version: 1, Deadline: t0.Add(time.Hour)}},
		Reservations: []ledger.Reservation{{Key: ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "coupon"}, Attempts: []ledger.Attempt{hold}}},
	}
	if isOrder {
		v.Reservations[0].InCart = true
		v.History = &revision.History{Accepted: 1, Decided: 1, Revisions: []revision.Revision{
			priced(1, revision.Cost{Benefit: "coupon", Attempt: 1, Amount: 30}),
		}}
	}
	return v
}

func TestFactsAboutReservationsMoveNothing(t *testing.T) {
	for _, k := range callersKinds {
		v := heldView(says(k, "r"), false)
		got := Plan(v)[0]
		if got.State != Exception || got.Reason != ofReservations || len(got.Send) != 0 {
			t.Errorf("%s: %+v", k, got)
		}

		// An order takes the ID later.
		row, _ := Mark(t0, v.Facts[0], &got, DefaultSchedule())
		v = heldView(row.Fact, true)
		v.Facts[0] = row
		if got := Plan(v)[0]; got.State != Exception || len(got.Send) != 0 {
			t.Errorf("%s, with the order: %+v", k, got)
		}
	}
}

func TestStoredFactsWithLinesMoveNothing(t *testing.T) {
	for _, k := range callersKinds {
		got := Plan(heldView(says(k, "r", Line{Benefit: "coupon"}), true))[0]
		if got.State != Exception || got.Reason != listsBenefits || len(got.Send) != 0 {
			t.Errorf("%s: %+v", k, got)
		}
	}
}

func TestNewFactsWithLinesAreRefused(t *testing.T) {
	for k, instead := range map[Kind]string{
		PaymentSucceeded: "with the revision, amount_minor and reference_id",
		RefundSucceeded:  "report the goods with RefundOrder",
		OrderCancelled:   "without lines; for a reservation, call Commit, Release or Reverse",
		ChargeFailed:     "without lines",
	} {
		f := says(k, "r", Line{Benefit: "coupon", Amount: 1})
		if r := f.Validate(); r != nil {
			t.Errorf("%s cannot be a duplicate: %v", k, r)
		}
		if r := f.CheckNew(); r == nil || r.Field != "lines" || !strings.Contains(r.Instead, instead) {
			t.Errorf("%s: %+v", k, r)
		}
	}
}

// The duplicate of a stored fact must have the same lines, in any order.
func TestDuplicateWithLines(t *testing.T) {
	coupon, gift := Line{Benefit: "coupon", Amount: 40}, Line{Benefit: "gift", Amount: 5}
	stored := &Row{Fact: says(RefundSucceeded, "r", coupon, gift), State: Applied}

	if _, replayed, r := Submit(t0, stored, says(RefundSucceeded, "r", gift, coupon), DefaultSchedule()); !replayed || r != nil {
		t.Errorf("replayed %v, %v", replayed, r)
	}

	for want, lines := range map[string][]Line{"lines": {coupon}, "lines[0].amount_minor": {{Benefit: "coupon", Amount: 41}, gift}} {
		_, _, r := Submit(t0, stored, says(RefundSucceeded, "r", lines...), DefaultSchedule())
		if r == nil || strings.Join(r.Fields, " ") != want {
			t.Errorf("%v: %v, want a conflict in %s", lines, r, want)
		}
	}
}

// The case of a gap from before the ID became reservations keeps its kind and its amount.
func TestGapOfReservationsStaysOpen(t *testing.T) {
	h := &revision.History{Accepted: 1, Decided: 1, Revisions: []revision.Revision{{Number: 1}}}
	stake := Stake{Amount: 500, Currency: "BRL"}
	gap := Row{Fact: OfGap("t", "o", h), State: Exception, Code: ledger.PaymentTooLow, Reason: "underpaid", Stake: stake}

	got := Plan(&View{Now: t0, History: h, Facts: []Row{gap}})[0]
	if got.State != Exception || got.Code != gap.Code || got.Reason != gap.Reason || got.Stake != stake {
		t.Errorf("%+v", got)
	}
}
