package ledger

import (
	"bytes"
	"strconv"
	"strings"
)

// A wallet refuses finished work only where its policy says so. A setting that was left out is stored as 0 or false, so
// those values mean the default, and a stated one has a mark.

// StatedZeros is a set of a wallet's settings that were stated as 0 or false.
type StatedZeros uint8

// The settings whose zero value differs from their default. The bits are stored.
const (
	ZeroDebtCap StatedZeros = 1 << iota
	ZeroOverCommit
	ZeroSettleIntoDebt

	AllStatedZeros = ZeroDebtCap | ZeroOverCommit | ZeroSettleIntoDebt
)

// statedSuffix follows the canonical text of such a setting.
const statedSuffix = " (stated)"

func (p *Policy) markedText(setting StatedZeros, text string) string {
	if p.Zeros&setting != 0 {
		return text + statedSuffix
	}
	return text
}

func (p *Policy) debtCapText() string { return p.markedText(ZeroDebtCap, itoa(p.DebtCap)) }

func (p *Policy) settleIntoDebtText() string {
	return p.markedText(ZeroSettleIntoDebt, strconv.FormatBool(p.SettleIntoDebt))
}

// copyZeros gives some settings the marks that they have in another policy.
func (p *Policy) copyZeros(from *Policy, settings StatedZeros) {
	p.Zeros = p.Zeros&^settings | from.Zeros&settings
}

// withZero returns a field that includes its mark.
func (f budgetField) withZero(setting StatedZeros) budgetField {
	text := func(b *Budget) string { return b.Policy.markedText(setting, f.text(b)) }
	copyBoth := func(to, from *Budget) {
		f.copy(to, from)
		to.Policy.copyZeros(&from.Policy, setting)
	}
	return budgetField{f.name, text, copyBoth}
}

// asRecorded returns c, or c without its marks if that is the recorded request. Older receipts have neither stated zeros
// nor the removal of further alerts, and a program that has created its wallets with a debt cap of 0 must still be able to
// repeat that.
func (c *Command) asRecorded(request []byte) *Command {
	unmarked := *c
	unmarked.Policy.Zeros = 0
	if c.Policy.MoreAlerts == nil {
		unmarked.Changes &^= ChangeMoreAlerts
	}

	if bytes.Equal(unmarked.Canonical(), request) {
		return &unmarked
	}
	return c
}

// Debt returns the debt that a wallet's settings allow for finished work: the larger of DebtCap and Overdraft.
func (p *Policy) Debt() int64 { return max(p.Overdraft, p.DebtCap) }

// Floor returns the lowest available balance that the settings allow, which is 0 except for wallets. A wallet without a cap
// records its largest debt instead; see [Bucket.Floor].
func (p *Policy) Floor() int64 { return -p.Debt() }

// CapsDebt reports whether [Policy.Debt] bounds what a wallet owes for finished work.
//
// A call holds 200 of 1,000 credits, and costs 1,201. Its provider has been paid, so a refusal would only lose the bill. A
// wallet in a currency may be a gift card, whose holder nobody can bill, so it owes nothing unless its policy says so.
func (b *Budget) CapsDebt() bool {
	return b.Policy.DebtCap != 0 || b.Policy.Zeros&ZeroDebtCap != 0 || IsCurrency(b.Currency)
}

// BoundsSettlements reports whether OverCommit applies to a wallet's settlements, as it always does to orders.
func (p *Policy) BoundsSettlements() bool {
	return p.OverCommit != OverCommit{} || p.Zeros&ZeroOverCommit != 0
}

// SettlesIntoDebt reports whether a settlement above its hold may exceed the overdraft.
func (p *Policy) SettlesIntoDebt() bool { return p.Zeros&ZeroSettleIntoDebt == 0 }

// FirstZeros returns the marks that the budget was created with.
func (b *Budget) FirstZeros() (zeros StatedZeros) {
	for setting, field := range map[StatedZeros]string{
		ZeroDebtCap: "policy.debt_cap_minor", ZeroOverCommit: "policy.over_commit.amount_minor", ZeroSettleIntoDebt: "policy.settle_into_debt",
	} {
		if strings.HasSuffix(requestField(OpCreate, b.Definition, field), statedSuffix) {
			zeros |= setting
		}
	}
	return zeros
}

// hasNoDebtCap reports whether finished work may take the command's wallet into any debt.
func (v *View) hasNoDebtCap() bool { return !v.Budget.CapsDebt() }

// debtCap returns the most that the command's wallet may owe for finished work.
func (v *View) debtCap() int64 {
	if v.hasNoDebtCap() {
		return MaxSum
	}
	return v.Budget.Policy.Debt()
}

// overCommitLimit returns by how much a commit or settlement may exceed the hold of its attempt.
func (v *View) overCommitLimit(c *Command, a *Attempt) int64 {
	if c.Op == OpSettle && !v.Budget.Policy.BoundsSettlements() {
		return MaxSum
	}
	return v.Budget.Policy.OverCommit.Limit(a.Leg.Amount)
}

func (v *View) settlesIntoDebt(c *Command) bool {
	p := &v.Budget.Policy
	return c.Op == OpSettle && (p.SettleIntoDebt || p.SettlesIntoDebt())
}

// billsFinishedWork reports whether the command takes credits for work that is done.
func (c *Command) billsFinishedWork() bool {
	return c.Op == OpSettle || c.Op == OpReclaimCharge || c.Delivered
}
