package blackbox

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// repairOf returns the command that the server suggests for a case.
func (w *world) repairOf(id string) *cofferv1.Command {
	w.Helper()
	res, err := w.client.GetCase(context.Background(), id)
	if err != nil || res.GetRepair() == nil {
		w.Fatalf("no repair of %s: %v", id, err)
	}
	return res.GetRepair()
}

// repairOfKind returns the suggested command of the first open case of a kind.
func (w *world) repairOfKind(kind string) *cofferv1.Command {
	w.Helper()
	res, err := w.client.ListCases(context.Background(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	i := slices.IndexFunc(res.GetCases(), func(c *cofferv1.Case) bool { return c.GetKind() == kind })
	if i < 0 {
		w.Fatalf("no case %s among %v: %v", kind, res, err)
	}
	return w.repairOf(res.GetCases()[i].GetCaseId())
}

func TestRepairChecksItsCauseAgain(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 100000, nil)
		w.checkout(b, lostHold+"reconcile")
		stale := w.repairOfKind("UNDERPAID")
		w.checkout(b, "return; refund p 10000")

		neighbor := &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve(b, "other", 100)}}
		got, err := w.client.Execute(context.Background(), []*cofferv1.Command{stale, neighbor})
		if err != nil || got[0].GetError().GetDetail().GetReason() != string(ledger.CaseIllegalState) || got[1].GetOutcome().GetOrderId() != "other" {
			t.Fatal(got, err)
		}
		w.expect(b, 100000, 99900, 100, 0, 0)
		if cases := w.stakes(); cases != "" {
			t.Errorf("open cases: %q", cases)
		}
	})
}

func TestRepeatedRepairIsAReplay(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 100000, nil)
		w.checkout(b, "hold coupon=1000")
		w.succeeds(w.client.Reconcile(w.Context(), &cofferv1.ReconcileRequest{Grace: durationpb.New(0), Orders: []*cofferv1.OrderLine{
			{OrderId: "o", State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL"},
		}}))
		repair := w.repairOf("PAID_NOT_COMMITTED/o/coupon")
		for _, replayed := range []bool{false, true} {
			got, err := w.client.Execute(context.Background(), []*cofferv1.Command{repair})
			if err != nil || got[0].GetError() != nil || got[0].GetOutcome().GetReplayed() != replayed {
				t.Fatal(got, err)
			}
			w.checkout(b, "reconcile")
		}
		w.expect(b, 100000, 99000, 0, 1000, 0)
		if cases := w.stakes(); cases != "" {
			t.Errorf("open cases: %q", cases)
		}
	})
}

func TestApprovedRepairChecksItsCauseAgain(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.checkout("spring", "hold coupon=20000; start p; commit p; fail p; reconcile")
		got, err := o.as("ana").Execute(context.Background(), []*cofferv1.Command{o.repairOfKind("COMMITTED_NOT_PAID")})
		if err != nil || got[0].GetError().GetDetail().GetReason() != string(ledger.ApprovalRequired) {
			t.Fatal(got, err)
		}
		o.checkout("spring", "settle p")
		_, err = o.approve("ben", o.request(got[0].GetError().GetDetail().GetApprovalId()))
		o.refused(err, ledger.CaseIllegalState)
		o.expect("spring", 100000, 80000, 0, 20000, 0)
		if cases := o.stakes(); cases != "" {
			t.Errorf("open cases: %q", cases)
		}
	})
}

func TestOrderFileAgainstPayments(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script         string
		paid, refunded int64
		want           string
	}{
		"no order":                  {paid: 1},
		"payment failed":            {script: "hold; start p; fail p", paid: 10000, want: "PAID_NOT_COMMITTED 10000"},
		"paid as a fact says":       {script: "hold; fact payment_succeeded cash", paid: 10000},
		"same amount":               {script: "hold; start p; succeed p; return; refund p 3000", paid: 10000, refunded: 3000},
		"other amount":              {script: "hold; start p; succeed p", paid: 9000, want: "PAYMENT_DIFFERS 1000"},
		"refund missing from file":  {script: "hold; start p; succeed p; refund p 3000", paid: 10000, want: "PAYMENT_DIFFERS 3000, UNDERPAID 3000"},
		"refunded duplicate agrees": {script: "hold; start p; start q supersedes=p; succeed p; succeed q; refund q 10000", paid: 10000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				if c.script != "" {
					w.checkout("", c.script)
				}
				_, err := w.client.Reconcile(context.Background(), &cofferv1.ReconcileRequest{Grace: durationpb.New(0), Orders: []*cofferv1.OrderLine{
					{OrderId: "o", State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL", PaidMinor: &c.paid, RefundedMinor: &c.refunded},
				}})
				if cases := w.stakes(); err != nil || cases != c.want {
					t.Errorf("open cases: %q, want %q (%v)", cases, c.want, err)
				}
			})
		})
	}
}

func TestEditOfAPaidOrderIsNoOrphan(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 100000, nil)
		w.checkout(b, "hold coupon=1000; start p; succeed p; hold coupon=1500; start q")
		_, err := w.client.Reconcile(context.Background(), &cofferv1.ReconcileRequest{Grace: durationpb.New(0), Orders: []*cofferv1.OrderLine{
			{OrderId: "o", State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL"},
		}})
		if cases := w.stakes(); err != nil || cases != "" {
			t.Errorf("open cases: %q (%v)", cases, err)
		}
	})
}
