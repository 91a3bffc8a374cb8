package display

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// walletFact is one thing that a dry run can change in a wallet.
type walletFact struct{ name, value string }

// previewWallets prints what a command would change in each wallet, if anything.
func previewWallets(c *cli.Context, changes []*cofferv1.WalletChange) {
	t, rows := c.Table([]string{"wallet", "changes", "before", "after"}), 0
	for _, change := range changes {
		// A wallet with many grants lists only some, so a grant that appears or disappears proves nothing.
		withGrants := !change.GetBefore().GetMoreGrants() && !change.GetAfter().GetMoreGrants()
		before, after := walletFacts(change.GetBefore(), withGrants), walletFacts(change.GetAfter(), withGrants)

		var shown []string
		for _, f := range slices.Concat(after, before) {
			from, to := valueOf(before, f.name), valueOf(after, f.name)
			if from != to && !slices.Contains(shown, f.name) {
				t.Row(change.GetAfter().GetWallet(), f.name, from, to)
				shown = append(shown, f.name)
			}
		}
		rows += len(shown)
	}

	if rows > 0 {
		c.Printf("\n")
		t.Print()
	}
}

// valueOf joins the values of the facts with a name, which several grants may share.
func valueOf(facts []walletFact, name string) string {
	var values []string
	for _, f := range facts {
		if f.name == name {
			values = append(values, f.value)
		}
	}
	return cmp.Or(strings.Join(values, "; "), "none")
}

// walletFacts describes a wallet, which is nil before its creation.
func walletFacts(w *cofferv1.Wallet, withGrants bool) []walletFact {
	if w == nil {
		return nil
	}

	major := func(amount int64) string { return terminal.Major(amount, w.GetCurrency()) }

	debtCap := "none"
	if CapsDebt(w.GetPolicy()) {
		debtCap = major(w.GetPolicy().GetDebtCapMinor())
	}

	facts := []walletFact{
		{"state", terminal.Enum(w.GetState(), "BUDGET_STATE_")},
		{"balance", major(w.GetBalanceMinor())},
		{"debt", major(w.GetDebtMinor())},
		{"held", major(w.GetHeldMinor())},
		{"overdraft", major(w.GetPolicy().GetOverdraftMinor())},
		{"debt cap", debtCap},
		{"settle into debt", strconv.FormatBool(w.GetPolicy().GetSettleIntoDebt())},
		{"refund grace", w.GetPolicy().GetRefundGrace().AsDuration().String()},
		{"alert below", cmp.Or(strings.Join(Thresholds(w.GetPolicy(), major), "; "), major(0))},
	}

	for _, g := range w.GetGrants() {
		if withGrants {
			facts = append(facts, walletFact{"grant " + g.GetGrant(), major(g.GetLeftMinor()) + timeText(" until ", g.GetExpireTime())})
		}
	}
	for _, g := range w.GetScheduledGrants() {
		period := timeText(" from ", g.GetStartTime()) + timeText(" until ", g.GetExpireTime())
		facts = append(facts, walletFact{"grant " + g.GetGrant(), OverageText(g) + major(g.GetAmountMinor()) + period})
	}
	for _, p := range w.GetPlans() {
		facts = append(facts, walletFact{"plan " + p.GetPlan(), planText(p, major)})
	}
	return facts
}

// CapsDebt reports whether a wallet has a debt cap.
func CapsDebt(p *cofferv1.WalletPolicy) bool { return p != nil && p.DebtCapMinor != nil }

// Thresholds formats the thresholds of a wallet's alerts, the highest first.
func Thresholds(p *cofferv1.WalletPolicy, format func(int64) string) (texts []string) {
	all := append([]int64{p.GetAlertBelowMinor()}, p.GetMoreAlertsBelowMinor()...)
	slices.Sort(all)

	for _, threshold := range slices.Backward(slices.Compact(all)) {
		if threshold != 0 {
			texts = append(texts, format(threshold))
		}
	}
	return texts
}

// OverageText returns the words before the amount of a scheduled grant, if that is only a maximum.
func OverageText(g *cofferv1.ScheduledGrant) string {
	if g.GetOverage() {
		return "overage up to "
	}
	return ""
}

func planText(p *cofferv1.WalletPlan, major func(int64) string) string {
	if p.GetNextGrantTime() == nil {
		return "ended"
	}

	text := major(p.GetAmountMinor()) + " a " + strings.ToLower(terminal.Enum(p.GetPeriod(), "PLAN_PERIOD_"))
	if p.GetFree() {
		text += ", free"
	}
	if p.GetPriority() != 0 {
		text += ", priority " + strconv.Itoa(int(p.GetPriority()))
	}
	if len(p.GetKinds()) > 0 {
		text += ", for " + strings.Join(p.GetKinds(), " and ")
	}
	if p.GetRolloverCapMinor() != 0 {
		text += ", rollover " + major(p.GetRolloverCapMinor())
	}

	text += timeText(", anchor ", p.GetAnchorTime()) + " in " + cmp.Or(p.GetTimeZone(), "UTC")
	return text + timeText(", next ", p.GetNextGrantTime()) + timeText(" and again ", p.GetShortPeriodEndTime()) + timeText(", until ", p.GetEndTime())
}

// timeText returns a time after some words, or "" if it is unset.
func timeText(words string, t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	return words + t.AsTime().Format(time.RFC3339)
}
