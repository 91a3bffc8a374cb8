package pricing

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

var messages = map[cofferv1.RefusalReason]string{
	cofferv1.RefusalReason_REFUSAL_REASON_INVALID:            "This code is not valid.",
	cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES:   "Too many codes were not valid. Try again later.",
	cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED:     "Log in to use this code.",
	cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE:        "This discount or balance is not available.",
	cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM:      "This code requires a larger purchase.",
	cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE:     "This discount or balance does not apply to your cart.",
	cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON:       "This code does not combine with a discount that your cart already has.",
	cofferv1.RefusalReason_REFUSAL_REASON_UNKNOWN_TERMS:      "This code cannot be used here.",
	cofferv1.RefusalReason_REFUSAL_REASON_TTL_TOO_LONG:       "This discount cannot be held for as long as your cart.",
	cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_DISCOUNTS: "Your cart has too many discounts, so the smallest is left out.",
}

// These messages replace that of a reason where the shopper may learn more.
const (
	alreadyUsed      = "You have already used this code, or it is in another of your carts."
	limitAlreadyUsed = "You have already used this code or one that shares its limit, in this cart or another."
	saleAlreadyUsed  = "You have already had this discount, or it is in another of your carts."
	notForCustomer   = "This code is for other customers, and cannot be used with your account."
	cardIsHeld       = "Another cart holds the balance of this gift card. It is available again soon, unless that cart is paid."
	saleNeedsLogin   = "Log in to get this discount."
	anonymousGuesses = "Too many codes were not valid in carts without a customer and an address. Log in, or try again later."
)

// refusal says why one price of a cart leaves a benefit out.
type refusal struct {
	*Benefit
	reason cofferv1.RefusalReason
	// why is as in Refused.
	why string
	// lost is what an automatic campaign would have given.
	lost int64
	// besideCoupon is set if another coupon applies to the cart, and so may have taken the use of a limit.
	besideCoupon bool
}

// Refused is a code or an automatic campaign that a cart has left out, as support staff may see it.
type Refused struct {
	// Code is the text as it was typed, which may be a secret.
	Code string
	// Key and Amount are set for an automatic campaign, and have the benefit that the cart has lost.
	Key    string
	Amount int64
	// Budget is empty if the code's check has refused it.
	Budget string
	Reason cofferv1.RefusalReason
	// Cause is the rejection of the check or hold. If it is nil, Why gives the reason, as in "the cart lacks the
	// tag first-order".
	Cause *ledger.Rejection
	Why   string
}

// RequireLogin leaves out a shared code that a guest cannot use. r is the rejection of its check.
func (b *Benefit) RequireLogin(r *ledger.Rejection) {
	b.refusal, b.cause = cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED, r
	b.label, b.shared = b.Code, true
}

// MarkPersonal records that a refused code is the customer's own, so that the customer may learn why it has no use left.
func (b *Benefit) MarkPersonal() { b.personal = true }

// Refuse leaves b out because of a rejection. It returns false if the whole call must fail instead: an overload or a payment
// in flight passes, and must not turn a price of 90.00 into one of 100.00.
func (b *Benefit) Refuse(r *ledger.Rejection) bool {
	b.cause, b.refusal = r, reasonOf(r)

	// The shop has not asked for an automatic campaign, so a cart that the campaign finds invalid is not the shop's fault.
	if b.automatic && r.Code.Info().Class == ledger.ClassInvalid {
		b.refusal = reasonOfUnsuited(r)
	}
	return b.refusal != 0
}

// reasonOfUnsuited says why an automatic campaign finds a cart invalid.
func reasonOfUnsuited(r *ledger.Rejection) cofferv1.RefusalReason {
	switch {
	case r.Code == ledger.TTLTooLong:
		return cofferv1.RefusalReason_REFUSAL_REASON_TTL_TOO_LONG
	case r.Field == "attributes."+ledger.CustomerAttribute:
		return cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED
	default:
		return cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE
	}
}

// reasonOf returns what a shopper learns of a rejection, or 0 if the rejection does not leave a benefit out.
func reasonOf(r *ledger.Rejection) cofferv1.RefusalReason {
	lacksAttribute := r.Code == ledger.InvalidArgument && strings.HasPrefix(r.Field, "attributes")

	switch {
	case r.Code == ledger.CodeRefused:
		return cofferv1.RefusalReason_REFUSAL_REASON_INVALID
	case r.Code == ledger.TooManyGuesses:
		return cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_GUESSES
	case r.Code.Info().Recorded, r.Code == ledger.OperationLimit, lacksAttribute:
		return cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE
	}
	return 0
}

func (p *Priced) refusals() []refusal { return p.knownRefusals.get(p.findRefusals) }

// findRefusals lists the benefits that the cart has asked for and that do not apply, and then the sales that it has lost.
func (p *Priced) findRefusals() (all []refusal) {
	hasCoupon := slices.ContainsFunc(p.applied, func(b *Benefit) bool { return b.Code != "" && b.terms != nil })

	for _, b := range p.draft.benefits {
		if !b.automatic && !slices.Contains(p.applied, b) {
			reason, why := p.whyRefused(b)
			all = append(all, refusal{Benefit: b, reason: reason, why: why, besideCoupon: hasCoupon})
		}
	}
	return append(all, p.lostSales()...)
}

// whyRefused says why a benefit does not apply.
func (p *Priced) whyRefused(b *Benefit) (_ cofferv1.RefusalReason, why string) {
	switch {
	case b.refusal != 0:
		return b.refusal, b.whyUnusable()
	case b.cause != nil:
		return reasonOf(b.cause), ""
	case b.terms == nil: // the shop's own discount is more than its lines cost
		return cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, ""
	}
	return p.whyLeftOut(p.draft.promotionOf(b))
}

// whyLeftOut says why a promotion that nothing has rejected does not apply.
func (p *Priced) whyLeftOut(promo *promotion) (_ cofferv1.RefusalReason, why string) {
	b := promo.Benefit
	counted := p.countedFor(promo)

	switch mismatch := p.draft.mismatch(b.terms, promo.selection); {
	case mismatch != "":
		return cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, p.draft.withExclusion(promo, mismatch)
	case !counted.reaches(promo.tiers[0]):
		return cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM, p.draft.withExclusion(promo, p.whyBelowMinimum(promo, counted))
	case promo.fits(), p.draft.isKeptOff(promo):
		return cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON, p.whyDisplaced(promo)
	case p.draft.lacksLine(promo) && promo.isGift():
		return cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, "the cart lacks the gift, which needs the tag " + strings.Join(b.terms.GetGiftTags(), " or ")
	case p.draft.lacksLine(promo):
		return cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, "the cart has no shipping"
	}
	return cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, p.draft.withExclusion(promo, "the cart has nothing that it could lower")
}

// countedFor returns what counts for the minimums of a promotion that is left out. Beside boots with an exclusive discount,
// a code that combines counts only the scarf. Without the scarf, no larger minimum is its reason, but the boots' discount.
func (p *Priced) countedFor(promo *promotion) extent {
	lines := promo.counted(promo.lowered)
	if promo.terms.GetCombines() && !discount.IsBundle(promo.terms) {
		lines = p.untaken(promo)
	}
	if lines.isEmpty() {
		lines = promo.goods
	}
	return p.extentBeside(promo, lines)
}

// whyBelowMinimum ends with what has counted. The log of refusals merges the reasons that differ only after a semicolon.
func (p *Priced) whyBelowMinimum(promo *promotion, counted extent) string {
	why := "the goods that it is for cost less than " + money.Text(promo.terms.GetMinimumMinor(), p.Hold.GetCurrency())
	reached := money.Text(counted.price, p.Hold.GetCurrency())
	if counted.price >= promo.terms.GetMinimumMinor() {
		why = "the goods that it is for have fewer than " + discount.Units(promo.terms.GetMinimumUnits())
		reached = discount.Units(counted.units)
	}

	if promo.terms.GetAfterDiscounts() {
		why += " after other discounts"
	}
	return why + "; only " + reached + " counted"
}

// isKeptOff reports whether the draft keeps a promotion from what it would lower. The shop's own discount may be exclusive,
// and a gift may have lost its units to another gift, or its turn to another code.
func (d *draft) isKeptOff(p *promotion) bool {
	if !p.isGift() {
		return discount.LowersGoods(p.terms) && p.goods.overlaps(d.closedTo(p, false))
	}

	hasUnits := sumOf(p.gifts, d.own.open) > 0 || p.gifts.overlaps(d.freed)
	return hasUnits && p.giftsEarned(p.whole) > 0
}

// whyDisplaced names a promotion that applies instead of one that would apply alone.
func (p *Priced) whyDisplaced(loser *promotion) string {
	why := "it adds nothing to the cart's other discounts"

	for _, l := range p.stack.layers {
		switch winner := l.claim.by; {
		case winner == nil:
			if l.exclusive && l.goods.lines.overlaps(loser.goods.union(loser.gifts)) {
				why = "the shop's own discount from campaign " + l.budget + " is exclusive"
			}
		case winner.budget == loser.budget:
			return "the cart has a discount of that campaign already"
		case winner.isGift() && l.claim.goods.overlaps(loser.gifts):
			why = "its gift has the discount of campaign " + winner.budget
		case winner.isSoleCode() && loser.isSoleCode(), slices.ContainsFunc(loser.parts, l.claim.excludes):
			why = "it does not combine with the discount of campaign " + winner.budget
		}
	}
	return why
}

// whyUnusable explains the refusal of a code that no cart of the currency can use.
func (b *Benefit) whyUnusable() string {
	switch {
	case b.cause != nil:
		return ""
	case b.refusal == cofferv1.RefusalReason_REFUSAL_REASON_INVALID:
		return "it does not have the form of a code"
	case b.refusal == cofferv1.RefusalReason_REFUSAL_REASON_UNKNOWN_TERMS:
		return "it has no discount that Coffer can price"
	default:
		return "it is for another currency"
	}
}

func (r *refusal) minimum() int64 {
	if r.reason != cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM {
		return 0
	}
	return r.terms.GetMinimumMinor()
}

// sentence returns the message for the shopper.
func (r *refusal) sentence() string {
	switch {
	case r.cause == nil, r.why != "":
	case r.isAllHeldElsewhere():
		return cardIsHeld
	case r.automatic && r.reason == cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED:
		return saleNeedsLogin
	case r.cause.CodeReason == ledger.CodeExcluded:
		return notForCustomer
	case r.automatic && r.isUsedByCustomer():
		return saleAlreadyUsed
	case r.Code != "" && r.besideCoupon && r.cause.Code == ledger.LimitReachedCode && r.isUsedByCustomer():
		return limitAlreadyUsed
	case r.Code != "" && r.isUsedByCustomer():
		return alreadyUsed
	case ledger.IsAnonymousGuess(r.cause):
		return anonymousGuesses
	}
	return messages[r.reason]
}

// isUsedByCustomer reports whether the customer's own orders have taken the uses whose lack is the cause of r.
func (r *refusal) isUsedByCustomer() bool {
	// Only Ann can use her personal code. Anyone else who types it learns no more than for a code that does not exist.
	if r.personal && r.cause.CodeReason == ledger.CodeUsedUp {
		return true
	}

	// Anyone can type another's e-mail address, so only a limit of the customer who has logged in says so.
	isOwnUse := func(l ledger.LimitReached) bool {
		return l.Currency == "" && l.Max > 0 && ledger.AttributeValue(l.Subject, ledger.CustomerAttribute) != ""
	}
	return r.cause.CodeReason == ledger.CodeCustomerLimit || slices.ContainsFunc(r.cause.Limits, isOwnUse)
}

func (p *Priced) refusedMessages() (all []*cofferv1.RefusedBenefit) {
	for _, r := range p.refusals() {
		if p.isConcealed(&r) {
			continue
		}

		all = append(all, &cofferv1.RefusedBenefit{
			Reason: r.reason, Message: r.sentence(), CodeIndex: r.codeIndex, Label: r.label, MinimumMinor: r.minimum(),
		})
	}
	return all
}

// Refused lists the codes that the cart has left out, in the order of typing, and then the automatic campaigns that it has lost.
func (p *Priced) Refused() (all []Refused) {
	for _, r := range p.refusals() {
		refused := Refused{Code: r.Code, Budget: r.budget, Reason: r.reason, Cause: r.cause, Why: r.why}

		switch {
		case r.automatic:
			refused.Key, refused.Amount = r.key, r.lost
		case r.codeIndex == nil:
			continue
		}

		if r.why != "" {
			refused.Cause = nil // a campaign that has rejected a larger amount can still be crowded out
		}
		all = append(all, refused)
	}
	return all
}
