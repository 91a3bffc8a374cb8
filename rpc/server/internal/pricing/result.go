package pricing

import (
	"iter"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxKeys is the number of keys under which one benefit of an order is tried.
const maxKeys = 16

// StateTerms adds the assumed terms of a code to the command that was made from Hold. It routes the command to the code's
// bucket, because only a transaction that has the bucket can tell whether the code is used up.
func (p *Priced) StateTerms(hold *ledger.Command) {
	for _, b := range p.applied {
		if b.assumed == "" {
			continue
		}

		i := slices.IndexFunc(hold.Order.Benefits, func(held ledger.CartBenefit) bool { return held.Key == b.currentKey() })
		held := &hold.Order.Benefits[i]
		held.Terms = b.assumed
		hold.Budget, hold.Order.Via = held.Budget, held.Key
	}
}

// Reject tells the cart why its hold was rejected, and reports whether to price it again.
//
// Only the first rejected benefit is left out, because that changes the amounts of the later ones, and so may free a limit.
func (p *Priced) Reject(r *ledger.Rejection) bool {
	b, cause := p.firstRejected(r)
	if b == nil {
		return p.makeRoom(r)
	}

	// The hold under one key can expire only a few times, and a shopper may come back more often.
	if cause.Code == ledger.OperationLimit && b.usedKeys+1 < maxKeys {
		b.usedKeys++
		return true
	}

	// The ceiling falls with each rejection, so the rounds end.
	if b.terms != nil && cause.Code.Info().Recorded {
		b.cause, b.ceiling = cause, p.stack.layerOf(b).amount()
		return true
	}
	return b.Refuse(cause)
}

// firstRejected returns the first benefit that r rejects, and why. Both are nil if r is about the whole cart.
func (p *Priced) firstRejected(r *ledger.Rejection) (*Benefit, *ledger.Rejection) {
	for _, b := range p.applied {
		if i := slices.IndexFunc(r.Refusals, func(f ledger.Refusal) bool { return f.Benefit == b.currentKey() }); i >= 0 {
			return b, r.Refusals[i].Rejection
		}
	}
	return nil, nil
}

// SoldOut returns the automatic campaign that r shows to be unavailable to every cart, or "". Call it before Reject.
func (p *Priced) SoldOut(r *ledger.Rejection) (campaign string, _ Shortage) {
	b, cause := p.firstRejected(r)
	if b == nil || !b.automatic {
		return "", Shortage{}
	}

	// Ann may have reached her own limit too, which is not Bob's reason.
	global := filter(cause.Limits, func(l ledger.LimitReached) bool { return len(l.Subject) == 0 })
	common := &ledger.Rejection{Code: cause.Code, Field: cause.Field, Value: cause.Value, Message: cause.Message, Available: cause.Available, Limits: global}
	countsUses := func(l ledger.LimitReached) bool { return l.Currency == "" }

	switch {
	case cause.Code == ledger.BudgetFrozenCode, slices.ContainsFunc(global, countsUses):
		return b.budget, Shortage{1, common}
	case cause.Code == ledger.InsufficientBudget, len(global) > 0:
		return b.budget, Shortage{p.stack.layerOf(b).amount(), common}
	}
	return "", Shortage{}
}

// Promotions yields the campaign and the amount of each coupon and automatic discount that applies.
func (p *Priced) Promotions() iter.Seq2[string, int64] {
	return func(yield func(campaign string, amount int64) bool) {
		for i := range p.stack.layers {
			if l := &p.stack.layers[i]; l.terms != nil && !yield(l.budget, l.amount()) {
				return
			}
		}
	}
}

// UnheldResponse describes the cart as if an order had accepted its hold. The cart must have no gift card or store credit,
// whose amounts only an order knows.
func (p *Priced) UnheldResponse() *cofferv1.HoldCartResponse {
	o := &cofferv1.Order{TotalMinor: p.Hold.TotalMinor, DueMinor: new(p.Hold.GetTotalMinor()), Currency: p.Hold.GetCurrency()}
	for _, b := range p.Hold.GetBenefits() {
		*o.DueMinor -= b.GetAmountMinor()
		o.Benefits = append(o.Benefits, &cofferv1.BenefitState{BenefitKey: b.GetBenefitKey(), HeldMinor: b.GetAmountMinor()})
	}
	return p.Response(o)
}

// Response describes the cart, once its order has accepted the hold.
func (p *Priced) Response(o *cofferv1.Order) *cofferv1.HoldCartResponse {
	res := &cofferv1.HoldCartResponse{
		OrderId: o.GetOrderId(), Revision: o.GetRevision(), DueMinor: o.GetDueMinor(), TotalMinor: o.GetTotalMinor(), Currency: o.GetCurrency(),
		Refused: p.refusedMessages(), Lines: p.prices, Hold: p.Hold, Region: o.GetRegion(),
	}
	for _, l := range p.prices {
		res.DiscountMinor += l.GetDiscountMinor()
		res.TaxMinor += l.GetTaxMinor()
	}

	held := map[string]int64{}
	for _, b := range o.GetBenefits() {
		held[b.GetBenefitKey()] = b.GetHeldMinor()

		endsFirst := res.ExpireTime == nil || b.GetExpireTime().AsTime().Before(res.ExpireTime.AsTime())
		if b.GetHeldMinor() > 0 && endsFirst {
			res.ExpireTime = b.GetExpireTime()
		}
	}

	res.Applied = newMessages[cofferv1.AppliedBenefit](len(p.applied))
	for i, b := range p.applied {
		key := b.currentKey()
		*res.Applied[i] = cofferv1.AppliedBenefit{
			Kind: b.kind, AmountMinor: held[key], HeldElsewhereMinor: b.heldElsewhere, CodeIndex: b.codeIndex, Label: b.label, BenefitKey: key,
		}
	}

	// A gift card of 50.00 has paid 30.00, because another cart held the rest. After a restore, it must pay 30.00 again.
	res.Hold.Revision, res.Hold.MinimumChargeMinor = o.GetRevision(), 0
	for _, b := range res.Hold.Benefits {
		b.AmountMinor, b.UpTo = held[b.GetBenefitKey()], false
	}
	res.Hold.Benefits = slices.DeleteFunc(res.Hold.Benefits, func(b *cofferv1.CartBenefit) bool { return b.GetAmountMinor() == 0 })
	return res
}
