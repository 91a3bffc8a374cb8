package fundscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// overCommitOf returns the bound on settlements with the given flags applied to current, or nil if neither is set. The API
// replaces the percentage and the amount together.
func overCommitOf(current *cofferv1.OverCommit, percent *int32, amountText, currency string) (*cofferv1.OverCommit, error) {
	amount, err := optionalAmount("--over-amount", amountText, currency)
	if percent == nil && amount == nil {
		return nil, err
	}

	return &cofferv1.OverCommit{
		Percent:     *cmp.Or(percent, new(current.GetPercent())),
		AmountMinor: *cmp.Or(amount, new(current.GetAmountMinor())),
	}, err
}

// thresholdsOf parses --alert-below. It returns the lowest threshold, or 0 for none, and the others.
func thresholdsOf(texts []string, currency string) (lowest int64, more []int64, _ error) {
	var all []int64
	for _, text := range texts {
		threshold, err := terminal.ParseMajor("--alert-below", text, currency)
		if err != nil {
			return 0, nil, cli.Usage(err)
		}
		if threshold != 0 && !slices.Contains(all, threshold) {
			all = append(all, threshold)
		}
	}

	slices.Sort(all)
	switch most := 1 + len(ledger.MoreAlerts{}); {
	case len(all) > most:
		return 0, nil, cli.Usagef("--alert-below has %d amounts (allowed: up to %d)", len(all), most)
	case len(all) == 0:
		return 0, nil, nil
	}
	return all[0], all[1:], nil
}

func walletPolicyText(w *cofferv1.Wallet) string {
	p := w.GetPolicy()
	money := func(amount int64) string { return terminal.Money(amount, w.GetCurrency()) }

	debtCap := "no debt cap"
	if display.CapsDebt(p) {
		debtCap = "debt cap " + money(p.GetDebtCapMinor())
	}

	lines := []string{fmt.Sprintf("overdraft %s, %s, late settle %s, maximum hold lifetime %s", money(p.GetOverdraftMinor()), debtCap,
		terminal.Enum(p.GetLateSettle(), "LATE_COMMIT_"), terminal.Duration(p.GetMaxLifetime().AsDuration()))}

	if grace := p.GetRefundGrace().AsDuration(); grace > 0 {
		lines = append(lines, "refunds to expired grants last "+terminal.Duration(grace))
	}
	if over := p.GetOverCommit(); over != nil {
		lines = append(lines, fmt.Sprintf("a settlement may exceed its hold by %d%% or %s", over.GetPercent(), money(over.GetAmountMinor())))
	}
	if !p.GetSettleIntoDebt() {
		lines = append(lines, "a settlement above its hold must fit the overdraft")
	}
	if thresholds := display.Thresholds(p, money); len(thresholds) > 0 {
		lines = append(lines, "alerts below "+strings.Join(thresholds, ", "))
	}
	return strings.Join(lines, "\n")
}
