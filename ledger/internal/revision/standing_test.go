package revision

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// Scripts have no archive. A discount of 10 and a payment of 90 have bought the first revision.
func TestEditBesideAnArchivedBenefit(t *testing.T) {
	benefits := Benefits{{Key: ledger.OrderKey{Benefit: "coupon"}, Archive: 1}}
	h := History{Accepted: 1, Decided: 1, Revisions: []Revision{{
		Number: 1, Price: &account.Price{Total: 100, Currency: "USD", Due: 90}, Basket: oneLine(90, 10),
		Costs: []Cost{{Benefit: "coupon", Attempt: 1, Amount: 10, State: Spent}},
	}}}
	Settle(&h, benefits).RecordSpent("p1", 1, "")

	edit := &Basket{Table: oneLine(120, 0).Table}
	Accept(h.Standing(benefits), Revision{Number: 2, Price: &account.Price{Total: 120, Currency: "USD"}, Basket: edit})
	if due := h.Standing(benefits).Bill(time.Time{}).Due; due != nil {
		t.Errorf("%d is due, although the discount is unknown", *due)
	}

	Settle(&h, benefits).RecordSpent("p2", 2, "")
	h.StateAmount("p2", AmountOf(new(int64(30)), "", 2))
	if got := h.Standing(benefits).Bill(time.Time{}).Verdict; got != ledger.VerdictReview {
		t.Errorf("verdict = %d, want %d", got, ledger.VerdictReview)
	}
}

func TestReversalBesideAnArchivedBenefitLeavesReview(t *testing.T) {
	benefits := Benefits{{Key: ledger.OrderKey{Benefit: "coupon"}, Archive: 1}}
	h := History{Accepted: 1, Decided: 1, Revisions: []Revision{{
		Number: 1, Price: &account.Price{Total: 100, Currency: "USD", Due: 90}, Basket: oneLine(90, 10),
		Costs: []Cost{{Benefit: "coupon", Attempt: 1, Amount: 10, State: Spent}},
	}}}
	Settle(&h, benefits).RecordSpent("p", 1, "")
	h.Refunds = []Refund{{ID: "back", Code: ledger.Gone, Request: ledger.RefundRequest{Reversal: true, Everything: true, Payment: "p"}}}

	r := h.Refund("back")
	if !h.Standing(benefits).IsBlockedReversal(r) {
		t.Fatal("the reversal is not blocked")
	}

	KeepBenefits(h.Funding(), r)
	if got := h.Standing(benefits).OpenGap.Verdict; got != ledger.VerdictReview {
		t.Errorf("the order's case has the verdict %d, want %d", got, ledger.VerdictReview)
	}

	AcceptGap(h.Standing(benefits))
	if got := h.Standing(benefits).Bill(time.Time{}).Verdict; got != ledger.VerdictShip {
		t.Errorf("verdict = %d, want %d", got, ledger.VerdictShip)
	}
}

// oneLine returns the lines of a total alone, with the shares of the customer's money and of the coupon.
func oneLine(money, coupon int64) *Basket {
	payers := []basket.Payer{{Kind: basket.Money}, {Benefit: "coupon", Kind: basket.Discount}}
	lines := []basket.Line{{ID: "order", Quantity: 1, Shares: []int64{money, coupon}}}
	return &Basket{Table: basket.Table{Payers: payers, Lines: lines}, Refunded: make([]int64, len(payers))}
}
