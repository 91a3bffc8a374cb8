package ledger

import "slices"

// WalletState holds a wallet's plans, grant amendments and historical debt limits. A stored value is never modified;
// decisions change a copy.
type WalletState struct {
	Plans []Plan
	// Amendments lists the amended grants, oldest first.
	Amendments []Amendment
	// MaxDebt and MaxOverdraft are the largest debt and overdraft that were ever allowed. Audits check past entries
	// against them, because the current policy may be stricter.
	MaxDebt, MaxOverdraft int64
	// Periods lists the latest periods of plans that roll over, were changed or were voided, oldest first.
	Periods []PlanPeriod
	// MergedInto names the wallet that takes over all credits of this one, or is empty.
	MergedInto string
	// Repayments lists the credits that have repaid debt, oldest first.
	Repayments []Repayment
	// Conversion is set once the wallet has lots. Amendments, Periods and Repayments then describe only earlier events.
	Conversion Conversion
	Held       HeldCredits
	Alerted    Alerted
}

// clone returns a copy that may be modified. w may be nil.
func (w *WalletState) clone() *WalletState {
	if w == nil {
		return &WalletState{}
	}

	state := *w.withOwnPeriods()
	state.Plans, state.Amendments = slices.Clone(state.Plans), slices.Clone(state.Amendments)
	return &state
}

// Plans returns the wallet's recurring and scheduled grants. The caller must not modify them.
func (b *Bucket) Plans() []Plan {
	if b.Wallet == nil {
		return nil
	}
	return b.Wallet.Plans
}

// Floor returns the lowest available balance that any policy has ever allowed for the bucket, given the floor of the
// current policy.
func (b *Bucket) Floor(currentFloor int64) int64 {
	if b.Wallet == nil {
		return currentFloor
	}
	return min(currentFloor, -b.Wallet.MaxDebt)
}

// Overdraft returns the largest overdraft that any policy has ever allowed for the wallet, given the overdraft of the
// current policy.
func (b *Bucket) Overdraft(currentOverdraft int64) int64 {
	if b.Wallet == nil {
		return currentOverdraft
	}
	return max(currentOverdraft, b.Wallet.MaxOverdraft)
}

// editWallet returns a copy of the wallet that owns its state, for a decision that changes no lots.
func editWallet(v *BudgetView) *Bucket {
	b := *v.Buckets[0]
	b.Grants = append([]Grant{}, b.Grants...) // a row without this list cannot store the state
	b.Wallet = b.Wallet.clone()
	return &b
}

// savePlans completes a decision that has changed the plans of b, a result of editWallet. grantSeq may be 0.
func savePlans(v *BudgetView, c *Command, b *Bucket, grantSeq uint64) BudgetDecision {
	en := Entry{
		Seq: b.Seq + 1, Type: EntrySchedule, After: b.Balances,
		RefersTo: grantSeq, Cause: c.ID, Correlation: fundsCorrelation(c.Correlation, false),
	}
	d := BudgetDecision{Entries: []BucketEntry{{Bucket: b.ID, Entry: en}}, Grants: b.Grants, Wallet: b.Wallet}

	after := *v
	after.Buckets = []*Bucket{b}
	d.finish(&after, c, v.Budget, b.Balances)
	return d
}

// walletChanges are the fields that only a wallet can update.
const walletChanges = ChangeOverdraft | ChangeDebtCap | ChangeRefundGrace | ChangeAlertBelow | ChangeSettleIntoDebt | ChangeMoreAlerts

// updateWallet completes an UPDATE that changes wallet fields, given the budget with the new values. A lower overdraft
// or debt cap applies to new charges; existing debt stays.
func updateWallet(v *BudgetView, c *Command, updated *Budget) BudgetDecision {
	if updated.Kind != KindWallet {
		return BudgetDecision{Rejection: notAWallet(updated)}
	}
	if r := (&Command{Kind: KindWallet, Buckets: 1, Policy: updated.Policy}).validateKind(); r != nil {
		return BudgetDecision{Rejection: r}
	}
	b := editWallet(v)
	for _, p := range []*Policy{&v.Budget.Policy, &updated.Policy} {
		b.Wallet.MaxDebt, b.Wallet.MaxOverdraft = max(b.Wallet.MaxDebt, p.Debt()), max(b.Wallet.MaxOverdraft, p.Overdraft)
	}
	d := appendMarker(v, c, EntryUpdate, updated)
	d.Wallet, d.Grants = b.Wallet, b.Grants
	return d
}

func notAWallet(b *Budget) *Rejection {
	return &Rejection{
		Code: BudgetKindMismatch, Field: "wallet", Value: b.ID.String(), Limit: "a budget of kind WALLET", Message: "is of kind " + b.Kind.String(),
	}
}
