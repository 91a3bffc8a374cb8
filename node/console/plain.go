package console

import (
	"regexp"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	// commandHint matches the parenthesis or the clause in which a sentence of the API names a command.
	commandHint = regexp.MustCompile(` \(coffer [^)]*\)|; [^;.]*\bcoffer (?:key|order|saga|token) [^;.]*`)
	// codeInParentheses matches the parenthesis in which it names an error.
	codeInParentheses = regexp.MustCompile(`\([A-Z]+(?:_[A-Z]+)+\)`)
	// paidRevision matches the revision in a sentence about a payment that does not fit, which leaves nothing to choose.
	paidRevision = regexp.MustCompile(`revision \d+( costs|, of which)`)
	// generatedCard matches the wallet name that Coffer gives a sold or imported card, with any word or benefit key before it.
	generatedCard = regexp.MustCompile(`(?:wallet |gift card )?(?:\w+:)?\b(card-[0-9a-f]{16,})\b`)
	// goodwillName matches the random name of a customer's wallet in the same way.
	goodwillName = regexp.MustCompile(`(?:wallet |\w+:)?\bgoodwill-[a-z2-7]{12}([a-z2-7]{4})\b`)
)

// Plain returns a sentence of the API for staff: without its command lines, and with the names that pages give wallets.
func (v *visit) Plain(text string) string { return plainText(text, v.Card) }

// PlainOfCase is like Plain for a sentence of a case.
func (v *visit) PlainOfCase(c *cofferv1.Case, text string) string {
	return plainText(text, func(wallet string) *cofferv1.Coupon { return v.cardOfCase(c, wallet) })
}

func plainText(text string, cardOf func(wallet string) *cofferv1.Coupon) string {
	text = commandHint.ReplaceAllString(text, "")
	text = paidRevision.ReplaceAllString(text, "the cart$1")
	text = codeInParentheses.ReplaceAllStringFunc(text, func(match string) string {
		if label, ok := refusalLabels[strings.Trim(match, "()")]; ok {
			return "(" + strings.ToLower(label) + ")"
		}
		return match
	})
	text = withoutRandomNames(text)

	return generatedCard.ReplaceAllStringFunc(text, func(match string) string {
		if card := cardOf(generatedCard.FindStringSubmatch(match)[1]); card != nil {
			return cardName(card)
		}
		return match
	})
}

// withoutRandomNames calls a customer's wallet by the end of its random name, like a gift card. For privacy, nothing leads from
// such a wallet to its customer.
func withoutRandomNames(text string) string {
	return goodwillName.ReplaceAllString(text, "goodwill credit …$1")
}

// walletLabel is what a heading or a table cell calls a campaign or a wallet that is no gift card.
func walletLabel(id string) string {
	if name := withoutRandomNames(id); name != id {
		return capitalize(name)
	}
	return id
}
