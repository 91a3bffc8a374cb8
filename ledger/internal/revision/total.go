package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// totalRules is what depends on whether a revision states a total. With a total, the equation of package account decides.
// The rules without one are in unpriced_rules.go.
type totalRules interface {
	// compare compares the paid revision with what the customer has given, and describe gives the evidence.
	compare(s Standing) account.Gap
	describe(s Standing) []string
	// verdictOf returns the verdict by which that comparison shows a problem, or 0 if it cannot show it.
	verdictOf(p *Problem) ledger.Verdict
	// adviseDuplicate returns the clause that says what to do about a second payment.
	adviseDuplicate(f Funding, p *Payment) string

	// isReversal reports whether the refund of all of a payment takes no goods back.
	isReversal(s Standing, request *ledger.RefundRequest) bool
	// scopeOf implements [Standing.ScopeOf].
	scopeOf(s Standing, request *ledger.RefundRequest) (scope Scope, spare, postponed bool)
	// isCoveredWithout reports whether the revision is still paid once the given amounts of its benefits have gone back.
	isCoveredWithout(s Standing, amounts map[string]int64) bool
	// spendsAgain reports whether the revision is paid again after the reversal r, and so takes back its shares.
	spendsAgain(s Standing, r *Refund, reversed account.Payment) bool
}

// rules returns the rules of r, which may be nil.
func (r *Revision) rules() totalRules {
	if r.hasTotal() {
		return withTotal{r}
	}
	return withoutTotal{r}
}

type withTotal struct{ revision *Revision }

func (withTotal) compare(s Standing) account.Gap { return s.withDoubts(s.Account.Gap) }

func (t withTotal) describe(s Standing) (parts []string) {
	a := s.Account
	text := func(amount int64) string { return money.Text(amount, a.Price.Currency) }

	const format = "revision %d costs %s, benefits have paid %s, and payments %s"
	parts = append(parts, fmt.Sprintf(format, t.revision.Number, text(a.Total), text(a.Benefits.Spent), text(a.Settled.Amount)))

	if credited := a.Returns.Credited; credited > 0 {
		parts = append(parts, text(credited)+" have gone back as store credit or outside Coffer")
	}
	if a.Owed > 0 {
		parts = append(parts, text(a.Owed)+" are owed for returns")
	}
	if a.ToCollect > 0 {
		parts = append(parts, text(a.ToCollect)+" are still to collect")
	}
	if a.ToCollect > 0 && a.Gap.Amount < 0 {
		parts = append(parts, "another "+text(-a.Gap.Amount)+" are missing")
	}
	if a.Returns.HasLines && a.Gap.Amount < 0 && t.revision.Basket.HasGiftCard() {
		parts = append(parts, "the order sells a gift card, which stays valid unless you void it")
	}
	if a.Returns.HasLines && a.Gap.Amount < 0 && a.PaidBack() > a.Returns.InMoney {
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

func (t withTotal) verdictOf(p *Problem) ledger.Verdict {
	outsideEquation := func(m Missing) bool {
		return m.Amount == 0 || m.Attempt == nil || m.Attempt.Leg.Currency != t.revision.Price.Currency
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

// The verdict has the amount to refund, which may be less than either payment.
func (withTotal) adviseDuplicate(Funding, *Payment) string { return "" }

func (withTotal) isReversal(s Standing, request *ledger.RefundRequest) bool {
	p := s.history.Payment(request.Payment)

	// The customer has paid the 40 twice, and keeps the goods when one payment is refunded.
	unneeded := !s.Account.Needs(s.MoneyOf(p))
	duplicate := s.Gap.Excess() > 0 && s.isSpare(p.ID)
	return request.KeepWallets || unneeded || duplicate
}

// What gives back only one payment is a reversal, so any other refund concerns the whole order.
func (withTotal) scopeOf(Standing, *ledger.RefundRequest) (scope Scope, spare, postponed bool) {
	return WholeOrder, false, false
}

func (t withTotal) isCoveredWithout(s Standing, amounts map[string]int64) bool {
	var sum int64
	s.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		if a.Leg.Currency == t.revision.Price.Currency {
			sum += amounts[benefit]
		}
	})
	return s.accountOf(t.revision).IsCoveredWithout(sum)
}

func (t withTotal) spendsAgain(s Standing, r *Refund, reversed account.Payment) bool {
	value := r.sumShares(t.revision.Price.Currency)

	// b has come back since the chargeback, so the coupon would keep only 6 of its 10. Without any goods, it keeps nothing.
	if t.revision.hasLines() && value > 0 {
		value = Lines{s, t.revision}.lacking(r.Shares)
		if value == 0 {
			return false
		}
	}
	return s.Account.SpendsAgain(reversed, value)
}
