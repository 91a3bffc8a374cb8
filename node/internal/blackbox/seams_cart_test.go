package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// checkout runs a script on order "o". Steps are separated by semicolons:
//
//	hold BENEFIT=AMOUNT...
//	reserve BENEFIT AMOUNT
//	release BENEFIT
//	commit BENEFIT
//	expire
//	fact KIND [REF] [BENEFIT=AMOUNT]
//	start PAYMENT [part=NAME] [supersedes=PAYMENT]
//	succeed PAYMENT
//	fail PAYMENT
//	refund PAYMENT AMOUNT [BENEFIT=AMOUNT]
//	undo PAYMENT
//	reconcile
//
// "#N" anywhere in a step sets its attempt. Every payment is 100.00.
func (w *world) checkout(budget, script string) {
	w.Helper()
	ctx := context.Background()
	for step := range strings.SplitSeq(script, ";") {
		w.store.Clock.Advance(time.Second)
		var args []string
		var lines []*cofferv1.FactLine
		attempt, pay := uint32(0), &cofferv1.StartPaymentRequest{OrderId: "o", AmountMinor: 10000, Currency: "BRL", Channel: "acme"}
		for _, word := range strings.Fields(step) {
			switch name, value, named := strings.Cut(word, "="); {
			case word[0] == '#':
				attempt = uint32(w.number(word[1:]))
			case name == "part":
				pay.Part, pay.Parts = value, 2
			case name == "supersedes":
				pay.Supersedes = value
			case named:
				lines = append(lines, &cofferv1.FactLine{BenefitKey: name, AmountMinor: new(w.number(value))})
			default:
				args = append(args, word)
			}
		}
		var err error
		switch args = append(args, "", ""); args[0] {
		case "hold":
			req := &cofferv1.HoldOrderRequest{OrderId: "o", Revision: nextRevision(ctx, w.client, "o"), Currency: "BRL", Ttl: durationpb.New(15 * time.Minute)}
			for _, l := range lines {
				req.Benefits = append(req.Benefits, &cofferv1.CartBenefit{BenefitKey: l.GetBenefitKey(), Budget: budget, AmountMinor: l.GetAmountMinor()})
			}
			_, err = w.client.HoldOrder(ctx, req)
		case "reserve":
			req := reserve(budget, "o", w.number(args[2]))
			req.BenefitKey, req.Attempt = args[1], attempt
			_, err = w.client.Reserve(ctx, req)
		case "release":
			_, err = w.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "o", BenefitKey: args[1], Attempt: attempt})
		case "commit":
			_, err = w.client.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o", BenefitKey: args[1], Attempt: attempt})
		case "expire":
			w.expire(16 * time.Minute)
		case "fact":
			kind := cofferv1.FactKind(cofferv1.FactKind_value["FACT_KIND_"+strings.ToUpper(args[1])])
			w.submit(&cofferv1.NewFact{
				Source: "shop", EventId: fmt.Sprint(w.store.Now().Unix()), Kind: kind, OrderId: "o", ReferenceId: args[2], Attempt: attempt, Lines: lines,
			})
		case "start":
			pay.PaymentId, pay.Attempt = args[1], attempt
			_, err = w.client.StartPayment(ctx, pay)
		case "succeed":
			w.report(args[1], "", succeeded)
		case "fail":
			w.report(args[1], "", failed)
		case "refund":
			_, err = w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: args[1], RefundId: "r-" + args[1], AmountMinor: partOrAll(w.number(args[2])), Lines: lines})
			if err == nil {
				w.report(args[1], "r-"+args[1], succeeded)
			}
		case "undo":
			w.report(args[1], "r-"+args[1], failed)
		case "reconcile":
			w.reconcile()
		default:
			w.Fatalf("unknown step %q", step)
		}
		if err == nil {
			err = w.facts.Settle(ctx, "default", "o")
		}
		if err != nil {
			w.Fatalf("%s: %v", step, err)
		}
	}
}

func (w *world) number(s string) int64 {
	w.Helper()
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		w.Fatal(err)
	}
	return n
}

// stakes lists the kind and the amount of each open case.
func (w *world) stakes() string {
	w.Helper()
	res, err := w.client.ListCases(context.Background(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	if err != nil {
		w.Fatal(err)
	}
	var all []string
	for _, c := range res.GetCases() {
		all = append(all, fmt.Sprint(c.GetKind(), " ", c.GetAmountMinor()))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// cartRow is a script with its expected balances and cases.
type cartRow struct {
	name, script string
	late         cofferv1.LateCommit
	spent, held  int64
	cases        string
}

const (
	lateReclaim = cofferv1.LateCommit_LATE_COMMIT_RECLAIM
	lateCase    = cofferv1.LateCommit_LATE_COMMIT_CASE
	// cartChange leaves shipping at attempt 1 and a coupon at attempt 2: 13.00 in all.
	cartChange = "reserve ship 500; reserve coupon 1000; release coupon; reserve coupon 800 #2; "
	couponSwap = "reserve OLD 1000; release OLD; reserve NEW 1000; "
	lostHold   = "reserve coupon 1000; start p; release coupon; succeed p; reconcile; "
)

// withoutCart lists the scripts that do not depend on a recorded cart.
var withoutCart = []cartRow{
	{name: "fact pays the attempts that hold money", script: cartChange + "fact payment_succeeded", spent: 1300},
	{name: "fact reclaims no replaced attempt", script: cartChange + "fact payment_succeeded", late: lateReclaim, spent: 1300},
	{name: "fact of attempt 2 pays attempt 1 of others", script: cartChange + "fact payment_succeeded #2", spent: 1300},
	{name: "payment pays the attempts that hold money", script: cartChange + "start p; succeed p", late: lateReclaim, spent: 1300},
	{name: "payment of attempt 2 keeps every hold alive", script: cartChange + "start p #2; expire; succeed p", spent: 1300},
	{name: "cancellation releases every attempt", script: cartChange + "fact order_cancelled"},
	{name: "failure releases every attempt", script: cartChange + "start p; fail p"},
	{name: "removed coupon, payment", script: couponSwap + "start p; succeed p", late: lateReclaim, spent: 1000},
	{name: "removed coupon, fact", script: couponSwap + "fact payment_succeeded", late: lateReclaim, spent: 1000},
	{name: "removed coupon opens no case", script: couponSwap + "start p; succeed p", spent: 1000},
	{name: "removed coupon, the rest expired", script: "reserve ship 500; reserve coupon 1000; release coupon; expire; fact payment_succeeded", late: lateReclaim, spent: 500},
	{name: "removed coupon, the rest refunded", script: "reserve ship 500; reserve coupon 1000; release coupon; fact payment_succeeded; fact refund_succeeded r ship=500"},
	{name: "cancelled, then paid", script: "reserve ship 500;" + couponSwap + "release NEW; release ship; fact payment_succeeded", late: lateReclaim, spent: 1500},
	{name: "failed payment, later coupon", script: "start p; fail p; reserve coupon 1000", held: 1000},
	{name: "failure fact, later coupon", script: "fact payment_failed; reserve coupon 1000", held: 1000},
	{name: "cancellation catches a slow reserve", script: "fact order_cancelled; reserve coupon 1000"},
	{name: "success catches a slow reserve", script: "reserve ship 500; start p; reserve coupon 1000; succeed p", spent: 1500},
	{name: "expired hold is still in the cart", script: "reserve coupon 1000; expire; start p; succeed p", late: lateReclaim, spent: 1000},
	{name: "hold of a failed payment is still in the cart", script: "reserve coupon 1000; start p; fail p; start q; succeed q", late: lateReclaim, spent: 1000},
	{
		name: "backstop for an expired hold", script: "reserve coupon 1000; expire; start p; succeed p",
		cases: "FACT_EXCEPTION 0, PAID_NOT_COMMITTED 1000",
	},
	{name: "another failure leaves a covered hold", script: "reserve coupon 1000; start p; fact payment_failed old", held: 1000},
	{name: "cancellation leaves a covered hold", script: "reserve coupon 1000; start p; fact order_cancelled", held: 1000},
	{name: "cancellation leaves the hold of a paid part", script: "reserve coupon 1000; start p part=card; succeed p; fact order_cancelled", held: 1000},
	{name: "cancellation releases once the part is refunded", script: "reserve coupon 1000; start p part=card; succeed p; fact order_cancelled; refund p 10000"},
	{name: "refund selects what was paid", script: cartChange + "start p; succeed p; refund p 3000 coupon=300 ship=100", spent: 900},
	{name: "refund of attempt 2 selects attempt 1 of others", script: cartChange + "start p #2; succeed p; refund p 3000 ship=100", spent: 1200},
	{name: "undone refund selects what was refunded", script: cartChange + "start p; succeed p; refund p 3000 coupon=300; undo p", spent: 1300},
	{name: "cancelled refund without lines", script: cartChange + "fact payment_succeeded; fact refund_succeeded r coupon=300; fact refund_cancelled r", spent: 1300},
	{name: "full refund sees every attempt", script: cartChange + "start p; succeed p; refund p 10000 ship=500", spent: 800, cases: "REFUND_NOT_REVERSED 800"},
	{name: "bought again after a refund", script: "reserve coupon 1000; start p; succeed p; refund p 10000 coupon=1000; reserve coupon 800 #2; start q; succeed q", spent: 800},
	{name: "paid and not spent", script: lostHold + "reconcile", cases: "FACT_EXCEPTION 0, PAID_NOT_COMMITTED 1000"},
	{name: "full refund closes the cases", script: lostHold + "refund p 10000"},
	{name: "full refund with lines closes the cases", script: lostHold + "refund p 10000 coupon=1000"},
	{name: "partial refund leaves the cases", script: lostHold + "refund p 100", cases: "FACT_EXCEPTION 0, PAID_NOT_COMMITTED 1000"},
	{name: "failed refund opens the case again", script: lostHold + "refund p 10000 coupon=1000; reconcile; undo p", cases: "PAID_NOT_COMMITTED 1000"},
	{name: "full refund closes a late commit", script: "reserve coupon 1000; expire; start p; succeed p; refund p 10000", late: lateCase},
	{
		name: "failed refund reopens a late commit", script: "reserve coupon 1000; expire; start p; succeed p; refund p 10000; reconcile; undo p",
		late: lateCase, cases: "LATE_COMMIT 1000",
	},
	{name: "refunded payment spends no later coupon", script: "start p; succeed p; refund p 10000; reserve coupon 1000", held: 1000},
}

// withCart lists the scripts that need the recorded cart.
var withCart = []cartRow{
	{name: "refund before the success releases", script: "reserve coupon 1000; start p; refund p 10000 coupon=1000; succeed p"},
	{name: "only coupon removed before the payment", script: "reserve coupon 1000; release coupon; start p; succeed p", late: lateReclaim},
	{name: "expired coupon removed before the payment", script: "reserve coupon 1000; expire; release coupon #2; start p; succeed p", late: lateReclaim},
	{name: "covered hold released", script: "reserve ship 500; reserve coupon 1000; start p; release coupon; succeed p", late: lateReclaim, spent: 1500},
	{name: "failure releases only its own", script: "reserve ship 500; start p; reserve coupon 1000; fail p", held: 1000},
	{name: "last failure releases for all", script: "reserve ship 500; start p; reserve coupon 1000; start q supersedes=p; fail q; fail p"},
	{name: "same hold reserved again", script: "reserve coupon 1000; start p; release coupon; reserve coupon 1000 #2; succeed p", spent: 1000},
	{name: "slow reserve of the payment's attempt", script: "reserve coupon 1000; start p; fail p; start q #2; reserve coupon 800 #2; succeed q", spent: 800},
	{name: "cancelled line leaves the cart", script: "hold ship=500 card=1000; fact order_cancelled card=0; fact payment_succeeded", late: lateReclaim, spent: 500},
	{name: "cancelled line leaves an expired cart", script: "hold ship=500 card=1000; expire; fact order_cancelled card=0; start p; succeed p", late: lateReclaim, spent: 500},
	{name: "benefit of a cart released during its payment", script: "hold card=1000; start p; release card; succeed p", late: lateReclaim, spent: 1000},
	{name: "benefit of a cart released during its payment, no reclaim", script: "hold card=1000; start p; release card; succeed p", cases: "FACT_EXCEPTION 1000"},
	{name: "benefit of a cart released before its payment", script: "hold ship=500 card=1000; release card; start p; succeed p", late: lateReclaim, spent: 500},
	{name: "benefit of a cart released during a failed payment", script: "hold ship=500 card=1000; start p; release card; fail p; start q; succeed q", late: lateReclaim, spent: 500},
	{name: "amount changed", script: changedCart, late: lateReclaim, spent: 500, held: 800, cases: "FACT_EXCEPTION 1000"},
	{name: "amount changed, new one committed", script: changedCart + "; commit coupon #2", late: lateReclaim, spent: 1300},
	{name: "amount changed, new one released", script: changedCart + "; release coupon #2", late: lateReclaim, spent: 1500},
	{name: "amount changed, refunded", script: changedCart + "; refund p 10000 ship=500", late: lateReclaim, held: 800},
	{name: "coupon swapped", script: swappedCart, late: lateReclaim, held: 700, cases: "FACT_EXCEPTION 1000"},
	{name: "coupon swapped, new one committed", script: swappedCart + "; commit NEW", late: lateReclaim, spent: 700},
	{
		name: "changed between two parts", script: "reserve coupon 1000; start p part=card; release coupon; reserve coupon 800 #2; start q part=balance; succeed p; succeed q",
		held: 800, cases: "FACT_EXCEPTION 1000",
	},
	{
		name:   "the duplicate that stays pays its own cart",
		script: "reserve coupon 1000; start p; release coupon; reserve coupon 800 #2; start q supersedes=p; succeed p; succeed q; refund p 10000", spent: 800,
	},
}

const (
	changedCart = "reserve ship 500; reserve coupon 1000; start p; release coupon; reserve coupon 800 #2; succeed p"
	swappedCart = "reserve OLD 1000; start p; release OLD; reserve NEW 700; succeed p"
)

func TestWhatAPaymentPaysFor(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, row := range slices.Concat(withoutCart, withCart) {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, storetest.New(t))
			b := w.budget("SPRING", 1, 100000, &cofferv1.BudgetPolicy{LateCommit: row.late})
			w.checkout(b, row.script+"; reconcile")
			got := w.balances(b)
			if spent, held := got.GetCommittedMinor()-got.GetReversedMinor(), got.GetReservedMinor(); spent != row.spent || held != row.held {
				t.Errorf("%d spent and %d held, want %d and %d", spent, held, row.spent, row.held)
			}
			if cases := w.stakes(); cases != row.cases {
				t.Errorf("open cases: %q, want %q", cases, row.cases)
			}
			w.audit()
		})
	}
}

func TestChangedCartShowsBothCarts(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.checkout(w.budget("SPRING", 1, 100000, nil), changedCart)
		res, err := w.client.ListCases(context.Background(), &cofferv1.ListCasesRequest{})
		if err != nil || len(res.GetCases()) != 1 {
			t.Fatal(res, err)
		}
		const want = `It paid for "coupon" 10.00 BRL (attempt 1), "ship" 5.00 BRL (attempt 1); the order now has "coupon" 8.00 BRL (attempt 2), "ship" 5.00 BRL (attempt 1)`
		if c := res.GetCases()[0]; !strings.Contains(c.GetEvidence(), want) || c.GetCurrency() != "BRL" || c.GetOrderId() != "o" {
			t.Errorf("the case is %v", c)
		}
	})
}

// repairOf returns the command that the server suggests for a case.
func (w *world) repairOf(id string) *cofferv1.Command {
	w.Helper()
	res, err := w.client.GetCase(context.Background(), id)
	if err != nil || res.GetRepair() == nil {
		w.Fatalf("no repair of %s: %v", id, err)
	}
	return res.GetRepair()
}

func TestRepairChecksItsCauseAgain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script, id string
		late       cofferv1.LateCommit
	}{
		"paid and not committed": {script: lostHold + "reconcile", id: "PAID_NOT_COMMITTED/o/coupon"},
		"late commit":            {script: "reserve coupon 1000; expire; start p; succeed p", id: "LATE_COMMIT/o/coupon", late: lateCase},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				b := w.budget("SPRING", 1, 100000, &cofferv1.BudgetPolicy{LateCommit: c.late})
				w.checkout(b, c.script)
				stale := w.repairOf(c.id)
				w.checkout(b, "refund p 10000")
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
		})
	}
}

func TestRepeatedRepairIsAReplay(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 100000, nil)
		w.checkout(b, lostHold+"reconcile")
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
		o.checkout("spring", "reserve coupon 20000; start p; succeed p; refund p 10000; reconcile")
		got, err := o.as("ana").Execute(context.Background(), []*cofferv1.Command{o.repairOf("REFUND_NOT_REVERSED/o/coupon")})
		if err != nil || got[0].GetError().GetDetail().GetReason() != string(ledger.ApprovalRequired) {
			t.Fatal(got, err)
		}
		o.checkout("spring", "undo p")
		_, err = o.approve("ben", o.request(got[0].GetError().GetDetail().GetApprovalId()))
		o.refused(err, ledger.CaseIllegalState)
		o.expect("spring", 100000, 80000, 0, 20000, 0)
		if cases := o.stakes(); cases != "" {
			t.Errorf("open cases: %q", cases)
		}
	})
}

func TestFullRefundEndsARequestToReclaim(t *testing.T) {
	t.Parallel()
	o := openOffice(t)
	b := o.budget("spring", 1, 100000, &cofferv1.BudgetPolicy{LateCommit: lateReclaim})
	o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM})
	o.checkout(b, "reserve coupon 1000; start p; release coupon; succeed p")
	if cases := o.stakes(); cases != "APPROVAL_ASKED 1000" {
		t.Fatalf("open cases before the refund: %q", cases)
	}
	o.checkout(b, "refund p 10000 coupon=1000")
	if cases := o.stakes(); cases != "" {
		t.Errorf("open cases after the refund: %q", cases)
	}
	o.expect(b, 100000, 100000, 0, 0, 0)
	o.audit()
}

func TestOrderFileAgainstPayments(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script         string
		paid, refunded int64
		registers      bool
		want           string
	}{
		"no payment":                {paid: 1, registers: true, want: "PAYMENT_DIFFERS 1"},
		"tenant registers none":     {paid: 1},
		"payment failed":            {script: "start p; fail p", paid: 10000, want: "PAYMENT_DIFFERS 10000"},
		"payment under way":         {script: "start p", paid: 10000},
		"paid as a fact says":       {script: "fact payment_succeeded cash", paid: 10000, registers: true},
		"same amount":               {script: "start p; succeed p; refund p 3000", paid: 10000, refunded: 3000},
		"other amount":              {script: "start p; succeed p", paid: 9000, want: "PAYMENT_DIFFERS 1000"},
		"refund missing from file":  {script: "start p; succeed p; refund p 3000", paid: 10000, want: "PAYMENT_DIFFERS 3000"},
		"refunded duplicate agrees": {script: "start p; start q supersedes=p; succeed p; succeed q; refund q 10000", paid: 10000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				if c.registers {
					w.pay("elsewhere", "another order")
				}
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
