package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// This file holds the tagged fields that format 6 adds to an order's history.

// Tags of a revision, after revisionGross.
const (
	revisionPrice tag = iota + 2
	revisionOrderLines
)

func (e *enc) revisionTotal(r *revision.Revision) {
	e.tagged(revisionPrice, r.Price != nil, func() {
		e.svarint(r.Price.Total)
		e.str(r.Price.Currency)
		e.svarint(r.Price.Refunded)
		e.svarint(r.Price.Due)
		e.flag(r.Price.Unclear)
	})
}

func (d *dec) revisionTotal(r *revision.Revision) {
	d.tagged(revisionPrice, func() {
		r.Price = &account.Price{Total: d.svarint(), Currency: d.str(), Refunded: d.svarint(), Due: d.svarint(), Unclear: d.flag()}
	})

	// Before format 11, each cost could have two lists of quoted lines. Nothing uses them.
	d.tagged(revisionOrderLines, func() {
		for range 2 * len(r.Costs) {
			d.quoteLines()
		}
	})
}

// Tags of the bindings, after bindingsPurchases.
const (
	bindingsAmounts tag = iota + 2
	bindingsReturns
	bindingsCase
)

func (e *enc) bindingsTotal(b *revision.Bindings) {
	stated := func(p revision.Payment) bool { return p.Amount.Stated }
	e.tagged(bindingsAmounts, slices.ContainsFunc(b.Payments, stated), func() {
		for i := range b.Payments {
			a := &b.Payments[i].Amount
			e.flag(a.Stated)
			e.svarint(a.Minor)
			e.str(a.Currency)
			e.uvarint(a.Revision)
		}
	})

	e.tagged(bindingsReturns, len(b.Registered) > 0, func() {
		e.uvarint(uint64(len(b.Registered)))
		for _, r := range b.Registered {
			e.uvarint(r.Payment)
			e.uvarint(r.ID)
			e.svarint(r.Amount)
			e.uvarint(uint64(r.Kind))
			e.svarint(r.Excess)
			e.flag(r.Counted)
		}
	})

	e.tagged(bindingsCase, b.Case != revision.Case{}, func() {
		e.gap(b.Case.Reported)
		e.uvarint(uint64(b.Case.Reports))
		e.gap(b.Case.Accepted)
	})
}

func (d *dec) bindingsTotal(b *revision.Bindings) {
	d.tagged(bindingsAmounts, func() {
		for i := range b.Payments {
			b.Payments[i].Amount = revision.Amount{Stated: d.flag(), Minor: d.svarint(), Currency: d.str(), Revision: d.uvarint()}
		}
	})

	d.tagged(bindingsReturns, func() {
		for range d.bounded(payment.MaxPerOrder * (payment.MaxRefunds + payment.MaxBooked)) {
			b.Registered = append(b.Registered, revision.RegisteredRefund{
				Payment: d.uvarint(), ID: d.uvarint(), Amount: d.svarint(),
				Kind: revision.RegisteredKind(d.bounded(uint64(revision.OfPayment))), Excess: d.svarint(), Counted: d.flag(),
			})
		}
	})

	d.tagged(bindingsCase, func() { b.Case = revision.Case{Reported: d.gap(), Reports: d.u32(), Accepted: d.gap()} })
}

func (e *enc) gap(g account.Gap) {
	e.uvarint(uint64(g.Verdict))
	e.svarint(g.Amount)
	e.uvarint(uint64(g.Doubts))
}

func (d *dec) gap() account.Gap {
	return account.Gap{Verdict: ledger.Verdict(d.bounded(uint64(ledger.VerdictReview))), Amount: d.svarint(), Doubts: d.u32()}
}

// Tags of a refund, after refundScope.
const (
	refundPayment tag = iota + 2
	refundReversal
	refundCircumstances
	refundRepaid
	refundRequotes
)

func (e *enc) refundTotal(r *revision.Refund) {
	e.refundedPayment(refundPayment, &r.Request)

	e.tagged(refundReversal, r.Reversal != nil, func() {
		e.flag(r.Reversal.Cancelled)
		e.flag(r.Reversal.Completes)
		e.uvarint(r.Reversal.LastHeld)
		e.uvarint(uint64(len(r.Reversal.Ends)))
		for _, number := range r.Reversal.Ends {
			e.uvarint(number)
		}
	})

	e.tagged(refundCircumstances, r.Excess != 0 || len(r.Unquoted)+len(r.Unusable) > 0, func() {
		e.svarint(r.Excess)
		e.strs(r.Unquoted)
		e.strs(r.Unusable)
	})

	e.tagged(refundRepaid, r.OnlyRepaid || len(r.Repaid) > 0, func() {
		e.flag(r.OnlyRepaid)
		e.uvarint(uint64(len(r.Repaid)))
		for _, p := range r.Repaid {
			e.str(p.ID)
			e.svarint(p.Reversed)
		}
	})
}

func (d *dec) refundTotal(r *revision.Refund) {
	d.refundedPayment(refundPayment, &r.Request)

	d.tagged(refundReversal, func() {
		r.Reversal = &revision.Reversal{Cancelled: d.flag(), Completes: d.flag(), LastHeld: d.uvarint()}
		for range d.bounded(2 * revision.MaxPayments) {
			r.Reversal.Ends = append(r.Reversal.Ends, d.uvarint())
		}
	})
	if r.Scope == revision.NoBenefit && r.Reversal == nil {
		d.fail(ErrValue)
	}

	d.tagged(refundCircumstances, func() {
		r.Excess = d.svarint()
		r.Unquoted = d.strs(2 * order.MaxBenefits)
		r.Unusable = d.strs(2 * order.MaxBenefits)
	})

	d.tagged(refundRepaid, func() {
		r.OnlyRepaid = d.flag()
		for range d.bounded(revision.MaxPayments) {
			r.Repaid = append(r.Repaid, revision.Repaid{ID: d.str(), Reversed: d.svarint()})
		}
	})

	// Before format 11, a refund could change quotes. Nothing uses their benefit, attempt, old and new lines, and direction.
	d.tagged(refundRequotes, func() {
		for range d.bounded(2 * order.MaxBenefits) {
			_, _, _, _, _ = d.str(), d.u32(), d.quoteLines(), d.quote(), d.flag()
		}
	})
}

// refundedPayment writes what a request says about its payment's money.
func (e *enc) refundedPayment(t tag, r *ledger.RefundRequest) {
	e.tagged(t, r.Reversal || r.PaymentAmount != nil, func() {
		e.flag(r.Reversal)
		e.optionalAmount(r.PaymentAmount)
	})
}

func (d *dec) refundedPayment(t tag, r *ledger.RefundRequest) {
	d.tagged(t, func() {
		r.Reversal = d.flag()
		r.PaymentAmount = d.optionalAmount()
	})
}

// changeTotal writes the total or the payment's amount of a pending change, which may be nil.
func (e *enc) changeTotal(p *order.Change) {
	if p == nil {
		return
	}

	cart := p.Command.Order
	e.tagged(orderTotal, cart.Total != nil || cart.Amount != nil, func() {
		e.optionalAmount(cart.Total)
		e.optionalAmount(cart.Amount)
		e.str(cart.Currency)
		e.svarint(p.Room)
	})
}

func (d *dec) changeTotal(p *order.Change) {
	if p == nil {
		return
	}

	cart := p.Command.Order
	d.tagged(orderTotal, func() {
		cart.Total = d.optionalAmount()
		cart.Amount = d.optionalAmount()
		cart.Currency = d.str()
		p.Room = d.svarint()
	})
}

func (e *enc) optionalAmount(amount *int64) {
	e.flag(amount != nil)
	if amount != nil {
		e.svarint(*amount)
	}
}

func (d *dec) optionalAmount() *int64 {
	if !d.flag() {
		return nil
	}
	return new(d.svarint())
}
