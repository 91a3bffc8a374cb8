package ledger

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// maxChargeBytes bounds the allocations of an attempt, and leaves room in its row for their return.
const maxChargeBytes = 32 << 10

// withOwner returns the view of a command on a merged wallet, which pays with its successor's credits and under that
// wallet's limits on debt. For other buckets it returns v.
func (v *View) withOwner() *View {
	if v.Wallets == nil || v.Bucket.MergedInto().IsZero() {
		return v
	}

	w := v.beginWallet()
	owner := w.wallet(w.lots.Owner(w.home.name))

	merged, budget := *v, *v.Budget
	budget.Policy.Overdraft, budget.Policy.DebtCap = owner.budget.Policy.Overdraft, owner.budget.Policy.DebtCap
	budget.Policy.SettleIntoDebt = owner.budget.Policy.SettleIntoDebt
	budget.Policy.copyZeros(&owner.budget.Policy, ZeroDebtCap|ZeroSettleIntoDebt)
	merged.Budget, merged.owner = &budget, &owner.Bucket

	// In store format 4, a merged wallet could go into debt under its own limits, which may exceed its successor's.
	if debt := v.Bucket.Debt(); debt > v.Bucket.Wallet.MaxDebt {
		indebted := *v.Bucket
		indebted.Wallet = v.Bucket.Wallet.clone()
		indebted.Wallet.MaxDebt = debt
		merged.Bucket = &indebted
	}
	return &merged
}

func (v *View) beginWallet() *walletTx {
	w := beginWallet(v.Wallets, v.Budget, v.Bucket, v.Now)
	w.lots.BackupEnd = v.BackupEnd
	return w
}

// takingBack returns the view of a command that takes again an amount that the attempt has returned. Credits that have
// expired since then count as available.
func (v *View) takingBack(c *Command, a *Attempt, amount int64) *View {
	if v.Wallets == nil {
		return v
	}

	cause := lots.Cause{Hold: true}
	switch {
	case c.Op == OpReinstate:
		cause = lots.Cause{Refund: c.ID}
	case c.Op == OpReclaimCharge && a.State == StateReversed:
		cause = lots.Cause{}
	}

	retaking, trial := *v, *a
	trial.Charge = a.Charge.Clone()
	retaking.retaken, retaking.formerDebt = &cause, v.payer().Debt()
	if r := trial.Charge.Returned(cause); r != nil {
		retaking.formerDebt = max(retaking.formerDebt, r.DebtBefore)
	}

	w := v.beginWallet()
	retaking.ineligible += v.excused // the trial counts those that it needs
	retaking.excused = 0
	retaking.ineligible -= w.takeBack(&trial, cause, amount, v.kind)

	// A debt that the return cancelled is owed again, even beside restricted credits that could pay for a new charge.
	if debt := w.lots.Debt(w.lots.Owner(w.home.name)); debt > 0 {
		covered := amount - debt
		retaking.ineligible = max(retaking.ineligible, v.Bucket.Available-covered)
	}
	return &retaking
}

func (w *walletTx) takeBack(a *Attempt, cause lots.Cause, amount int64, kind string) (restored int64) {
	w.mayExceedDebt = true
	w.adoptReturn(a, cause, amount)
	return w.lots.TakeBack(w.home.name, a.Charge, cause, amount, kind)
}

// payWithLots is [View.pay] for an entry that changes the available balance of a wallet with lots, or its books.
func (v *View) payWithLots(c *Command, d *Decision, rc *Receipt) (r *Rejection) {
	a, en := d.Attempt, d.Entry
	w, change := v.beginWallet(), en.Delta.Available
	w.correlation = en.Correlation
	w.mayExceedDebt = c.billsFinishedWork() && v.hasNoDebtCap()
	a.Charge = a.Charge.Clone()

	switch {
	case change == 0: // held credits are spent
	case change > 0:
		rc.Outcome.Expired = w.giveBack(c, a, en)
	case v.retaken != nil:
		w.takeBack(a, *v.retaken, -change, v.kind)
	default:
		a.Charge.Forget(lots.Cause{Hold: true}, -change) // a raised hold replaces what an earlier revision returned
		w.lots.Spend(w.home.name, a.Charge, -change, v.kind)
	}
	if change < 0 && (len(a.Charge.Allocations) > MaxGrantsPerCharge || v.retaken == nil && a.Charge.Size() > maxChargeBytes) {
		return tooManyGrants(-change)
	}

	w.lots.Reclassify(w.home.name, v.Row.Attempt(a.Number).usage(v.Row.Key), a.usage(v.Row.Key))

	b := w.beginBooking("")
	rc.Grants = b.paid()
	rc.Overdrawn = max(0, w.lots.Debt(w.lots.Owner(w.home.name))-v.payer().Debt())
	if a.CommitSeq == v.Bucket.Seq+1 { // other entries may precede the command's own
		a.CommitSeq = w.home.Seq + 1
	}
	w.appendEntry(w.home, en)
	b.end()

	d.Lots, r = w.finish()
	return r
}

// giveBack returns the credits of a refund, release or expiry, and how many of them have expired.
func (w *walletTx) giveBack(c *Command, a *Attempt, en *Entry) (expired int64) {
	amount := en.Delta.Available
	w.adoptPayers(a, amount)

	giveBack := w.lots.Return
	if c.Op == OpReverse {
		giveBack = w.lots.RefundPurchase
	}
	record, expired := giveBack(w.home.name, a.Charge, amount)

	// Nothing undoes a partial refund of a charge, or takes what a final commit has left of its hold.
	final := c.partialRefund() || en.Type == EntryCommit || en.Type == EntrySettle
	switch {
	case final:
	case en.Delta.Reversed > 0:
		a.Charge.Remember(lots.Cause{Refund: c.ID}, record)
	default:
		a.Charge.Remember(lots.Cause{Hold: true}, record)
	}
	return expired
}

// voidedWhileHeld returns how much of an amount that a commit has just spent leads to an open debt, because its grant was
// voided.
func (v *View) voidedWhileHeld(a *Attempt, amount int64) (voided int64) {
	stored := v.Row.Attempt(a.Number)
	if v.Wallets == nil || stored.Charge == nil || v.payer().Debt() == 0 {
		return 0
	}

	// A trial return follows the units, and reaches debts first.
	w, trial := v.beginWallet(), *stored
	trial.Charge = stored.Charge.Clone()
	amount = min(amount, stored.Leg.Held)
	w.adoptPayers(&trial, amount)
	record, _ := w.lots.Return(w.home.name, trial.Charge, amount)

	for _, part := range record.Parts {
		if first, last := part.Path[0], part.Path[len(part.Path)-1]; !first.IsDebt && last.IsDebt {
			voided += part.Amount
		}
	}
	return voided
}

// maySpanTooManyGrants reports whether a new hold that has passed its checks could still get [tooManyGrants].
func (v *View) maySpanTooManyGrants() bool {
	// So many allocations are within both MaxGrantsPerCharge and maxChargeBytes, whatever their names.
	const fewGrants = 16

	if v.Wallets == nil {
		return false
	}
	own := v.payer().Lots
	return own == nil || len(own.Queue) > 0 || len(own.Lots) > fewGrants
}

func tooManyGrants(amount int64) *Rejection {
	return &Rejection{
		Code: OperationLimit, Field: "amount_minor", Value: itoa(amount), Limit: fmt.Sprintf("%d grants", MaxGrantsPerCharge),
		Message: "would draw on too many grants", Instead: "split it into smaller charges",
	}
}

// TouchLots asks v.Wallets for the rows that a later command may need if it returns the attempt's credits, or takes them
// again. A batch can thus read the rows of all its commands together.
func TouchLots(v *View, a *Attempt) {
	w, trial := v.beginWallet(), *a
	trial.Charge = a.Charge.Clone()
	w.adoptPayers(&trial, a.Leg.taken())
	w.lots.Return(w.home.name, trial.Charge, a.Leg.taken())

	w, trial.Charge = v.beginWallet(), a.Charge.Clone()
	w.adoptReturn(&trial, lots.Cause{Hold: true}, a.Leg.Amount)
	for _, r := range trial.Charge.Clone().Returns {
		w.lots.TakeBack(w.home.name, trial.Charge, r.Cause, r.Amount(), "")
	}
}

// taken returns what the leg holds or has spent.
func (l *Leg) taken() int64 { return l.Held + l.Committed - l.Reversed }
