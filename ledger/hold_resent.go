package ledger

import (
	"slices"
	"time"
)

// Excuses reports whether the command may ignore the end of a hold, campaign, code or grant. For a resent command,
// nothing has run out since the end of the backup.
//
// A coupon of 10.00 is held until 14:45, the backup ends at 14:40:00, and the order ships at 14:40:01. Its payment is
// resent at 16:00, but it was not late, so it takes the 10.00 again. Funds, limits and uses are checked as always, so it
// gets nothing that another order has taken.
func (v *View) Excuses(end time.Time) bool {
	return !v.BackupEnd.IsZero() && end.After(v.BackupEnd) && !end.After(v.Now)
}

// excusesExpiry reports whether the command may ignore that the attempt's hold has expired.
func (v *View) excusesExpiry(a *Attempt) bool {
	// An overdue hold can be committed until Expire runs, so the time of that command counts.
	excused := func(rc Receipt) bool { return rc.Op == OpExpire && rc.Outcome.At.After(v.BackupEnd) }
	expired := a.State == StateExpired || a.Leg.Lapsed > 0
	return !v.BackupEnd.IsZero() && expired && slices.ContainsFunc(a.Receipts, excused)
}

// latePolicy returns the policy for a commit that the attempt's hold no longer covers.
func (v *View) latePolicy(a *Attempt) LateCommit {
	if v.excusesExpiry(a) {
		return LateReclaim
	}
	return v.Budget.Policy.LateCommit
}

// checkOpen rejects new spending if the budget is revoked, frozen, closed or outside its schedule.
func (v *View) checkOpen() *Rejection {
	r := v.Budget.checkOpen(v.Now)
	if r != nil && r.Code == BudgetEnded && v.Excuses(v.Budget.Policy.Ends) {
		return nil
	}
	return r
}

// withExcusedCredits returns a view in which the credits that have expired since the backup count as available.
func (v *View) withExcusedCredits() *View {
	if v.BackupEnd.IsZero() || v.Wallets == nil {
		return v
	}

	w, resent := v.beginWallet(), *v
	resent.excused = w.lots.Excused(w.home.name, v.kind)
	resent.ineligible -= resent.excused
	return &resent
}
