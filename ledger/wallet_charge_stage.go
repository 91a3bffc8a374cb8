package ledger

import (
	"cmp"
	"slices"
)

// A Settle with a stage states a charge's total so far. This file decides which of several totals stands, whatever their
// order of arrival. wallet_charge_total.go bills it.

// Stage says how far the work was when its total was taken. The numbers are stored.
type Stage uint8

// The stages, in ascending rank. A plain settlement has none.
const (
	StageRunning Stage = iota + 1 // a count during the work
	StageEnded                    // the count when the work stopped
	StageFinal                    // the true cost
)

func (s Stage) String() string {
	return [...]string{"", "RUNNING", "ENDED", "FINAL", "UNKNOWN"}[min(s, StageFinal+1)]
}

// ChargeTotal is what a charge has cost and used, as of one stage. The zero value ranks below every total.
type ChargeTotal struct {
	Stage  Stage
	Amount int64
	Usage  ModelUsage
}

// IsEmpty reports whether the total counts as no charge.
func (t ChargeTotal) IsEmpty() bool { return t.Amount == 0 && t.Usage.Tokens == Tokens{} }

// replaces reports whether t stands after the earlier totals, of which the last has stood so far.
func (t ChargeTotal) replaces(earlier []ChargeTotal) bool {
	standing := lastTotal(earlier)
	if t.Stage != standing.Stage {
		return t.Stage > standing.Stage
	}

	// A count only grows, so 100 after 200 is a late message.
	if t.Stage != StageFinal {
		return t.exceeds(standing)
	}

	// A video has cost 40, and a late time-out reports 0.
	if t.Amount == 0 && standing.Amount > 0 {
		return false
	}

	// A cost of 700 was corrected to 500, and the webhook with 700 is delivered again.
	return !slices.ContainsFunc(earlier, t.repeats)
}

// exceeds orders counts by their amounts, and equal amounts by their usage.
func (t ChargeTotal) exceeds(other ChargeTotal) bool {
	counts := func(of ChargeTotal) []int64 {
		u := of.Usage
		return []int64{of.Amount, u.Output, u.Input, u.CacheRead, u.CacheWrite, u.CostMicros}
	}
	return cmp.Or(slices.Compare(counts(t), counts(other)), cmp.Compare(t.Usage.Model, other.Usage.Model)) > 0
}

// repeats reports whether t says nothing but what an earlier total has said.
func (t ChargeTotal) repeats(earlier ChargeTotal) bool { return t.completedBy(earlier) == earlier }

// completedBy returns t with the usage that it leaves out and that another total has.
//
// A call has counted 120 with 60 tokens, and a webhook states only its cost of 700. The charge keeps its 60 tokens. A total
// of 0 reports a failure, so it takes none.
func (t ChargeTotal) completedBy(other ChargeTotal) ChargeTotal {
	t.Usage.Model = cmp.Or(t.Usage.Model, other.Usage.Model)
	if t.lacksTokens() {
		t.Usage.Tokens = other.Usage.Tokens
	}
	return t
}

func (t ChargeTotal) lacksTokens() bool { return t.Amount > 0 && t.Usage.Tokens == Tokens{} }

func lastTotal(totals []ChargeTotal) ChargeTotal {
	if len(totals) == 0 {
		return ChargeTotal{}
	}
	return totals[len(totals)-1]
}

func newTotal(stage Stage, amount int64, usage *ModelUsage) ChargeTotal {
	t := ChargeTotal{Stage: stage, Amount: amount}
	if usage != nil {
		t.Usage = *usage
	}
	return t
}

// totals returns the totals that have stood, oldest first. A plain settlement or charge ranks as a final total, and the
// refund of a failure as a final 0. The reclaim of a hold has billed only an estimate, so it is not among them.
func (a *Attempt) totals() (all []ChargeTotal) {
	var plain ChargeTotal
	for i := range a.Receipts {
		switch rc := &a.Receipts[i]; {
		case rc.Stage != 0:
			all = append(all, newTotal(rc.Stage, rc.Total, rc.Usage))
		case rc.billsPlainly():
			plain = newTotal(StageFinal, rc.Outcome.Amount, rc.Usage)
			all = []ChargeTotal{plain}
		case rc.refundsFailure():
			all = []ChargeTotal{{Stage: StageFinal}}
		case rc.Op == OpReclaimCharge && rc.Outcome.Seq != 0 && plain.Stage != 0: // it has undone that refund
			all = []ChargeTotal{plain}
		}
	}
	return all
}

func (r *Receipt) billsPlainly() bool {
	return (r.Op == OpSettle || r.Op == OpCharge) && r.Stage == 0 && r.Outcome.Seq != 0
}

func (r *Receipt) refundsFailure() bool { return r.Op == OpRefund && r.ID == "" && !r.Void }

// StandingTotal returns the latest receipt of the total that stands, or nil if the attempt has none. The attempt may be nil.
func (a *Attempt) StandingTotal() *Receipt {
	if a == nil {
		return nil
	}

	for i := range slices.Backward(a.Receipts) {
		if rc := &a.Receipts[i]; rc.Stage != 0 {
			return rc
		}
	}
	return nil
}

// IsBilledPlainly reports whether a settlement or a charge without a stage has billed the attempt, which may be nil.
func (a *Attempt) IsBilledPlainly() bool {
	return a != nil && slices.ContainsFunc(a.Receipts, func(rc Receipt) bool { return rc.billsPlainly() })
}

// hasParts reports whether the attempt has a partial settlement, accepted or rejected.
func (a *Attempt) hasParts() bool {
	isAcceptedPart := func(rc Receipt) bool { return rc.Op == OpSettle && rc.Partial() }
	isRejectedPart := func(s UnpaidSettlement) bool { return s.Partial }
	return slices.ContainsFunc(a.Receipts, isAcceptedPart) || slices.ContainsFunc(a.undecidedSettlements(), isRejectedPart)
}

// RecordedCost returns what the hold bills if it expires: a rejected plain settlement, or else the running total.
func (a *Attempt) RecordedCost() ChargeTotal {
	rejected := a.undecidedSettlements()
	switch {
	case a.State != StateReserved, a.hasParts():
		return ChargeTotal{}
	case len(rejected) > 0:
		return newTotal(StageFinal, rejected[0].Amount, rejected[0].Usage)
	case a.Running != nil:
		return *a.Running
	}
	return ChargeTotal{}
}

// validateTotal checks a Settle with a stage.
func (c *Command) validateTotal() *Rejection {
	switch {
	case c.Stage > StageFinal:
		return Invalid("stage", itoa(int64(c.Stage)), "RUNNING, ENDED or FINAL", "is unknown")
	case c.Op != OpSettle:
		return Invalid("stage", c.Stage.String(), "none", "applies only to a settlement")
	case c.Partial:
		return Invalid("partial", "true", "false", "cannot be combined with a stage")
	case c.ID != "":
		return Invalid("operation_id", Excerpt(c.ID), "none", "cannot be combined with a stage")
	}

	if c.Currency != "" {
		if r := CheckUnit("currency", c.Currency); r != nil {
			return r
		}
	}
	return CheckAttributes(c.Attributes)
}
