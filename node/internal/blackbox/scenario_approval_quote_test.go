package blackbox

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// An approver sees the lines of a proposal, and the approved command runs with them.
func TestScenarioProposalsKeepTheirLines(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := t.Context()
		approve := func(err error, want ...string) {
			o.Helper()
			r := o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
			var shown []string
			for _, v := range r.GetValues() {
				shown = append(shown, v.GetField()+": "+v.GetValue())
			}
			if !slices.Equal(shown, want) {
				o.Errorf("the approver sees %q, want %q", shown, want)
			}
			if _, err := o.approve("ana", r); err != nil {
				o.Fatal(err)
			}
		}
		o.ok(o.client.Reserve(ctx, reserve("spring", "o-1", 5000)))
		_, err := o.as("assistant").Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "coupon:A", Quote: &cofferv1.Quote{
			QuoteId: "q-1", Funders: []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 3}},
			Lines: []*cofferv1.QuoteLine{{LineId: "hat", Quantity: 2, AmountMinor: 3000}, {LineId: "bag", Quantity: 1, AmountMinor: 2000}},
		}})
		approve(err, "amount_minor: 0", "partial: false", "quote.id: q-1", "quote.rounding: HALF_UP", "quote.funders: brand: 3",
			"quote.lines: hat: 2 for 3000, bag: 1 for 2000")

		byLine := refund("o-1", "r-1", 0)
		byLine.Lines = []*cofferv1.RefundLine{{LineId: "hat", Quantity: 1}}
		_, err = o.as("assistant").Reverse(ctx, byLine)
		approve(err, "amount_minor: 0", "lines: hat: 1")
		o.expect("spring", 100000, 96500, 0, 5000, 1500)
	})
}
