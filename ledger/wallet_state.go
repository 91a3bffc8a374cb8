package ledger

import (
	"slices"
	"time"
)

// MaxAmendments is the maximum length of [WalletState.Amendments].
const MaxAmendments = 2 * MaxGrants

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
}

// Amendment records that a grant's terms changed after it was created. The receipts of earlier charges still have the
// old terms, so refunds apply the amendment first.
type Amendment struct {
	// Seq identifies the grant.
	Seq uint64
	At  time.Time
	// Expires is the new expiry, or zero for none. It is ignored for a voided grant, which ends at the time At.
	Expires time.Time
	// Voided is set if the grant was voided, and Collected if its spent credits were also recovered.
	Voided, Collected bool
}

// expiry returns the amended expiry of g.
func (a *Amendment) expiry(g *Grant) time.Time {
	switch {
	case !a.Voided:
		return a.Expires
	case g.Expired(a.At):
		return g.Expires
	}
	return a.At
}

// Plans returns the wallet's recurring and scheduled grants. The caller must not modify them.
func (b *Bucket) Plans() []Plan {
	if b.Wallet == nil {
		return nil
	}
	return b.Wallet.Plans
}

// Amendment returns the amendment of the grant with the given Seq, or nil.
func (b *Bucket) Amendment(seq uint64) *Amendment {
	if b.Wallet != nil {
		for i := range b.Wallet.Amendments {
			if a := &b.Wallet.Amendments[i]; a.Seq == seq {
				return a
			}
		}
	}
	return nil
}

// amend records an amendment. If the list is full, it evicts the oldest amendment of a grant that the wallet no longer
// holds. b must be a working copy from editWallet.
func (b *Bucket) amend(a Amendment) {
	list := slices.DeleteFunc(b.Wallet.Amendments, func(o Amendment) bool { return o.Seq == a.Seq })
	if len(list) == MaxAmendments {
		i := max(0, slices.IndexFunc(list, func(o Amendment) bool { return !b.hasGrant(o.Seq) }))
		list = slices.Delete(list, i, i+1)
	}
	b.Wallet.Amendments = append(list, a)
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

// editWallet starts a decision that changes a wallet's grants and state. It returns the working copy to change.
func editWallet(v *BudgetView) (*walletDecision, *Bucket) {
	d := newWalletDecision(v)
	b, state := d.wallet[0], WalletState{}
	if b.Wallet != nil {
		state = *b.Wallet.withOwnPeriods()
		state.Plans, state.Amendments = slices.Clone(state.Plans), slices.Clone(state.Amendments)
	}
	b.Grants, b.Wallet, d.Wallet = append([]Grant{}, b.Grants...), &state, &state
	return d, b
}

// save completes a decision that editWallet started.
func (d *walletDecision) save(v *BudgetView, c *Command) BudgetDecision {
	slices.SortFunc(d.wallet[0].Grants, compareGrants)
	return d.end(v, c, d.wallet[0].Grants)
}

// record is like [walletDecision.add] but does not check the new balances. Use it only for an entry that the caller
// knows to be valid.
func (d *walletDecision) record(c *Command, t EntryType, amount int64, grantSeq uint64, cause string) {
	en := d.entry(c, t, amount, grantSeq, cause)
	en.After, _ = d.wallet[0].Add(en.Delta)
	d.Entries = append(d.Entries, d.wallet.add(0, en))
}

// walletChanges are the fields that only a wallet can update.
const walletChanges = ChangeOverdraft | ChangeDebtCap | ChangeRefundGrace | ChangeAlertBelow | ChangeSettleIntoDebt

// updateWallet completes an UPDATE that changes wallet fields, given the budget with the new values. A lower overdraft
// or debt cap applies to new charges; existing debt stays.
func updateWallet(v *BudgetView, c *Command, updated *Budget) BudgetDecision {
	if updated.Kind != KindWallet {
		return BudgetDecision{Rejection: notAWallet(updated)}
	}
	if r := (&Command{Kind: KindWallet, Buckets: 1, Policy: updated.Policy}).validateKind(); r != nil {
		return BudgetDecision{Rejection: r}
	}
	edit, b := editWallet(v)
	for _, p := range []*Policy{&v.Budget.Policy, &updated.Policy} {
		b.Wallet.MaxDebt, b.Wallet.MaxOverdraft = max(b.Wallet.MaxDebt, p.Debt()), max(b.Wallet.MaxOverdraft, p.Overdraft)
	}
	d := appendMarker(v, c, EntryUpdate, updated)
	d.Wallet, d.Grants, d.Lapsed = edit.Wallet, b.Grants, edit.Lapsed
	return d
}

func notAWallet(b *Budget) *Rejection {
	return &Rejection{
		Code: BudgetKindMismatch, Field: "wallet", Value: b.ID.String(), Limit: "a budget of kind WALLET", Message: "is of kind " + b.Kind.String(),
	}
}
