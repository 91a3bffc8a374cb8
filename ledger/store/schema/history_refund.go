package schema

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// refundFlags lists the flags of an order's refund in their stored order.
func refundFlags(r *revision.Refund) [8]*bool {
	return [...]*bool{&r.Priced, &r.Spare, &r.Postponed, &r.Undone, &r.Released, &r.Tried, &r.Announced, &r.Reported}
}

// refundScope is the tag of a refund's Scope (format 5).
const refundScope tag = 1

// refundResent marks a refund or undo that was resent after a restore (format 8).
const refundResent tag = 11

// refundGoodwillLine is the tag of the line that goodwill names (format 8).
const refundGoodwillLine tag = 12

// Tags of the time of a refund's last call, and of the call that an undo has taken back (format 8).
const refundTime, refundMade tag = 13, 14

// refundNeverReceived marks the undo of a collection (format 10).
const refundNeverReceived tag = refundTakenCards + 1

// refundCardsRefused marks a return that stands although it has failed the check of its gift cards (format 10).
const refundCardsRefused tag = refundNeverReceived + 1

// Tags of a provisional return, and of the ID that has claimed it (format 11).
const refundProvisional, refundClaim tag = refundCardsRefused + 1, refundCardsRefused + 2

// EncodeOrderRefund encodes a refund of an order.
func EncodeOrderRefund(r *revision.Refund) []byte {
	e := enc(make([]byte, 0, 128))
	e.uvarint(CodecVersion)
	e.str(r.ID)
	e.refundRequest(&r.Request)
	e.str(r.By)
	e.str(r.Correlation)
	e.uvarint(r.Revision)
	e.uvarint(uint64(r.Unmatched))
	e.str(string(r.Code))
	e.str(r.Reason)
	e.uvarint(uint64(r.Reports))
	e.strs(r.Kept)
	for _, flag := range refundFlags(r) {
		e.flag(*flag)
	}
	e.uvarint(uint64(len(r.Shares)))
	for i := range r.Shares {
		s := &r.Shares[i]
		e.benefitAmount(&s.BenefitAmount)
		e.uvarint(uint64(s.Attempt))
		e.uvarint(uint64(s.Lines))
		e.flag(s.Done)
	}
	e.tagged(refundScope, r.Scope != revision.WholeOrder, func() { e.uvarint(uint64(r.Scope)) })
	e.refundTotal(r)
	e.refundAccount(r)
	e.refundLines(r)
	e.mark(refundResent, r.Resent)
	e.goodwillLine(refundGoodwillLine, &r.Request)
	e.tagged(refundTime, !r.At.IsZero(), func() { e.time(r.At) })
	e.tagged(refundMade, r.Made != nil, func() {
		e.time(r.Made.At)
		e.str(r.Made.By)
		e.str(r.Made.Correlation)
	})
	e.refundGiftCards(r)
	e.namedCards(refundNamedCards, &r.Request.Cards)
	e.takenCards(r.Return)
	e.mark(refundNeverReceived, r.Request.NeverReceived)
	e.mark(refundCardsRefused, r.Return != nil && r.Return.CardsRefused)
	e.mark(refundProvisional, r.Request.Provisional)
	e.tagged(refundClaim, r.Claim != "", func() { e.str(r.Claim) })
	return e
}

// DecodeOrderRefund decodes a refund of an order.
func DecodeOrderRefund(tenant string, v []byte) (revision.Refund, error) {
	d := newDec(v)
	r := revision.Refund{
		ID: d.str(), Request: d.refundRequest(), By: d.str(), Correlation: d.str(), Revision: d.uvarint(),
		Unmatched: revision.LineSet(d.uvarint()), Code: ledger.Code(d.str()), Reason: d.str(), Reports: d.u32(),
		Kept: d.strs(2 * order.MaxBenefits),
	}
	for _, flag := range refundFlags(&r) {
		*flag = d.flag()
	}
	for range d.bounded(2 * order.MaxBenefits) {
		s := revision.Share{BenefitAmount: d.benefitAmount(tenant), Attempt: d.u32(), Lines: revision.LineSet(d.uvarint())}
		s.Done = d.flag()
		r.Shares = append(r.Shares, s)
	}
	d.tagged(refundScope, func() { r.Scope = revision.Scope(d.bounded(uint64(revision.NoBenefit))) })
	d.refundTotal(&r)
	d.refundAccount(&r)
	d.refundLines(&r)
	r.Resent = d.mark(refundResent)
	d.goodwillLine(refundGoodwillLine, &r.Request)
	d.tagged(refundTime, func() { r.At = d.time() })
	d.tagged(refundMade, func() { r.Made = &revision.Act{At: d.time(), By: d.str(), Correlation: d.str()} })
	d.refundGiftCards(&r)
	d.namedCards(refundNamedCards, &r.Request.Cards)
	d.takenCards(r.Return)
	r.Request.NeverReceived = d.mark(refundNeverReceived)
	if r.Return != nil {
		r.Return.CardsRefused = d.mark(refundCardsRefused)
	}
	r.Request.Provisional = d.mark(refundProvisional)
	d.tagged(refundClaim, func() { r.Claim = d.str() })
	return r, d.end()
}

func (e *enc) refundRequest(r *ledger.RefundRequest) {
	e.flag(r.Everything)
	e.flag(r.KeepWallets)
	e.str(r.Payment)
	e.uvarint(uint64(len(r.Lines)))
	for _, l := range r.Lines {
		e.str(l.ID)
		e.svarint(l.Quantity)
	}
	e.uvarint(uint64(len(r.Amounts)))
	for _, benefit := range slices.Sorted(maps.Keys(r.Amounts)) {
		e.str(benefit)
		e.svarint(r.Amounts[benefit])
	}
}

func (d *dec) refundRequest() ledger.RefundRequest {
	r := ledger.RefundRequest{Everything: d.flag(), KeepWallets: d.flag(), Payment: d.str()}
	for range d.bounded(ledger.MaxRefundLines) {
		r.Lines = append(r.Lines, ledger.RefundLine{ID: d.str(), Quantity: d.svarint()})
	}
	for range d.bounded(ledger.MaxCartBenefits) {
		if r.Amounts == nil {
			r.Amounts = map[string]int64{}
		}
		benefit := d.str()
		r.Amounts[benefit] = d.svarint()
	}
	return r
}

func (e *enc) benefitAmount(b *ledger.BenefitAmount) {
	e.str(b.Benefit)
	e.str(b.Budget.Funder)
	e.str(b.Budget.Key)
	e.str(b.Currency)
	e.svarint(b.Amount)
}

func (d *dec) benefitAmount(tenant string) ledger.BenefitAmount {
	return ledger.BenefitAmount{
		Benefit: d.str(), Budget: ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()},
		Currency: d.str(), Amount: d.svarint(),
	}
}
