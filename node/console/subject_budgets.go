package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file holds the subjects of the forms on campaigns, wallets and gift cards.

// budgetSubject returns the request's campaign or wallet, still without facts.
func (v *visit) budgetSubject() (subject, *cofferv1.Budget, error) {
	b, err := v.getCampaign(v.arg("id"))
	s := subject{noun: "campaign", budget: b}
	if b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		s.noun = "wallet"
	}
	return s, b, err
}

func stateFact(b *cofferv1.Budget) fact { return fact{"Its state", enumLabel(b.GetState())} }

func discountFact(b *cofferv1.Budget) fact {
	return fact{"Its discount", cmp.Or(discount.Describe(b.GetDiscount(), b.GetCurrency()), "none")}
}

func (v *visit) stateSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	if err != nil {
		return s, err
	}

	s.facts = []fact{stateFact(b)}
	s.repeated, err = v.wasSent()
	return s, err
}

// fundsSubject also notices a colleague who has added or taken the same funds. Spending does not change that total, but
// regions move it between them all the time.
func (v *visit) fundsSubject() (subject, error) {
	s, err := v.stateSubject()
	if b := s.budget; b.GetPolicy().GetRegion() == "" {
		s.facts = append(s.facts, fact{"The total of its funding", money.Text(b.GetBalances().GetFundedMinor(), b.GetCurrency())})
	}
	return s, err
}

// goodwillSubject notices a colleague who has just given credit, as when both answer the same complaint.
func (v *visit) goodwillSubject() (subject, error) {
	customer := v.arg("id")
	if strings.Contains(customer, "@") {
		found, _ := v.recipient(customer) // the form reports a failure
		customer = cmp.Or(found, customer)
	}

	wallets, err := v.walletsOfCustomer(customer)
	if err != nil {
		return subject{}, err
	}

	var totals []string
	for _, w := range wallets {
		if w.GetGrantedMinor() > 0 {
			totals = append(totals, money.Text(w.GetGrantedMinor(), w.GetCurrency()))
		}
	}

	s := subject{noun: "customer's credit", facts: []fact{{"The total that they have received", cmp.Or(strings.Join(totals, " and "), "0")}}}
	s.repeated, err = v.wasSent()
	return s, err
}

func (v *visit) settingsSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	if err != nil {
		return s, err
	}

	// The fields' own values depend on the user's time zone.
	alerts := b.GetAlerts()
	s.facts = []fact{
		{"Its name", cmp.Or(b.GetDisplayName(), "empty")},
		opaque(millis(b.GetStartTime()), millis(b.GetEndTime())),
		opaque(alerts.GetSpentPercent(), alerts.GetDryWithin().AsDuration(), b.GetPolicy().GetLateCommit()),
	}

	m, invalid := v.settingsArg(b)
	return s.withSetting(invalid == nil && keepsSettings(m, b)), nil
}

func (v *visit) bucketsSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	buckets := fmt.Sprint(b.GetBuckets())
	s.facts = []fact{{"The number of its buckets", buckets}}
	return s.withSetting(v.arg("buckets") == buckets), err
}

func (v *visit) discountSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	if err != nil {
		return s, err
	}
	s.facts = []fact{discountFact(b), opaqueMessage(b.GetDiscount())}

	m, invalid := v.discountArg(b)
	s = s.withSetting(invalid == nil && keepsDiscount(m, b))

	// With the same discount, the preview can still offer to clear those of the codes.
	mayClear := !v.submitting || v.checked("clear")
	s.unchanged = s.unchanged && !mayClear
	return s, nil
}

func (v *visit) attachedLimitsSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	s.facts = []fact{{"The list of its limits", cmp.Or(strings.Join(b.GetLimits(), ", "), "empty")}}

	isAttached := slices.Contains(b.GetLimits(), v.arg("limit"))
	s.repeated = isAttached == (v.Path() == "attach-limit")
	return s, err
}

// newCodesSubject has the discount that the new codes will follow.
func (v *visit) newCodesSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	s.facts = []fact{stateFact(b), discountFact(b)}
	return s, err
}

// walletSubject returns the request's wallet, still without facts. It reads the version first, so that the version is never
// newer than the settings.
func (v *visit) walletSubject() (subject, *cofferv1.Wallet, error) {
	s, _, err := v.budgetSubject()
	if err != nil {
		return s, nil, err
	}

	w, err := v.namedWallet()
	return s, w, err
}

func (v *visit) debtSubject() (subject, error) {
	s, w, err := v.walletSubject()
	p := cmp.Or(w.GetPolicy(), &cofferv1.WalletPolicy{})

	debtCap := "not set"
	if p.DebtCapMinor != nil {
		debtCap = money.Text(p.GetDebtCapMinor(), w.GetCurrency())
	}
	s.facts = []fact{{"Its debt cap", debtCap}, {"The bound of a cost above its hold", settleLabel(p)}}

	m, invalid := v.debtArg(w)
	sameCap := m.GetClearDebtCap() == (p.DebtCapMinor == nil) && m.GetDebtCapMinor() == p.GetDebtCapMinor()
	return s.withSetting(invalid == nil && sameCap && m.GetSettleIntoDebt() == p.GetSettleIntoDebt()), err
}

func (v *visit) alertSubject() (subject, error) {
	s, w, err := v.walletSubject()
	current := w.GetPolicy().GetAlertBelowMinor()
	s.facts = []fact{{"Its alert", "at " + money.Text(current, w.GetCurrency())}}

	below, invalid := parseAmount("The amount", v.arg("amount"), w.GetCurrency())
	return s.withSetting(invalid == nil && below == current), err
}

func (v *visit) cardSubject() (subject, error) {
	w, err := v.namedWallet()
	if err != nil {
		return subject{}, err
	}

	card := w.GetCard()
	s := subject{noun: "gift card", facts: []fact{{"Its code", card.GetMaskedCode()}, opaque(card.GetCodeId())}, card: card}
	s.repeated, err = v.wasSent()
	return s, err
}

func (v *visit) cardEndSubject() (subject, error) {
	card := v.Card(v.arg("id"))
	end := card.GetExpireTime()
	s := subject{noun: "gift card", facts: []fact{{"Its end", v.End(end)}}}
	return s.withSetting(card != nil && v.arg("until") == v.lastDayInput(end)), nil
}
