package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
)

// Some spending names no payment: a commit without an ID, and the repair of a case. This file matches it to the
// payments that facts report afterwards, so that they do not spend the same money again.

// unattributed returns how much of the attempt's committed amount no payment accounts for yet, and how much of that is
// due to repairs.
func (p *planner) unattributed(s *subject) (left, repaired int64) {
	anonymous, repaired := p.spentWithoutPayment(s.attempt), spentByRepairs(s.attempt)
	if anonymous+repaired == 0 {
		return 0, 0
	}

	// A payment without an amount accounts for every repair.
	matched, paidInFull := p.matchedByOthers(s)
	if paidInFull {
		repaired = 0
	}

	left = anonymous + repaired - matched
	return left, min(repaired, left)
}

// matchedByOthers adds up the other applied payments that have no commit of their own, and so were matched to the
// spending without a payment ID. paidInFull is set if one of them states no amount.
func (p *planner) matchedByOthers(s *subject) (sum int64, paidInFull bool) {
	seen := map[string]bool{s.id(ledger.OpCommit): true}
	for i := range p.facts {
		f := &p.facts[i]
		if f.Kind != PaymentSucceeded || f.State != Applied {
			continue
		}

		other := subject{fact: f, attempt: s.attempt}
		id := other.id(ledger.OpCommit)
		if other.hasCommit() || other.reclaimed() > 0 || seen[id] {
			continue
		}
		seen[id] = true

		paidInFull = paidInFull || len(f.Lines) == 0
		for _, l := range f.Lines {
			if l.key() == s.line.key() {
				sum += l.Amount
				paidInFull = paidInFull || l.Amount == 0
			}
		}
	}
	return sum, paidInFull
}

// spentWithoutPayment returns the sum of the commits, reclaims and increases of a that name no payment.
func (p *planner) spentWithoutPayment(a *ledger.Attempt) (sum int64) {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		spends := rc.Op == ledger.OpCommit || rc.Op == ledger.OpReclaim
		anonymous := spends && rc.ID == "" && !rc.Void
		unmatchedIncrease := rc.Increases() && !slices.ContainsFunc(p.facts, func(f Row) bool { return f.Ref == rc.ID })

		if anonymous || unmatchedIncrease {
			sum += rc.Outcome.Amount
		}
	}
	return sum
}

// spentByRepairs returns what the repairs of a's PAID_NOT_COMMITTED and LATE_COMMIT cases have spent, other than for
// rejected commits that name their payment.
func spentByRepairs(a *ledger.Attempt) int64 {
	late := spentByRepairsOf(a, casefile.LateCommit)

	if len(a.RejectedCommits) > 0 {
		var withoutPayment int64
		for _, c := range a.RejectedCommits {
			if c.ID == "" || ownid.OfRevision(c.ID) {
				withoutPayment += c.Reclaimed
			}
		}
		late = min(late, withoutPayment)
	}
	return late + spentByRepairsOf(a, casefile.PaidNotCommitted)
}

func spentByRepairsOf(a *ledger.Attempt, kind casefile.Kind) (sum int64) {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		accepted := !rc.Void && rc.Rejection == ""

		if accepted && ownid.OfRepairOf(kind.String(), rc.ID) {
			sum += rc.Outcome.Amount
		}
	}
	return sum
}

// reclaimed returns the amount of the payment's own rejected commit if reclaims have spent all of it, and otherwise 0.
func (s *subject) reclaimed() int64 {
	for _, c := range s.attempt.RejectedCommits {
		if c.ID == s.id(ledger.OpCommit) && isReclaimed(c) {
			return c.Amount
		}
	}
	return 0
}

func isReclaimed(c ledger.RejectedCommit) bool { return c.Reclaimed == c.Amount }

// matchReclaim handles a payment for whose rejected commit a reclaim has stood in.
func matchReclaim(s *subject) step {
	if s.line.Amount != 0 && s.line.Amount != s.reclaimed() {
		return s.amountConflict("payment", s.reclaimed())
	}
	return s.unlessCancelled(step{reason: s.name() + ": a reclaim has already committed this payment"})
}

// matchRepair handles a payment for a benefit on which a repair has spent money that no other payment accounts for. A
// larger payment may include that money or add to it, so a person decides.
func matchRepair(s *subject) step {
	if s.line.Amount <= s.unattributed {
		return step{reason: s.name() + ": the repair of a case has already committed this payment"}
	}

	const format = "%s: the repair of a case has committed %s, and this payment is for %s; " +
		"if it includes that amount, repair the case of the rest, and otherwise commit it under the ID %s"
	reason := fmt.Sprintf(format, s.name(), s.money(s.repaired), s.money(s.line.Amount), excerpt(s.id(ledger.OpCommit)))
	return step{permanent: true, reason: reason}
}
