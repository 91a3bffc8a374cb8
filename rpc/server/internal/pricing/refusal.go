package pricing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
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
	// why is as in RefusedCode.
	why string
}

// RefusedCode is a code that a cart has left out, as support staff may see it.
type RefusedCode struct {
	// Code is the text as it was typed. Unless Shared is set, it may be a secret.
	Code   string
	Shared bool
	// Budget is empty if the code's check has refused it.
	Budget  string
	Reason  cofferv1.RefusalReason
	Minimum int64
	// Cause is the rejection of the code's check or hold. If it is nil, Why gives the reason, as in "the cart lacks the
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

// misfit says why a promotion would not apply even alone, or returns nil. own has the shop's own discounts.
func (c *Cart) misfit(b *Benefit, own stack) *refusal {
	if why := c.mismatch(b.terms); why != "" {
		return &refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, why}
	}

	// The shop's own 12.50 leave 87.50 of 100.00, which is below a minimum of 90.00. Other promotions do not count.
	if minimum := b.terms.GetMinimumMinor(); sum(c.selectedGoods(b.terms, own.open)) < minimum {
		why := "the goods that it is for cost less than " + money.Text(minimum, c.request.GetCurrency())
		return &refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM, why}
	}

	if sum(c.sharesOf(b.terms, own.open)) == 0 {
		return &refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, "the cart has nothing that it could lower"}
	}
	return nil
}

// addRefusals lists the benefits that the cart has asked for, and that do not apply.
func (p *Priced) addRefusals() {
	followsExclusive := false

	for _, b := range p.cart.benefits {
		isExclusive := b.terms != nil && !b.terms.GetCombines()

		switch {
		case b.automatic:
		case slices.Contains(p.applied, b):
			followsExclusive = followsExclusive || isExclusive
		default:
			p.refused = append(p.refused, p.refusalOf(b, followsExclusive && isExclusive))
		}
	}
}

// refusalOf says why a benefit does not apply. displaced is set if a code that was typed earlier excludes it.
func (p *Priced) refusalOf(b *Benefit, displaced bool) refusal {
	switch {
	case b.refusal != 0:
		return refusal{b, b.refusal, b.whyUnusable()}
	case b.cause != nil:
		return refusal{b, reasonOf(b.cause), ""}
	case b.terms == nil: // the shop's own discount is more than its lines cost
		return refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE, ""}
	}

	r := p.cart.misfit(b, p.own)
	switch {
	case r == nil:
		return refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON, p.whyDisplaced(b)}
	case displaced: // support learns that removing the other code would not help
		return refusal{b, cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON, r.why}
	}
	return *r
}

// whyDisplaced names the promotion that applies instead of b, which would apply alone.
func (p *Priced) whyDisplaced(b *Benefit) string {
	for _, other := range p.applied {
		switch {
		case other.terms == nil:
		case other.budget == b.budget:
			return "the cart has a discount of that campaign already"
		case !other.terms.GetCombines() && !b.terms.GetCombines():
			return "it does not combine with the discount of campaign " + other.budget
		}
	}
	return "it adds nothing to the cart's other discounts"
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
	case r.cause == nil:
	case r.isAllHeldElsewhere():
		return cardIsHeld
	case r.automatic && r.reason == cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED:
		return saleNeedsLogin
	case r.cause.CodeReason == ledger.CodeExcluded:
		return notForCustomer
	case r.automatic && r.isUsedByCustomer():
		return saleAlreadyUsed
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

// lostSales lists the automatic campaigns that the cart would have got if nothing had rejected them. A sale of 20 % that is
// sold out is not lost to a cart whose code gives 30 %.
func (p *Priced) lostSales() (lost []refusal) {
	for _, b := range p.cart.benefits {
		isBarred := b.refusal != 0 || b.ceiling != 0
		if !b.automatic || !isBarred || slices.Contains(p.applied, b) {
			continue
		}

		if p.wouldApply(b) {
			lost = append(lost, refusal{b, cmp.Or(b.refusal, cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE), ""})
		}
	}
	return lost
}

// wouldApply reports whether the cart would choose a promotion that could pay any amount.
func (p *Priced) wouldApply(b *Benefit) bool {
	if p.cart.misfit(b, p.own) != nil {
		return false
	}

	unbarred := *b
	unbarred.ceiling = 0
	others := slices.DeleteFunc(slices.Clone(p.fitting), func(other *Benefit) bool { return other == b })

	chosen := p.cart.choose(p.own, append(others, &unbarred))
	return slices.ContainsFunc(chosen.layers, func(l layer) bool { return l.Benefit == &unbarred })
}

func (p *Priced) refusedMessages() (all []*cofferv1.RefusedBenefit) {
	for _, r := range slices.Concat(p.refused, p.lostSales()) {
		all = append(all, &cofferv1.RefusedBenefit{
			Reason: r.reason, Message: r.sentence(), CodeIndex: r.codeIndex, Label: r.label, MinimumMinor: r.minimum(),
		})
	}
	return all
}

// RefusedCodes lists the codes that the cart has left out, in the order of typing.
func (p *Priced) RefusedCodes() (codes []RefusedCode) {
	for _, r := range p.refused {
		if r.codeIndex != nil {
			codes = append(codes, RefusedCode{
				Code: r.Code, Shared: r.shared, Budget: r.budget, Reason: r.reason, Minimum: r.minimum(), Cause: r.cause, Why: r.why,
			})
		}
	}
	return codes
}
