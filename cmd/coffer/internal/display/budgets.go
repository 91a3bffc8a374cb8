package display

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// Noun returns what sentences call a budget: "campaign" in the text of that command, and otherwise "budget".
func Noun(c *cli.Context) string {
	if c.Command == "campaign" && !c.JSON {
		return "campaign"
	}
	return "budget"
}

// BudgetTable prints budgets with their balances.
func BudgetTable(c *cli.Context, list []*cofferv1.Budget) {
	t := c.Table([]string{"budget", "state", "buckets", "funded", "available", "reserved", "committed", "reversed", "currency"},
		"buckets", "funded", "available", "reserved", "committed", "reversed")
	for _, b := range list {
		m := b.GetBalances()
		cur := b.GetCurrency()
		t.Row(b.GetBudget(), budgetState(b), b.GetBuckets(),
			terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur), terminal.Major(m.GetReservedMinor(), cur),
			terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur), cur)
	}
	t.Print()
}

// State returns the STATE column of a campaign, wallet or code. It is its availability, unless the response has none.
func State(availability cofferv1.Availability, own string) string {
	if availability == cofferv1.Availability_AVAILABILITY_UNSPECIFIED {
		return own
	}
	return terminal.Enum(availability, "AVAILABILITY_")
}

func budgetState(b *cofferv1.Budget) string {
	return State(b.GetAvailability(), terminal.Enum(b.GetState(), "BUDGET_STATE_"))
}

// CodeState returns the STATE column of a code or gift card.
func CodeState(m *cofferv1.Coupon) string {
	return State(m.GetAvailability(), terminal.Enum(m.GetState(), "CODE_STATE_"))
}

// PolicyText formats a budget's policy on three or four lines.
func PolicyText(c *cli.Context, p *cofferv1.BudgetPolicy, currency string) string {
	var over []string
	if v := p.GetOverCommit().GetPercent(); v != 0 {
		over = append(over, fmt.Sprintf("%d %%", v))
	}
	if v := p.GetOverCommit().GetAmountMinor(); v != 0 {
		over = append(over, terminal.Money(v, currency))
	}
	suffix := ""
	if len(over) == 2 {
		suffix = ", whichever is larger"
	}
	if len(over) == 0 {
		over = []string{"none"}
	}
	sink := "this " + Noun(c)
	if p.GetReversalSink() != "" {
		sink = Noun(c) + " " + p.GetReversalSink()
	}
	retention := ""
	if d := p.GetRetention(); d != nil {
		retention = "\nentries and settled orders are archived after " + terminal.Duration(d.AsDuration())
	}
	share := ""
	if p.GetRegion() != "" {
		share = ", the share of region " + p.GetRegion()
	}
	return fmt.Sprintf("late commit %s, exhaustion %s, on unavailable %s\nover-commit %s, maximum hold lifetime %s\nrefunds once it is closed go to %s, risk class %s",
		terminal.Enum(p.GetLateCommit(), "LATE_COMMIT_"), terminal.Enum(p.GetExhaustion(), "EXHAUSTION_"),
		terminal.Enum(p.GetOnUnavailable(), "ON_UNAVAILABLE_"), strings.Join(over, " or ")+suffix, terminal.Duration(p.GetMaxLifetime().AsDuration()), sink,
		terminal.Enum(p.GetRisk(), "RISK_CLASS_")) + share + retention
}

// DiscountText formats the discount of a campaign that has one.
func DiscountText(b *cofferv1.Budget) string {
	return "discount: " + discount.Describe(b.GetDiscount(), b.GetCurrency())
}

// SettingsText formats a budget's name, schedule, alerts and version on one line, and any discount on another.
func SettingsText(b *cofferv1.Budget) string {
	var text []string
	if b.GetDisplayName() != "" {
		text = append(text, b.GetDisplayName())
	}
	if b.GetStartTime() != nil {
		text = append(text, "starts "+terminal.Timestamp(b.GetStartTime()))
	}
	if b.GetEndTime() != nil {
		text = append(text, "ends "+terminal.Timestamp(b.GetEndTime()))
	}
	if n := b.GetAlerts().GetSpentPercent(); n != 0 {
		text = append(text, fmt.Sprintf("alert when %d %% is spent", n))
	}
	if d := b.GetAlerts().GetDryWithin().AsDuration(); d != 0 {
		text = append(text, "alert when it will be exhausted within "+terminal.Duration(d))
	}

	settings := strings.Join(append(text, fmt.Sprintf("version %d", b.GetVersion())), ", ")
	if b.GetDiscount() != nil {
		settings += "\n" + DiscountText(b)
	}
	return settings
}

// BucketName formats a bucket number for a table cell.
func BucketName(n uint32, unallocated bool) string {
	if unallocated {
		return "unallocated"
	}
	return fmt.Sprint(n)
}

// LimitAmount formats v as money, or as a number of uses if currency is empty.
func LimitAmount(v int64, currency string) string {
	if currency == "" {
		return terminal.Count(v, "use")
	}
	return terminal.Money(v, currency)
}

// AttributesText formats attributes as sorted NAME=VALUE pairs.
func AttributesText(m map[string]string) string {
	out := make([]string, 0, len(m))
	for name, value := range m {
		out = append(out, name+"="+value)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

// PrintConfirmations prints which other regions have applied a change. It prints nothing if r is nil.
func PrintConfirmations(c *cli.Context, r *cofferv1.RegionConfirmations) {
	if r == nil || c.JSON {
		return
	}
	c.Printf("\n")
	if names := r.GetConfirmed(); len(names) > 0 {
		c.Printf("confirmed by %s\n", regionNames(names))
	}
	if names := r.GetUnconfirmed(); len(names) > 0 {
		c.Hintf("NOT confirmed by %s: the change does not apply there yet (coffer region list)\n", regionNames(names))
	}
}

func regionNames(names []string) string {
	if len(names) == 1 {
		return "region " + names[0]
	}
	return "regions " + strings.Join(names, ", ")
}
