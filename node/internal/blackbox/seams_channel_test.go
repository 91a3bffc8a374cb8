package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// statementRow is a booking of payment p; a negative amount is a debit.
type statementRow struct {
	amount      int64
	day         int // relative to today
	ref, refund string
}

// importRows imports a statement for payment p, and returns the match status of each row.
func (w *world) importRows(rows ...statementRow) string {
	w.Helper()
	req := &cofferv1.BookStatementRequest{Channel: "acme"}
	seen := map[statementRow]uint32{}
	for _, r := range rows {
		seen[r]++
		req.Bookings = append(req.Bookings, &cofferv1.StatementBooking{
			PaymentId: "p", RefundId: r.refund, AmountMinor: max(r.amount, -r.amount), Returned: r.amount < 0, Currency: "BRL", ChannelReference: r.ref,
			Date: w.store.Now().AddDate(0, 0, r.day).Format("2006-01-02"), Occurrence: seen[r],
		})
	}
	res, err := w.client.BookStatement(w.Context(), req)
	if err != nil {
		w.Fatal(err)
	}
	var got []string
	for _, r := range res {
		switch {
		case r.GetError() != nil:
			w.Fatal(r.GetError())
		case r.GetReplayed():
			got = append(got, "REPLAYED")
		default:
			got = append(got, strings.TrimPrefix(r.GetStanding().String(), "PAYMENT_STANDING_"))
		}
	}
	return strings.Join(got, " ")
}

// registerRefund registers a refund or a chargeback of payment p.
func (w *world) registerRefund(id string, amount int64, chargeback bool) *cofferv1.RefundPaymentResponse {
	w.Helper()
	res, err := w.client.RefundPayment(w.Context(), &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: id, AmountMinor: partOrAll(amount), Chargeback: chargeback})
	if err != nil {
		w.Fatal(err)
	}
	return res
}

// reportWithRef passes on a callback about payment p or one of its refunds.
func (w *world) reportWithRef(refund string, result cofferv1.PaymentResult, ref string) {
	w.Helper()
	if _, err := w.client.ReportPayment(w.Context(), &cofferv1.ReportPaymentRequest{PaymentId: "p", RefundId: refund, Result: result, ChannelReference: ref}); err != nil {
		w.Fatal(err)
	}
}

// expectRest checks the remaining amount of payment p, and the open cases as "KIND amount".
func (w *world) expectRest(rest int64, cases ...string) {
	w.Helper()
	if p := w.payment("p", "").GetPayment(); p.GetRestMinor() != rest {
		w.Errorf("%d are left, want %d: %v", p.GetRestMinor(), rest, p.GetRefunds())
	}
	res, err := w.client.ListCases(w.Context(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	if err != nil {
		w.Fatal(err)
	}
	var got []string
	for _, c := range res.GetCases() {
		got = append(got, fmt.Sprint(c.GetKind(), " ", c.GetAmountMinor()))
	}
	if !slices.Equal(got, cases) {
		w.Errorf("cases are %q, want %q", got, cases)
	}
}

// expectKept checks the remaining amount of payment p, and that its order has a case for all that has gone back.
func (w *world) expectKept(rest int64) {
	w.Helper()
	if rest == usualDue {
		w.expectRest(rest)
	} else {
		w.expectRest(rest, fmt.Sprint("UNDERPAID ", usualDue-rest))
	}
}

// A statement and the shop report refunds of 30.00, in either order. The order counts the same money.
func TestRefundCountsOncePerEvent(t *testing.T) {
	long.Test(t)
	t.Parallel()
	book := func(rows ...statementRow) func(*world) { return func(w *world) { w.importRows(rows...) } }
	debit := func(ref string) func(*world) { return book(statementRow{amount: -3000, ref: ref}) }
	report := func(id string, result cofferv1.PaymentResult, ref string) func(*world) {
		return func(w *world) { w.reportWithRef(id, result, ref) }
	}
	refund := func(id string, result cofferv1.PaymentResult, ref string) func(*world) {
		return func(w *world) { w.registerRefund(id, 3000, false); w.reportWithRef(id, result, ref) }
	}
	dispute := func(w *world) { w.registerRefund("d", 3000, true) }
	type steps = []func(*world)
	for name, tc := range map[string]struct {
		steps steps
		rest  int64
	}{
		"statement first":              {steps{debit(""), refund("r", succeeded, "")}, 7000},
		"shop first":                   {steps{refund("r", succeeded, ""), debit("")}, 7000},
		"same reference":               {steps{debit("a"), refund("r", succeeded, "a"), refund("r", succeeded, "a")}, 7000},
		"other reference":              {steps{debit("a"), refund("r", succeeded, "b")}, 4000},
		"other reference, shop first":  {steps{refund("r", succeeded, "b"), debit("a")}, 4000},
		"other reference, both booked": {steps{debit("a"), refund("r", succeeded, "b"), debit("b")}, 4000},
		"two, reported in reverse":     {steps{debit("a"), debit("b"), refund("r", succeeded, "b"), refund("s", succeeded, "a")}, 4000},
		"second one booked later":      {steps{debit("a"), refund("r", succeeded, ""), debit("b")}, 4000},
		"second one fails":             {steps{debit(""), refund("r", failed, "")}, 7000},
		"bounces":                      {steps{debit(""), refund("r", succeeded, ""), report("r", failed, ""), book(statementRow{amount: 3000, day: 1})}, 10000},
		"references of a bank":         {steps{book(statementRow{amount: 10000, ref: "bank-1"}), debit("bank-2"), refund("r", succeeded, "a")}, 7000},
		"reference of the payment":     {steps{refund("r", succeeded, "a"), debit("ch")}, 7000},
		"named":                        {steps{book(statementRow{amount: -3000, refund: "r"}), refund("s", succeeded, ""), refund("r", succeeded, "")}, 4000},
		"named, shop first":            {steps{refund("s", succeeded, ""), book(statementRow{amount: -3000, refund: "r"})}, 4000},
		"id like a placeholder's":      {steps{refund("statement:1", succeeded, ""), debit(""), dispute}, 4000},
		"with and without reference":   {steps{debit(""), debit("a"), debit(""), debit("a")}, 7000},
		"dispute won":                  {steps{dispute, book(statementRow{amount: 3000, day: 2}, statementRow{amount: -3000, day: 1})}, 10000},
		"dispute won, imported first":  {steps{dispute, book(statementRow{amount: 3000, day: 2}), debit("")}, 10000},
		"bounced and sent again": {steps{
			refund("r", succeeded, ""), report("r", failed, ""), refund("s", succeeded, ""),
			debit(""), book(statementRow{amount: 3000, day: 1}), book(statementRow{amount: -3000, day: 2}),
		}, 7000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				b := w.budget("SPRING", 1, 1000, nil)
				w.holdMugs(b, "o", 100)
				w.pay("p", "o")
				w.reportWithRef("", succeeded, "ch")
				for _, step := range tc.steps {
					step(w)
				}
				w.expectKept(tc.rest)
				w.expect(b, 1000, 900, 0, 100, 0)
			})
		})
	}
}

func TestChargeUnderTwoReferencesIsACase(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.pay("p", "o")
		first, second := statementRow{amount: 10000, ref: "bank-1"}, statementRow{amount: 10000, ref: "bank-2"}
		if got := []string{w.importRows(first), w.importRows(second), w.importRows(first)}; !slices.Equal(got, []string{"APPLIED", "CONTRARY", "REPLAYED"}) {
			w.Error(got)
		}
		w.expectRest(10000, "BOOKED_TWICE 10000")
	})
}

func TestReversalRowsOfAStatement(t *testing.T) {
	t.Parallel()
	charge := statementRow{amount: 10000, ref: "ch"}
	for name, tc := range map[string]struct {
		rows             []statementRow
		standings, state string
		rest             int64
	}{
		"charge failure":  {[]statementRow{charge, {amount: -10000, day: 1, ref: "f"}}, "APPLIED APPLIED", "REVOKED", 0},
		"partial capture": {[]statementRow{charge, {amount: -2000, day: 1, ref: "c"}}, "APPLIED APPLIED", "SUCCEEDED", 8000},
		"dispute won":     {[]statementRow{{amount: 10000, day: 2, ref: "w"}, {amount: -10000, day: 1, ref: "d"}, charge}, "APPLIED APPLIED APPLIED", "SUCCEEDED", 10000},
		"two refunds":     {[]statementRow{charge, {amount: -1000, ref: "m-1"}, {amount: -1000, ref: "m-2"}}, "APPLIED APPLIED APPLIED", "SUCCEEDED", 8000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				b := w.budget("SPRING", 1, 1000, nil)
				w.holdMugs(b, "o", 100)
				w.pay("p", "o")
				w.report("p", "", unknown)
				if got := w.importRows(tc.rows...); got != tc.standings {
					w.Errorf("the rows are %s, want %s", got, tc.standings)
				}
				if ref := w.payment("p", tc.state).GetPayment().GetChannelReference(); ref != "ch" {
					w.Errorf("the payment's reference is %q", ref)
				}
				w.expectKept(tc.rest)
				w.expect(b, 1000, 900, 0, 100, 0)
			})
		})
	}
}

func TestBookingLongBeforeItsPaymentIsACase(t *testing.T) {
	t.Parallel()
	for statements, days := range map[bool]int{false: 366, true: 8} {
		onEngine(t, func(w *world) {
			if _, err := w.client.SetChannel(w.Context(), &cofferv1.Channel{Channel: "acme", Statements: statements}); err != nil {
				w.Fatal(err)
			}
			w.pay("p", "o")
			old := statementRow{amount: 10000, day: -days}
			if got := w.importRows(old); got != "CONTRARY" {
				w.Error(got)
			}
			w.payment("p", "PROCESSING")
			w.expectRest(0, "AMOUNT_DIFFERS 10000")
			w.importRows(statementRow{amount: 10000, day: 1 - days})
			w.expectRest(10000, "AMOUNT_DIFFERS 10000")
			if _, err := w.client.SettlePayment(w.Context(), &cofferv1.SettlePaymentRequest{PaymentId: "p", Result: succeeded, Reason: "an id was used twice"}); err != nil {
				w.Fatal(err)
			}
			w.importRows(old)
			w.expectRest(10000)
		})
	}
}

func TestNoLimitRefusesAChargeback(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.pay("p", "o")
		w.report("p", "", succeeded)
		for i := range 16 {
			w.registerRefund(fmt.Sprint("r-", i), 100, false)
			w.report("p", fmt.Sprint("r-", i), failed)
		}
		for i := range 48 {
			w.registerRefund(fmt.Sprint("d-", i), 10, true)
		}
		w.expectRest(9520)
		w.registerRefund("no room", 77, true)
		w.expectRest(9520, "AMOUNT_DIFFERS 77")
	})
	onEngine(t, func(w *world) {
		w.pay("p", "o")
		w.importRows(statementRow{amount: 10000})
		w.importRows(slices.Repeat([]statementRow{{amount: -10}}, 48)...)
		w.expectRest(9530, "AMOUNT_DIFFERS 10")
	})
	onEngine(t, func(w *world) {
		w.pay("p", "o")
		w.report("p", "", succeeded)
		w.registerRefund("r", 0, false)
		w.report("p", "r", succeeded)
		w.registerRefund("d", 0, true)
		w.expectRest(0, "OVER_REFUNDED 10000")
	})
}

func TestEarlyNoticesAreApplied(t *testing.T) {
	t.Parallel()
	steps := map[byte]func(*world){
		's': func(w *world) { w.pay("p", "o") },
		'p': func(w *world) { w.report("p", "", succeeded) },
		'r': func(w *world) { w.registerRefund("r", 3000, false) },
		'd': func(w *world) { w.report("p", "r", succeeded) },
		'c': func(w *world) { w.registerRefund("c", 2000, true) },
	}
	for _, order := range []string{"sprdc", "psrdc", "cdrps", "ccddrrpps", "scrdp", "spdrc", "dcsrp"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				b := w.budget("SPRING", 1, 1000, nil)
				w.holdMugs(b, "o", 100)
				for i := range len(order) {
					steps[order[i]](w)
				}
				w.payment("p", "SUCCEEDED")
				w.expectKept(5000)
				w.expect(b, 1000, 900, 0, 100, 0)
			})
		})
	}
}

func TestNoticeThatDoesNotFitIsACase(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		if got := w.report("p", "", failed); got != "DEFERRED" || !slices.Equal(w.openCases(), []string{"UNAPPLIED_REPORT p"}) {
			w.Errorf("the report is %s, and the cases are %q", got, w.openCases())
		}
		w.audit()
		w.pay("p", "o")
		w.payment("p", "FAILED")
		w.expectRest(0)
		_, err := w.client.RefundPayment(w.Context(), &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r"})
		w.refused(err, ledger.PaymentIllegalState)
		if res := w.registerRefund("c", 2000, true); !res.GetDeferred() {
			w.Error(res)
		}
		_, err = w.client.RefundPayment(w.Context(), &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "c", AmountMinor: new(int64(1)), Chargeback: true})
		w.refused(err, ledger.IdempotencyConflict)
		w.expectRest(0, "UNAPPLIED_REPORT 2000")
		w.audit()
		if _, err := w.client.SettlePayment(w.Context(), &cofferv1.SettlePaymentRequest{PaymentId: "p", Result: succeeded, Reason: "it was disputed, so it was paid"}); err != nil {
			w.Fatal(err)
		}
		w.expectRest(8000)
	})
	onEngine(t, func(w *world) {
		for i := range 33 {
			w.registerRefund(fmt.Sprint("c-", i), 10, true)
		}
		w.pay("p", "o")
		w.report("p", "", succeeded)
		w.expectRest(9680, "UNAPPLIED_REPORT 0")
	})
}

func TestEarlyReportWaitsForItsPayment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.report("p", "", succeeded)
	if p := w.pay("p", "o"); p.GetRestMinor() != 10000 {
		t.Error(p)
	}
	w.audit()
}

func TestApprovalSettlesTheNamedPayment(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.pay("Zm9v", "o-1")
		o.pay("Zm9v/", "o-2")
		_, err := o.as("assistant").SettlePayment(o.Context(), &cofferv1.SettlePaymentRequest{PaymentId: "Zm9v/", Result: succeeded, Reason: "seen in the bank"})
		if _, err := o.approve("carla", o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())); err != nil {
			o.Fatal(err)
		}
		o.payment("Zm9v", "PROCESSING")
		o.payment("Zm9v/", "SUCCEEDED")
	})
}

// partOrAll returns the amount of a request, which is absent if 0 stands for all.
func partOrAll(amount int64) *int64 {
	if amount == 0 {
		return nil
	}
	return &amount
}
