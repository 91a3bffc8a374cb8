package ledger

import (
	"slices"
	"strings"
)

// Cost is what one entry of an attempt has spent on one model. It is negative for a refund.
type Cost struct {
	Seq   uint64
	Spent int64
	// Model is "" if no settlement up to this one has named any.
	ModelUsage
	// Cancels is set if the charge no longer counts for the model: its total is empty, or names another model.
	Cancels bool
}

// Costs returns what the attempt's entries have spent, in their order. The attempt may be nil.
//
// A settlement counts for its own model, or else for that of the settlement before it. It counts even if it is free,
// unless it is late and states no usage.
//
// A refund lowers the latest settlements first, because it usually corrects the final cost. After 300 for a large model and
// 10 for a small one, a refund of 30 takes 10 from the small model and 20 from the large one. Its undo puts them back.
// So later entries never change the costs of earlier ones, and no model's sum is negative.
//
// The step of a total has the differences that make the sums those of that total, all for its model.
func (a *Attempt) Costs() []Cost {
	var list costList
	var before Outcome
	for i := 0; a != nil && i < len(a.Receipts); i++ {
		rc := &a.Receipts[i]
		if rc.Outcome.Seq == 0 {
			continue
		}

		committed, reversed := rc.Outcome.Committed-before.Committed, rc.Outcome.Reversed-before.Reversed
		before = rc.Outcome

		switch change := committed - reversed; {
		case rc.Stage != 0:
			list.restate(rc)
		case change < 0:
			list.refund(rc.Outcome.Seq, -change)
		case change > 0 && committed <= 0:
			list.undoRefund(rc.Outcome.Seq, change)
		case change > 0 || rc.Op == OpSettle && !rc.Outcome.Late || rc.Op == OpCharge || rc.Usage != nil:
			list.settle(rc, change)
		}
	}
	return list.costs
}

// costList builds the result of [Attempt.Costs].
type costList struct {
	costs       []Cost
	settlements []settledCost
}

type settledCost struct {
	model           string
	spent, refunded int64
}

func (l *costList) latestModel() string {
	if len(l.settlements) == 0 {
		return ""
	}
	return l.settlements[len(l.settlements)-1].model
}

func (l *costList) settle(rc *Receipt, spent int64) {
	c := Cost{Seq: rc.Outcome.Seq, Spent: spent}
	if rc.Usage != nil {
		c.ModelUsage = *rc.Usage
	}
	if c.Model == "" {
		c.Model = l.latestModel()
	}

	l.costs = append(l.costs, c)
	l.settlements = append(l.settlements, settledCost{model: c.Model, spent: spent})
}

// restate adds the step of a total. After 120 with 60 tokens, a total of 100 with 50 tokens adds -20 and -10.
func (l *costList) restate(rc *Receipt) {
	if rc.Op == OpRelease { // nothing was ever counted
		return
	}

	total := newTotal(rc.Stage, rc.Total, rc.Usage)
	own := Cost{Seq: rc.Outcome.Seq, Spent: rc.Outcome.Committed - rc.Outcome.Reversed, ModelUsage: total.Usage, Cancels: total.IsEmpty()}
	if own.Cancels {
		own.Model = l.latestModel()
	}
	l.settlements = []settledCost{{model: own.Model, spent: own.Spent}}

	for _, sum := range l.sums() {
		undone := Cost{Seq: own.Seq, Spent: -sum.Spent, ModelUsage: ModelUsage{sum.Model, sum.negated()}, Cancels: true}
		switch {
		case sum.Model == own.Model:
			own.Spent, own.Tokens = own.Spent+undone.Spent, own.Plus(undone.Tokens)
		case !sum.Cancels:
			l.costs = append(l.costs, undone)
		}
	}
	l.costs = append(l.costs, own)
}

// sums returns one cost for each model so far. It cancels if the model's last cost does.
func (l *costList) sums() (sums []Cost) {
	for _, c := range l.costs {
		i := slices.IndexFunc(sums, func(sum Cost) bool { return sum.Model == c.Model })
		if i < 0 {
			sums = append(sums, c)
			continue
		}

		sum := &sums[i]
		sum.Spent, sum.Tokens, sum.Cancels = sum.Spent+c.Spent, sum.Plus(c.Tokens), c.Cancels
	}
	return sums
}

func (l *costList) refund(seq uint64, amount int64) {
	for i := range slices.Backward(l.settlements) {
		s := &l.settlements[i]
		part := min(amount, s.spent-s.refunded)
		s.refunded, amount = s.refunded+part, amount-part
		l.add(seq, s.model, -part)
	}
	l.add(seq, l.latestModel(), -amount)
}

func (l *costList) undoRefund(seq uint64, amount int64) {
	for i := range l.settlements {
		s := &l.settlements[i]
		part := min(amount, s.refunded)
		s.refunded, amount = s.refunded-part, amount-part
		l.add(seq, s.model, part)
	}
	l.add(seq, l.latestModel(), amount)
}

func (l *costList) add(seq uint64, model string, spent int64) {
	if spent != 0 {
		l.costs = append(l.costs, Cost{Seq: seq, Spent: spent, ModelUsage: ModelUsage{Model: model}})
	}
}

// UsageIn returns the tokens of the attempt's entries first through last. Its model lists theirs, as in "large, small", or
// is the latest one if those entries have cost nothing. The attempt may be nil.
func (a *Attempt) UsageIn(first, last uint64) (sum ModelUsage) {
	var models []string
	for _, c := range a.Costs() {
		switch {
		case c.Seq < first:
			sum.Model = c.Model
		case c.Seq <= last:
			sum.Tokens = sum.Plus(c.Tokens)
			switch i := slices.Index(models, c.Model); {
			case i < 0 && !c.Cancels:
				models = append(models, c.Model)
			case i >= 0 && c.Cancels:
				models = slices.Delete(models, i, i+1)
			}
		}
	}

	if models != nil {
		sum.Model = strings.Join(slices.DeleteFunc(models, func(model string) bool { return model == "" }), ", ")
	}
	return sum
}
