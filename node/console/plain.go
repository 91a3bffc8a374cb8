package console

import (
	"regexp"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	// commandHint matches the parenthesis in which a sentence of the API names a command.
	commandHint = regexp.MustCompile(` \(coffer [^)]*\)`)
	// paidRevision matches the revision in a sentence about a payment that does not fit, which leaves nothing to choose.
	paidRevision = regexp.MustCompile(`revision \d+( costs|, of which)`)
	// generatedCard matches the wallet name that Coffer gives a sold or imported card, with any word or benefit key before it.
	generatedCard = regexp.MustCompile(`(?:wallet |gift card )?(?:\w+:)?\b(card-[0-9a-f]{16,})\b`)
)

// Plain returns a sentence of the API for staff: without its command lines, and with the names that pages give gift cards.
func (v *visit) Plain(text string) string { return plainText(text, v.Card) }

// PlainOfCase is like Plain for a sentence of a case.
func (v *visit) PlainOfCase(c *cofferv1.Case, text string) string {
	return plainText(text, func(wallet string) *cofferv1.Coupon { return v.cardOfCase(c, wallet) })
}

func plainText(text string, cardOf func(wallet string) *cofferv1.Coupon) string {
	text = commandHint.ReplaceAllString(text, "")
	text = paidRevision.ReplaceAllString(text, "the cart$1")

	return generatedCard.ReplaceAllStringFunc(text, func(match string) string {
		if card := cardOf(generatedCard.FindStringSubmatch(match)[1]); card != nil {
			return cardName(card)
		}
		return match
	})
}
