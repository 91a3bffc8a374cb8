package convert

import (
	"cmp"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// IsFalse reports whether an optional flag is stated as false.
func IsFalse(flag *bool) bool { return flag != nil && !*flag }

// statedZerosOf returns those of a wallet's optional settings that a request states as 0 or false.
func statedZerosOf(debtCap *int64, over *cofferv1.OverCommit, settleIntoDebt *bool) (zeros ledger.StatedZeros) {
	if debtCap != nil && *debtCap == 0 {
		zeros |= ledger.ZeroDebtCap
	}
	if over != nil && over.GetPercent() == 0 && over.GetAmountMinor() == 0 {
		zeros |= ledger.ZeroOverCommit
	}
	if IsFalse(settleIntoDebt) {
		zeros |= ledger.ZeroSettleIntoDebt
	}
	return zeros
}

// walletPolicyOf converts the policy of a new wallet, which may be nil.
func walletPolicyOf(m *cofferv1.WalletPolicy) (ledger.Policy, *ledger.Rejection) {
	m = cmp.Or(m, &cofferv1.WalletPolicy{})
	p := ledger.Policy{
		LateCommit: ledger.LateReclaim, Overdraft: m.GetOverdraftMinor(), DebtCap: m.GetDebtCapMinor(),
		AlertBelow: m.GetAlertBelowMinor(), SettleIntoDebt: m.GetSettleIntoDebt(),
		OverCommit: ledger.OverCommit{Percent: m.GetOverCommit().GetPercent(), Amount: m.GetOverCommit().GetAmountMinor()},
		Zeros:      statedZerosOf(m.DebtCapMinor, m.GetOverCommit(), m.SettleIntoDebt),
	}
	if late := m.GetLateSettle(); late != cofferv1.LateCommit_LATE_COMMIT_UNSPECIFIED {
		p.LateCommit = lateCommits.From(late)
	}

	var badGrace, badLifetime, badAlerts *ledger.Rejection
	p.RefundGrace, badGrace = DurationOf("policy.refund_grace", m.GetRefundGrace())
	p.MaxLifetime, badLifetime = DurationOf("policy.max_lifetime", m.GetMaxLifetime())
	p.MoreAlerts, badAlerts = ledger.NewMoreAlerts(m.GetMoreAlertsBelowMinor())
	return p, cmp.Or(badGrace, badLifetime, badAlerts)
}

// walletPolicyMessage converts a wallet's policy. It leaves out the bounds that the wallet does not have.
func walletPolicyMessage(b *ledger.Budget) *cofferv1.WalletPolicy {
	p, common := &b.Policy, policyOf(&b.Policy)
	m := &cofferv1.WalletPolicy{
		OverdraftMinor: p.Overdraft, SettleIntoDebt: new(p.SettleIntoDebt || p.SettlesIntoDebt()),
		LateSettle: common.GetLateCommit(), MaxLifetime: common.GetMaxLifetime(), RefundGrace: durationpb.New(p.RefundGrace),
		AlertBelowMinor: p.AlertBelow, MoreAlertsBelowMinor: p.MoreAlerts.List(),
	}

	if b.CapsDebt() {
		m.DebtCapMinor = new(p.Debt())
	}
	if p.BoundsSettlements() {
		m.OverCommit = common.GetOverCommit()
	}
	return m
}

// UpdateWalletOf converts an UpdateWallet request to a command.
func UpdateWalletOf(tenant string, m *cofferv1.UpdateWalletRequest) (ledger.Command, *ledger.Rejection) {
	c, r := UpdateOf(tenant, &cofferv1.UpdateBudgetRequest{
		Budget: m.GetWallet(), IdempotencyKey: m.GetIdempotencyKey(), Limits: m.GetLimits(),
		Policy: &cofferv1.BudgetPolicy{OverCommit: m.GetOverCommit(), LateCommit: m.GetLateSettle(), MaxLifetime: m.GetMaxLifetime()},
	})

	c.ExpectedVersion = m.ExpectedVersion

	p := &c.Policy
	p.Overdraft, p.DebtCap, p.AlertBelow = m.GetOverdraftMinor(), m.GetDebtCapMinor(), m.GetAlertBelowMinor()
	p.SettleIntoDebt, p.Zeros = m.GetSettleIntoDebt(), statedZerosOf(m.DebtCapMinor, m.GetOverCommit(), m.SettleIntoDebt)

	var badGrace, badAlerts, contradiction *ledger.Rejection
	p.RefundGrace, badGrace = DurationOf("refund_grace", m.GetRefundGrace())
	p.MoreAlerts, badAlerts = ledger.NewMoreAlerts(m.GetMoreAlerts().GetBelowMinor())
	if m.GetClearDebtCap() && m.DebtCapMinor != nil {
		contradiction = ledger.Invalid("clear_debt_cap", "true", "either debt_cap_minor or clear_debt_cap", "cannot be combined with debt_cap_minor")
	}

	for field, isSet := range map[ledger.Changes]bool{
		ledger.ChangeOverdraft:      m.OverdraftMinor != nil,
		ledger.ChangeDebtCap:        m.DebtCapMinor != nil || m.GetClearDebtCap(),
		ledger.ChangeSettleIntoDebt: m.SettleIntoDebt != nil,
		ledger.ChangeRefundGrace:    m.GetRefundGrace() != nil,
		ledger.ChangeAlertBelow:     m.AlertBelowMinor != nil,
		ledger.ChangeMoreAlerts:     m.GetMoreAlerts() != nil,
	} {
		if isSet {
			c.Changes |= field
		}
	}
	return c, cmp.Or(r, badGrace, badAlerts, contradiction)
}
