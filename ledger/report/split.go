package report

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Origins of a wallet's credits.
const (
	Bought = "BOUGHT"
	Free   = "FREE"
	// Overdraft stands for spending that no credits cover.
	Overdraft = "OVERDRAFT"
)

// Part is what one funder or grant has of the money that a command spent or refunded.
type Part struct {
	// Name is the funder or the grant. It is empty for the tenant itself, and for a wallet's general balance.
	Name string
	// Origin is set for a grant.
	Origin string
	// Refunded is negative if a refund was undone.
	Spent, Refunded int64
}

// Step is a receipt of an attempt that spent or refunded money.
type Step struct {
	*ledger.Receipt
	Spent, Refunded int64

	attempt *ledger.Attempt
	index   int
}

// Steps returns the steps of an attempt.
func Steps(a *ledger.Attempt) (steps []Step) {
	var before ledger.Outcome
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		if rc.Outcome.Seq == 0 {
			continue
		}
		s := Step{rc, rc.Outcome.Committed - before.Committed, rc.Outcome.Reversed - before.Reversed, a, i}
		if s.Spent != 0 || s.Refunded != 0 || rc.Op == ledger.OpCommit { // even a commit of nothing can change the funders
			steps = append(steps, s)
		}
		before = rc.Outcome
	}
	return steps
}

// ByFunder divides the step among the funders of the attempt's allocation, which may be nil. split is the stored
// breakdown of the step's refund, if it has one.
func (s Step) ByFunder(a *ledger.Allocation, split *ledger.Split) (parts []Part) {
	add := func(seq uint64, committed, sign int64) {
		funders := a.FundersAt(seq, committed)
		if len(funders) == 0 {
			funders = []ledger.Funder{{ID: s.Outcome.Bucket.Budget.Funder, Weight: committed}}
		}
		for _, f := range funders {
			i := slices.IndexFunc(parts, func(p Part) bool { return p.Name == f.ID })
			if i < 0 {
				i, parts = len(parts), append(parts, Part{Name: f.ID})
			}
			parts[i].Spent += sign * f.Weight
		}
	}
	add(s.Outcome.Seq, s.Outcome.Committed, 1)
	add(s.Outcome.Seq-1, s.Outcome.Committed-s.Spent, -1)
	if split == nil {
		parts[0].Refunded = s.Refunded
		return slices.DeleteFunc(parts, Part.empty)
	}
	for _, line := range split.Lines { // the funders cannot change after a refund
		for f, amount := range line.Amounts {
			parts[f].Refunded += int64(cmp.Compare(s.Refunded, 0)) * amount
		}
	}
	return slices.DeleteFunc(parts, Part.empty)
}

func (p Part) empty() bool { return p.Spent == 0 && p.Refunded == 0 }

// ByGrant divides the step among the grants that paid.
func (s Step) ByGrant() (parts []Part) {
	add := func(receipts int, sign int64) {
		payers, _ := s.attempt.Payers(receipts)
		for _, g := range payers {
			origin := Bought
			switch {
			case g.Free:
				origin = Free
			case g.IsOverdraft():
				origin, g.Key = Overdraft, ""
			}
			i := slices.IndexFunc(parts, func(p Part) bool { return p.Name == g.Key && p.Origin == origin })
			if i < 0 {
				i, parts = len(parts), append(parts, Part{Name: g.Key, Origin: origin})
			}
			if s.Refunded == 0 {
				parts[i].Spent += sign * g.Amount
			} else {
				parts[i].Refunded -= sign * g.Amount
			}
		}
	}
	add(s.index+1, 1)
	add(s.index, -1)
	return slices.DeleteFunc(parts, Part.empty)
}

// FreeUsed returns by how much an attempt has lowered its wallet's free credits, up to the entry with the given Seq.
// Held credits still count as the wallet's.
func FreeUsed(a *ledger.Attempt, seq uint64) (used int64) {
	n := 0
	for ; n < len(a.Receipts) && a.Receipts[n].Outcome.Seq <= seq; n++ {
		used += sumFree(a.Receipts[n].Grants)
	}
	_, held := a.Payers(n)
	return used - sumFree(held)
}

func sumFree(grants []ledger.Grant) (sum int64) {
	for _, g := range grants {
		if g.Free {
			sum += g.Amount
		}
	}
	return sum
}
