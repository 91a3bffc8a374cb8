package blackbox

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// shoesQuote returns a quote with shoes for 10.00, and socks if their amount is not 0.
func shoesQuote(id string, socks int64) *cofferv1.Quote {
	q := &cofferv1.Quote{QuoteId: id, Lines: []*cofferv1.QuoteLine{{LineId: "shoes", Quantity: 1, AmountMinor: 1000}}}
	if socks > 0 {
		q.Lines = append(q.Lines, &cofferv1.QuoteLine{LineId: "socks", Quantity: 1, AmountMinor: socks})
	}
	return q
}

// reserveQuoted reserves 12.50 for order o.
func (w *world) reserveQuoted(q *cofferv1.Quote) {
	w.Helper()
	req := reserve(w.budget("SPRING", 1, 2000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}), "o", 1250)
	req.Quote = q
	w.ok(w.client.Reserve(w.Context(), req))
}

func (w *world) commitQuoted(amount int64, q *cofferv1.Quote) (*cofferv1.Outcome, error) {
	req := commit("o")
	req.AmountMinor, req.Quote = partOrAll(amount), q
	return w.client.Commit(w.Context(), req)
}

func (w *world) refundQuotedLine(line string) (*cofferv1.Outcome, error) {
	return w.client.Reverse(w.Context(), &cofferv1.ReverseRequest{
		OrderId: "o", BenefitKey: "coupon:A", RefundId: line, Lines: []*cofferv1.RefundLine{{LineId: line, Quantity: 1}},
	})
}

// The socks leave the cart between the reserve and the commit.
func TestCommitBringsItsQuote(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		reserved *cofferv1.Quote
		wait     time.Duration
	}{
		"in place of the reserve's": {shoesQuote("q-1", 250), 0},
		"as the first":              {nil, 0},
		"late":                      {shoesQuote("q-1", 250), time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				w.reserveQuoted(tc.reserved)
				w.expire(tc.wait)
				_, err := w.commitQuoted(0, shoesQuote("q-2", 0))
				if d := w.refused(err, ledger.InvalidArgument); d.GetField() != "quote.lines" || d.GetLimit() != "1250" {
					w.Errorf("%v", d)
				}
				for i := range 2 {
					if o := w.ok(w.commitQuoted(1000, shoesQuote("q-2", 0))); o.GetReplayed() != (i == 1) {
						w.Errorf("%v", o)
					}
				}
				w.audit()
				_, err = w.commitQuoted(1000, nil)
				w.refused(err, ledger.IdempotencyConflict)
				_, err = w.refundQuotedLine("socks")
				w.refused(err, ledger.QuoteLineNotFound)
				if o := w.ok(w.refundQuotedLine("shoes")); o.GetAmountMinor() != 1000 {
					w.Errorf("the shoes refund %d, want 1000", o.GetAmountMinor())
				}
				w.expect("SPRING", 2000, 2000, 0, 1000, 1000)

				ex, err := w.client.ExplainOrder(w.Context(), "o", "")
				if err != nil {
					w.Fatal(err)
				}
				var quoted []string
				for _, e := range ex.GetTimeline() {
					if strings.Contains(e.GetText(), "quote q-2") {
						quoted = append(quoted, e.GetText())
					}
				}
				if len(quoted) != 1 || strings.HasPrefix(quoted[0], "reserved") {
					w.Errorf("the quote is named by %q, want the commit alone", quoted)
				}
			})
		})
	}
}

func TestQuoteStaysAfterARefund(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.reserveQuoted(shoesQuote("q-1", 250))
		w.ok(w.client.Commit(w.Context(), &cofferv1.CommitRequest{OrderId: "o", BenefitKey: "coupon:A", AmountMinor: new(int64(500)), Partial: true, PaymentId: "p-1"}))
		w.expire(time.Hour)
		w.ok(w.refundQuotedLine("socks"))
		_, err := w.commitQuoted(500, shoesQuote("q-2", 0))
		w.refused(err, ledger.IllegalState)
		w.expect("SPRING", 2000, 1600, 0, 500, 100)
	})
}

func TestCommitWithAQuoteReleasesTheRest(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.reserveQuoted(shoesQuote("q-1", 250))
	w.expect("SPRING", 2000, 750, 1250, 0, 0)
	w.ok(w.commitQuoted(1000, shoesQuote("q-2", 0)))
	w.expect("SPRING", 2000, 1000, 0, 1000, 0)
	w.audit()
}
