package console

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// labeledText is a label and its formatted value.
type labeledText struct{ Name, Text string }

// benefit provides the amounts of a reservation or of a command's outcome.
type benefit interface {
	GetHeldMinor() int64
	GetCommittedMinor() int64
	GetReversedMinor() int64
}

// benefitAmounts returns a benefit's held, spent and refunded amounts.
func benefitAmounts(b benefit, currency string) []labeledText {
	return []labeledText{
		{"Held", money.Text(b.GetHeldMinor(), currency)},
		{"Spent", money.Text(b.GetCommittedMinor(), currency)},
		{"Refunded", money.Text(b.GetReversedMinor(), currency)},
	}
}

// budgetValues returns all budget values that commands can change, in a fixed order.
func (v *visit) budgetValues(b *cofferv1.Budget) []labeledText {
	return append([]labeledText{
		{"Available in " + v.NameOf(b.GetBudget()), money.Text(b.GetBalances().GetAvailableMinor(), b.GetCurrency())},
		{"Funded", money.Text(b.GetBalances().GetFundedMinor(), b.GetCurrency())},
		{"State", budgetState(b)},
		{"Buckets", strconv.FormatUint(uint64(b.GetBuckets()), 10)},
		{"Limits", cmp.Or(strings.Join(b.GetLimits(), ", "), "none")},
		{"Discount", cmp.Or(discount.Describe(b.GetDiscount(), b.GetCurrency()), "none")},
	}, budgetSettings(b, v.zone)...)
}

// lateCommitLabels describes the late commit policies, indexed by enum value.
var lateCommitLabels = []string{"", "is refused", "reclaims the funds, if available", "opens a case for review"}

// budgetSettings returns a budget's settings in a fixed order. Unset ones have empty text.
func budgetSettings(b *cofferv1.Budget, zone *time.Location) []labeledText {
	p, a := b.GetPolicy(), b.GetAlerts()
	overCommit, whenBucketShort, whenUnavailable, freezesWhen := percent(p.GetOverCommit().GetPercent()), "", "", "its balances and ledger disagree"
	if p.GetRisk() == cofferv1.RiskClass_RISK_CLASS_STRICT {
		freezesWhen += ", or an order is held twice, or paid and not spent"
	}
	if v := p.GetOverCommit().GetAmountMinor(); v > 0 {
		overCommit = strings.TrimPrefix(overCommit+" or "+money.Text(v, b.GetCurrency()), " or ")
	}
	if p.GetExhaustion() == cofferv1.Exhaustion_EXHAUSTION_STRICT {
		whenBucketShort = "is refused"
	}
	if p.GetOnUnavailable() == cofferv1.OnUnavailable_ON_UNAVAILABLE_SKIP_BENEFIT {
		whenUnavailable = "proceed without the benefit"
	}
	return []labeledText{
		{"New orders from", displayTime(b.GetStartTime(), zone)},
		{"New orders until", displayTime(b.GetEndTime(), zone)},
		{"Alert when spent or held", percent(a.GetSpentPercent())},
		{"Alert before funds run out", compactDuration(a.GetDryWithin().AsDuration())},
		{"A payment after the hold expires", lateCommitLabels[max(1, p.GetLateCommit())]},
		{"An order may exceed its hold by", overCommit},
		{"A hold lasts at most", formatDuration(p.GetMaxLifetime().AsDuration())},
		{"An order that its own part of the funds cannot pay", whenBucketShort},
		{"While the store is unavailable, orders", whenUnavailable},
		{"It freezes automatically when", freezesWhen},
		{"After closing, refunds go to", p.GetReversalSink()},
		{"Name", b.GetDisplayName()},
	}
}

// percent formats a percentage, or returns "" for 0.
func percent[T int32 | uint32 | int64](n T) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d %%", n)
}

// compactDuration formats d compactly, such as 1h30m, or returns "" for 0.
func compactDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}

// historyRow is a budget change formatted for display.
type historyRow struct {
	*cofferv1.BudgetChange
	Fields []change
}

// settingLabels maps the API names of budget fields to their labels in forms, where the two differ.
var settingLabels = map[string]string{
	"display_name": "Name", "start_time": "New orders from", "end_time": "New orders until", "late_commit": "A payment after the hold expires",
	"alert_spent_percent": "Alert at percent spent or held", "alert_dry_within": "Alert before funds run out",
	storedAutomatic: "Automatic",
}

func historyRows(changes []*cofferv1.BudgetChange, currency string) []historyRow {
	out := make([]historyRow, len(changes))
	for i, c := range changes {
		out[i].BudgetChange = c
		for _, f := range c.GetFields() {
			// The row names the action instead. An unfrozen campaign is stored as open, although it may have ended.
			if f.GetField() == "state" {
				continue
			}

			name := strings.TrimPrefix(f.GetField(), "policy.")
			withoutUnit := strings.TrimSuffix(strings.TrimSuffix(name, "_ms"), "_minor")
			out[i].Fields = append(out[i].Fields, change{
				cmp.Or(settingLabels[withoutUnit], strings.NewReplacer("_", " ", ".", " ").Replace(withoutUnit)), formatSetting(name, f.GetFrom(), currency), formatSetting(name, f.GetTo(), currency),
			})
		}
	}
	return out
}

// formatSetting formats a budget field's value according to the unit in its name.
func formatSetting(name, value, currency string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	switch {
	case value == "" || value == "0":
		return "none"
	case name == storedDiscount:
		return storedOfferText(value, currency)
	case name == storedAutomatic:
		return map[string]string{"true": "yes", "false": "no"}[value]
	case name == "late_commit":
		return cmp.Or(lateCommitLabels[cofferv1.LateCommit_value["LATE_COMMIT_"+value]], value)
	case name == "limits":
		return strings.ReplaceAll(value, ",", ", ")
	case err == nil && strings.HasSuffix(name, "_ms"):
		return compactDuration(time.Duration(n) * time.Millisecond)
	case err == nil && strings.HasSuffix(name, "_minor"):
		return money.Text(n, currency)
	}
	return value
}
