package pricing

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxKeys is the number of keys under which one benefit of an order is tried.
const maxKeys = 16

var messages = map[cofferv1.RefusalReason]string{
	cofferv1.RefusalReason_REFUSAL_REASON_INVALID:          "This code is not valid.",
	cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES: "Too many codes were not valid. Try again later.",
	cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED:   "Log in to use this code.",
	cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE:      "This discount or balance is not available.",
	cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM:    "This code requires a larger purchase.",
	cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE:   "This discount or balance does not apply to your cart.",
	cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON:     "Only one coupon applies to an order.",
	cofferv1.RefusalReason_REFUSAL_REASON_UNKNOWN_TERMS:    "This code cannot be used here.",
}

func (p *Priced) refuse(b *Benefit, reason cofferv1.RefusalReason) *cofferv1.RefusedBenefit {
	m := &cofferv1.RefusedBenefit{Reason: reason, Message: messages[reason], CodeIndex: b.codeIndex, Label: b.label}
	p.refused = append(p.refused, m)
	return m
}

// RequireLogin leaves out a shared code that a guest cannot use.
func (b *Benefit) RequireLogin() {
	b.refusal, b.label = cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED, b.Code
}

// Refuse leaves b out because of a rejection. It returns false if the whole call must fail instead: an overload or a payment
// in flight passes, and must not turn a price of 90.00 into one of 100.00.
func (b *Benefit) Refuse(r *ledger.Rejection) bool {
	lacksAttribute := r.Code == ledger.InvalidArgument && strings.HasPrefix(r.Field, "attributes")

	switch {
	case r.Code == ledger.CodeRefused:
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_INVALID
	case r.Code == ledger.TooManyGuesses:
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES
	case r.Code.Info().Recorded, r.Code == ledger.OperationLimit, lacksAttribute:
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE
	}
	return b.refusal != 0
}

// StateTerms adds the assumed terms of a code to the command that was made from Hold. It routes the command to the code's
// bucket, because only a transaction that has the bucket can tell whether the code is used up.
func (p *Priced) StateTerms(hold *ledger.Command) {
	for _, b := range p.applied {
		if b.assumed == "" {
			continue
		}

		i := slices.IndexFunc(hold.Cart.Benefits, func(held ledger.CartBenefit) bool { return held.Key == b.currentKey() })
		held := &hold.Cart.Benefits[i]
		held.Terms = b.assumed
		hold.Budget, hold.Cart.Via = held.Budget, held.Key
	}
}

// Reject tells the cart why its hold was rejected, and reports whether to price it again.
//
// Only the first rejected benefit is left out, because that changes the amounts of the later ones, and so may free a limit.
func (p *Priced) Reject(r *ledger.Rejection) bool {
	for _, b := range p.applied {
		i := slices.IndexFunc(r.Refusals, func(f ledger.Refusal) bool { return f.Benefit == b.currentKey() })
		if i < 0 {
			continue
		}

		// The hold under one key can expire only a few times, and a shopper may come back more often.
		cause := r.Refusals[i].Rejection
		if cause.Code == ledger.OperationLimit && b.usedKeys+1 < maxKeys {
			b.usedKeys++
			return true
		}
		return b.Refuse(cause)
	}
	return false
}

// Response describes the cart, once its order has accepted the hold.
func (p *Priced) Response(o *cofferv1.Order) *cofferv1.HoldCartResponse {
	res := &cofferv1.HoldCartResponse{
		OrderId: o.GetOrderId(), Revision: o.GetRevision(), DueMinor: o.GetDueMinor(), TotalMinor: o.GetTotalMinor(), Currency: o.GetCurrency(),
		Refused: p.refused, Lines: p.prices, Hold: p.Hold, Region: o.GetRegion(),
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

	for _, b := range p.applied {
		key := b.currentKey()
		res.Applied = append(res.Applied, &cofferv1.AppliedBenefit{Kind: b.kind, AmountMinor: held[key], CodeIndex: b.codeIndex, Label: b.label, BenefitKey: key})
	}

	// A gift card of 50.00 has paid 30.00, because another cart held the rest. After a restore, it must pay 30.00 again.
	res.Hold.Revision, res.Hold.MinimumChargeMinor = o.GetRevision(), 0
	for _, b := range res.Hold.Benefits {
		b.AmountMinor, b.UpTo = held[b.GetBenefitKey()], false
	}
	res.Hold.Benefits = slices.DeleteFunc(res.Hold.Benefits, func(b *cofferv1.CartBenefit) bool { return b.GetAmountMinor() == 0 })
	return res
}
