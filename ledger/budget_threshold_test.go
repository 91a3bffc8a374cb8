package ledger

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestReached(t *testing.T) {
	b := &Budget{ID: BudgetID{Tenant: "t1", Key: "spring"}, Policy: Policy{AlertSpent: 80, AlertDry: 2 * time.Hour}}
	for _, tc := range []struct {
		funded, available int64
		rate              float64
		want              string
	}{
		{100, 21, 0, ""},
		{100, 20, 0, "spent:80"},
		{100, 0, 0, "spent:80"},
		{0, 0, 0, ""},
		{MaxSum, MaxSum / 10 * 3, 0, ""},
		{72001, 72001, 10, ""},
		{72000, 72000, 10, "dry:2h0m0s"},
		{100, 10, 1, "spent:80 dry:2h0m0s"},
	} {
		if got := strings.Join(b.Reached(Balances{Funded: tc.funded, Available: tc.available}, tc.rate), " "); got != tc.want {
			t.Errorf("%d of %d at %g a second: %q, want %q", tc.available, tc.funded, tc.rate, got, tc.want)
		}
	}
	c := ThresholdCommand(b.ID, "dry:2h0m0s", 100)
	if c.Validate() != nil || CheckCallersKey(c.ID) == nil || ThresholdOf(c.ID) != "dry:2h0m0s" {
		t.Errorf("%+v says %q", c, ThresholdOf(c.ID))
	}
}

// Each bit of Changes copies only its own field, and uses the field's request name.
func TestChangesAreFields(t *testing.T) {
	full := &Budget{Limits: []string{"a", "b"}, Policy: Policy{
		LateCommit: LateCase, Exhaustion: Strict, OnUnavailable: SkipBenefit, OverCommit: OverCommit{Percent: 1, Amount: 2}, ReversalSink: BudgetID{Key: "s"},
		MaxLifetime: time.Hour, DisplayName: "n", Starts: start, Ends: start.Add(1), AlertSpent: 3, AlertDry: time.Minute, Risk: RiskStrict, Retention: time.Hour, Region: "eu",
		Overdraft: 4, DebtCap: 5, RefundGrace: time.Second, AlertBelow: 6, SettleIntoDebt: true, Discount: `{"percent":10}`, Automatic: true,
		MoreAlerts: &MoreAlerts{7},
	}}
	named := map[Changes]string{
		ChangeLateCommit: "policy.late_commit", ChangeExhaustion: "policy.exhaustion", ChangeOnUnavailable: "policy.on_unavailable",
		changeOverCommitPercent: "policy.over_commit.percent", changeOverCommitAmount: "policy.over_commit.amount_minor",
		ChangeReversalSink: "policy.reversal_sink", ChangeMaxLifetime: "policy.max_lifetime_ms", ChangeLimits: "limits", ChangeDisplayName: "display_name",
		ChangeStarts: "start_time", ChangeEnds: "end_time", ChangeAlertSpent: "alert_spent_percent", ChangeAlertDry: "alert_dry_within_ms",
		ChangeRisk: "policy.risk", ChangeRetention: "policy.retention_ms", ChangeRegion: "policy.region",
		ChangeOverdraft: "policy.overdraft_minor", ChangeDebtCap: "policy.debt_cap_minor", ChangeRefundGrace: "policy.refund_grace_ms",
		ChangeAlertBelow: "policy.alert_below_minor", ChangeSettleIntoDebt: "policy.settle_into_debt",
		changeDiscountText: "discount", changeAutomatic: "discount.automatic", ChangeMoreAlerts: "policy.more_alerts_below_minor",
	}
	if len(named) != len(budgetFields) {
		t.Fatalf("%d changes for %d fields", len(named), len(budgetFields))
	}
	none := new(Budget).Texts()
	for i, f := range budgetFields {
		if named[1<<i] != f.name {
			t.Errorf("bit %d is %q, its field %s", i, named[1<<i], f.name)
		}
		var b Budget
		f.copy(&b, full)
		want := slices.Clone(none)
		want[i] = full.Texts()[i]
		if got := b.Texts(); !slices.Equal(got, want) || want[i] == none[i] {
			t.Errorf("%s copies %q, want %q", f.name, got, want)
		}
	}
}
