package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// DescribeGap returns the evidence for the open gap.
func (s Standing) DescribeGap() string {
	parts := s.describeAccount()
	if twice := s.history.Refunds.find(s.reversesPayout); twice != nil {
		const format = "payment %s was paid out in full and also reversed (%s), so the customer has got money back twice"
		parts = append(parts, fmt.Sprintf(format, ledger.Excerpt(twice.Request.Payment), ledger.Excerpt(twice.ID)))
	}

	for _, problem := range s.Problems().all() {
		if problem.explains(s.OpenGap, s.Paid) {
			parts = append(parts, problem.Reason)
		}
	}
	return strings.Join(parts, "; ")
}

// describeAccount returns the figures of the paid revision, and what is unusual about them.
func (s Standing) describeAccount() (parts []string) {
	a := s.Account
	text := func(amount int64) string { return money.Text(amount, a.Price.Currency) }
	const format = "revision %d costs %s, benefits have paid %s, and payments %s"
	parts = append(parts, fmt.Sprintf(format, s.Paid.Number, text(a.Total), text(a.Benefits.Spent), text(a.Settled.Amount)))

	if credited := a.Returns.Credited; credited > 0 {
		parts = append(parts, text(credited)+" have gone back as store credit or outside Coffer")
	}
	if a.Owed > 0 {
		parts = append(parts, text(a.Owed)+" are owed for returns")
	}
	if a.ToCollect > 0 {
		parts = append(parts, text(a.ToCollect)+" are still to collect")
	}

	isShort := a.Gap.Amount < 0
	if isShort && a.ToCollect > 0 {
		parts = append(parts, "another "+text(-a.Gap.Amount)+" are missing")
	}
	if isShort && s.Paid.Basket.HasGiftCard() {
		parts = append(parts, "the order sells a gift card, which stays valid unless you void it")
	}
	if isShort && a.PaidBack() > a.Returns.InMoney {
		parts = append(parts, "payouts exceed the returns, so enter any missing return or goodwill (coffer order return)")
	}

	for _, p := range a.Money {
		parts = append(parts, describeRows(p, a.Price.Currency)...)
	}
	if a.Settled.Unknown > 0 {
		parts = append(parts, "a payment in another currency or of an unknown amount is not counted")
	}
	if a.Price.Unclear {
		parts = append(parts, "when it was held, a benefit was archived, or a payment or refund had not stated its amount")
	}
	return parts
}

// verdictIn returns the verdict by which the equation of the paid revision r shows the problem, or 0 if it cannot show it.
func (p *Problem) verdictIn(r *Revision) ledger.Verdict {
	outsideEquation := func(m Missing) bool {
		return m.Amount == 0 || m.Attempt == nil || m.Attempt.Leg.Currency != r.Price.Currency
	}

	switch {
	case p.unneeded:
		return ledger.VerdictOverpaid
	case len(p.Missing) > 0 && !slices.ContainsFunc(p.Missing, outsideEquation):
		return ledger.VerdictUnderpaid
	default:
		return 0
	}
}
