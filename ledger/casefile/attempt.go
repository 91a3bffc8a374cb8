package casefile

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// SubjectOf returns the case subject for an attempt: ORDER/BENEFIT, or JOB for a charge, followed by /NUMBER for
// attempts after the first.
func SubjectOf(k ledger.OrderKey, attempt uint32) string {
	s := k.String()
	if k.IsCharge() {
		s = k.Order
	}
	if attempt > 1 {
		s += fmt.Sprintf("/%d", attempt)
	}
	return s
}

// OfAttempt returns the case for an attempt whose money the ledger refused to take and has not taken since. That
// happens when a commit arrives too late, when a settlement is rejected, or when delivered work exceeds a wallet's debt
// limit. OfAttempt returns nil for any other attempt.
func OfAttempt(k ledger.OrderKey, a *ledger.Attempt) []Case {
	if a == nil || !a.CaseOpened {
		return nil
	}
	c := Case{
		Tenant: k.Tenant, Kind: LateCommit, Subject: SubjectOf(k, a.Number), Order: k.Order,
		Budget: a.Leg.Bucket.Budget, Amount: a.OwedCommits(), Currency: a.Leg.Currency,
	}
	format := "the order was paid after its hold of %s had expired, and the budget requires manual review"
	if c.Amount < a.Leg.Lapsed {
		format = "%s was paid after its hold had expired, and the budget requires manual review"
	}
	if k.IsCharge() {
		c.Kind, format = UnpaidWork, "work was delivered, and its cost of %s exceeds the wallet's debt limit"
		switch {
		case a.StandingTotal() != nil:
			c.Amount, format = a.Owed(), "work was delivered, and %s of its cost is beyond what the wallet allows"
		case a.Unpaid != nil:
			c.Amount, format = a.Owed(), "work was delivered, and its settlement of %s was rejected"
		case a.UnpaidCharge() != nil:
			c.Amount = a.Leg.Amount
		case a.State == ledger.StateReversed:
			c.Amount = a.Leg.Reversed
		case a.State == ledger.StateReleased:
			c.Amount = a.Leg.Amount
		}
	}
	owesFreeWork := a.ZeroCost() && !a.Paid() && a.StandingTotal() == nil || len(a.OwedSettlements()) > 0
	if c.Amount == 0 && !owesFreeWork {
		return nil
	}

	c.Evidence = fmt.Sprintf(format, money.Text(c.Amount, c.Currency))
	if other := reclaimedForOthers(a); other > 0 {
		const hint = "; %s has been reclaimed under other IDs: if that was for these commits, the repair would spend it again, " +
			"so reclaim any rest by hand and close this case"
		c.Evidence += fmt.Sprintf(hint, money.Text(other, c.Currency))
	}
	return []Case{c}
}

// reclaimedForOthers adds up the reclaims whose IDs match none of a's rejected commits. Such an ID may name another
// payment, or be the operator's own.
func reclaimedForOthers(a *ledger.Attempt) (sum int64) {
	if len(a.RejectedCommits) == 0 {
		return 0
	}

	for i := range a.Receipts {
		r := &a.Receipts[i]
		reclaimed := r.Op == ledger.OpReclaim && !r.Void && r.Rejection == ""
		named := r.ID != "" && !ownid.OfRepair(r.ID)
		matched := slices.ContainsFunc(a.RejectedCommits, func(c ledger.RejectedCommit) bool { return c.ID == r.ID })

		if reclaimed && named && !matched {
			sum += r.Outcome.Amount
		}
	}
	return sum
}
