package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// checkout runs a script on order "o". Steps are separated by semicolons:
//
//	hold BENEFIT=AMOUNT...
//	release
//	commit PAYMENT
//	expire
//	fact KIND [PAYMENT]
//	start PAYMENT [part=NAME] [supersedes=PAYMENT]
//	succeed PAYMENT
//	fail PAYMENT
//	settle PAYMENT
//	return [BENEFIT=AMOUNT]
//	undo-return
//	refund PAYMENT AMOUNT
//	undo PAYMENT
//	reconcile
//
// Every revision leaves 100.00 to pay. Every payment is 100.00, and every part 50.00.
func (w *world) checkout(budget, script string) {
	w.Helper()
	ctx := context.Background()
	for step := range strings.SplitSeq(script, ";") {
		w.store.Clock.Advance(time.Second)
		current := w.orderOf("o")
		pay := &cofferv1.StartPaymentRequest{OrderId: "o", Revision: current.GetRevision(), AmountMinor: usualDue, Currency: "BRL", Channel: "acme"}

		var args []string
		var benefits []*cofferv1.CartBenefit
		for _, word := range strings.Fields(step) {
			switch name, value, named := strings.Cut(word, "="); {
			case name == "part":
				pay.Part, pay.Parts, pay.AmountMinor = value, 2, usualDue/2
			case name == "supersedes":
				pay.Supersedes = value
			case named:
				benefits = append(benefits, &cofferv1.CartBenefit{BenefitKey: name, Budget: budget, AmountMinor: w.number(value)})
			default:
				args = append(args, word)
			}
		}

		var err error
		switch args = append(args, "", ""); args[0] {
		case "hold":
			req := cartWithCodes(nextRevision(ctx, w.client, "o"), benefits...)
			if current.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
				*req.TotalMinor += usualDue
			}
			_, err = w.client.HoldOrder(ctx, req)
		case "release":
			_, err = w.client.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: "o", Revision: current.GetRevision()})
		case "commit":
			_, err = w.commitDue("o", args[1])
		case "expire":
			w.expire(16 * time.Minute)
		case "fact":
			f := says(cofferv1.FactKind(cofferv1.FactKind_value["FACT_KIND_"+strings.ToUpper(args[1])]), "o", args[2])
			if f.GetKind() == paid {
				f = saysPaid("o", args[2])
				f.Revision = current.GetRevision()
			}
			w.submit(f)
		case "start":
			pay.PaymentId = args[1]
			_, err = w.client.StartPayment(ctx, pay)
		case "succeed":
			w.report(args[1], "", succeeded)
		case "fail":
			w.report(args[1], "", failed)
		case "settle":
			_, err = w.client.SettlePayment(ctx, &cofferv1.SettlePaymentRequest{PaymentId: args[1], Result: succeeded, Reason: "seen in the bank"})
		case "return":
			req := &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "return", Everything: len(benefits) == 0, AmountsMinor: map[string]int64{}}
			for _, b := range benefits {
				req.AmountsMinor[b.GetBenefitKey()] = b.GetAmountMinor()
			}
			_, err = w.client.RefundOrder(ctx, req)
		case "undo-return":
			_, err = w.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "return", Undo: true})
		case "refund":
			_, err = w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: args[1], RefundId: "r-" + args[1], AmountMinor: partOrAll(w.number(args[2]))})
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
	// cartChange leaves shipping and a lowered coupon: 13.00 in all.
	cartChange = "hold ship=500 coupon=1000; hold ship=500 coupon=800; "
	couponSwap = "hold OLD=1000; hold NEW=1000; "
	lostHold   = "hold coupon=1000; start p; release; succeed p; "
)

var cartRows = []cartRow{
	{name: "fact pays the current cart", script: cartChange + "fact payment_succeeded p", late: lateReclaim, spent: 1300},
	{name: "payment pays the current cart", script: cartChange + "start p; succeed p", late: lateReclaim, spent: 1300},
	{name: "payment keeps every hold alive", script: cartChange + "start p; expire; succeed p", spent: 1300},
	{name: "cancellation releases everything", script: cartChange + "fact order_cancelled"},
	{name: "failure releases everything", script: cartChange + "start p; fail p"},
	{name: "removed coupon, payment", script: couponSwap + "start p; succeed p", late: lateReclaim, spent: 1000},
	{name: "removed coupon, fact", script: couponSwap + "fact payment_succeeded p", late: lateReclaim, spent: 1000},
	{name: "removed coupon opens no case", script: couponSwap + "start p; succeed p", spent: 1000},
	{name: "removed coupon, the rest expired", script: "hold ship=500 coupon=1000; hold ship=500; expire; fact payment_succeeded p", late: lateReclaim, spent: 500},
	{name: "only coupon removed", script: "hold coupon=1000; hold; start p; succeed p", late: lateReclaim},
	{name: "expired coupon removed", script: "hold coupon=1000; expire; hold; start p; succeed p", late: lateReclaim},
	{name: "failed payment, later cart", script: "hold; start p; fail p; hold coupon=1000", held: 1000},
	{name: "expired hold is still in the cart", script: "hold coupon=1000; expire; start p; succeed p", late: lateReclaim, spent: 1000},
	{name: "hold of a failed payment is still in the cart", script: "hold coupon=1000; start p; fail p; start q; succeed q", late: lateReclaim, spent: 1000},
	{name: "backstop for an expired hold", script: "hold coupon=1000; expire; start p; succeed p", cases: "UNDERPAID 1000"},
	{name: "another failure leaves a covered hold", script: "hold coupon=1000; start p; fact payment_failed old", held: 1000},
	{name: "last failure releases for all", script: "hold ship=500; start p; hold ship=500 coupon=1000; start q supersedes=p; fail q; fail p"},
	{name: "cancellation leaves a covered hold", script: "hold coupon=1000; start p; fact order_cancelled", held: 1000},
	{name: "cancellation leaves the hold of a paid part", script: "hold coupon=1000; start p part=card; succeed p; fact order_cancelled", held: 1000},
	{name: "cancellation releases once the part is refunded", script: "hold coupon=1000; start p part=card; succeed p; fact order_cancelled; refund p 5000"},
	{name: "released during its payment", script: lostHold + "reconcile", late: lateReclaim, spent: 1000},
	{name: "paid and not spent", script: lostHold + "reconcile", cases: "UNDERPAID 1000"},
	{name: "return and refund close the case", script: lostHold + "return; refund p 10000"},
	{name: "partial refund adds to the case", script: lostHold + "refund p 100", cases: "UNDERPAID 1100"},
	{name: "return and refund close a late commit", script: "hold coupon=1000; expire; start p; succeed p; return; refund p 10000", late: lateCase},
	{name: "refund without a return", script: cartChange + "start p; succeed p; refund p 3000", spent: 1300, cases: "UNDERPAID 3000"},
	{name: "refund without a return fails", script: cartChange + "start p; succeed p; refund p 3000; undo p", spent: 1300},
	{name: "coupon swapped during the payment", script: "hold OLD=1000; start p; hold NEW=700; succeed p", spent: 1000},
	{name: "changed between two parts", script: "hold coupon=1000; start p part=card; succeed p; hold coupon=800", held: 1000},
	{
		name:   "the duplicate goes back",
		script: "hold coupon=1000; start p; start q supersedes=p; succeed p; succeed q; refund p 10000", spent: 1000,
	},
}

func TestWhatAPaymentPaysFor(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, row := range cartRows {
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
