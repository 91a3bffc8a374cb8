package shard

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Rebalancing configures when funds move between the buckets of a budget.
type Rebalancing struct {
	// SkewLimit is the difference between the fullest and the emptiest active bucket, as a percentage of their mean
	// balance, above which the budget is rebalanced. See Skew.
	SkewLimit int `yaml:"skew_limit"`
	// LowWater is a percentage of a budget's funds. Once less than that is available, the available funds are
	// consolidated into fewer buckets, in proportion to how little remains; 0 disables consolidation. It applies only
	// to EXACT budgets, because a STRICT budget needs funds in every bucket.
	LowWater int `yaml:"low_water"`
	// MaxMoves is the maximum number of moves per plan. The largest moves are kept.
	MaxMoves int `yaml:"max_moves"`
}

// DefaultRebalancing returns settings that rebalance a budget once its buckets differ by more than their mean balance.
func DefaultRebalancing() Rebalancing {
	return Rebalancing{SkewLimit: 100, LowWater: 1, MaxMoves: 32}
}

// Validate returns an error that lists every field that is out of range.
func (p Rebalancing) Validate() error {
	return errors.Join(
		bounds.Check("skew_limit", p.SkewLimit, 10, 100*ledger.MaxBuckets),
		bounds.Check("low_water", p.LowWater, 0, 50),
		bounds.Check("max_moves", p.MaxMoves, 1, ledger.MaxBuckets),
	)
}

// minMoveDivisor sets the minimum size of a rebalancing move to an eighth of a bucket's target balance. Smaller moves
// are not worth a transaction.
const minMoveDivisor = 8

// PlanRebalance returns the moves that a budget currently needs, usually none. It empties retired buckets and evens
// out active buckets once their skew exceeds the limit. Below the low-water mark, it consolidates the funds into fewer
// buckets, but only if that at least halves the number of buckets with funds. Budgets that are not open get no moves.
//
// PlanRebalance is a pure function. The moves preserve the total, each is valid on its own, and there are at most
// p.MaxMoves of them.
func PlanRebalance(v *views.Budget, p Rebalancing) []ledger.Move {
	if v.State != ledger.BudgetOpen || v.Kind != ledger.KindPromotion {
		return nil
	}
	available := make([]int64, v.TotalBuckets())
	for i := range v.Buckets {
		if index := int(v.Buckets[i].ID.Index); index < len(available) {
			available[index] = v.Buckets[i].Available
		}
	}
	activeBuckets := v.Budget.Buckets()
	spreadOver := targetBuckets(available, activeBuckets, v, p)
	var moves []ledger.Move
	if spreadOver > 0 {
		moves = ledger.PlanSpread(available, spreadOver)
		minAmount := v.Total.Available / int64(spreadOver) / minMoveDivisor
		moves = slices.DeleteFunc(moves, func(m ledger.Move) bool { return int(m.From) < activeBuckets && m.Amount <= minAmount })
	} else {
		moves = drainRetired(available, activeBuckets)
	}
	if len(moves) > p.MaxMoves {
		slices.SortStableFunc(moves, func(a, b ledger.Move) int { return cmp.Compare(b.Amount, a.Amount) })
		moves = moves[:p.MaxMoves]
	}
	return moves
}

// targetBuckets returns the number of buckets to spread the funds over, or 0 if only retired buckets need to be
// emptied.
func targetBuckets(available []int64, active int, v *views.Budget, p Rebalancing) int {
	if percentLeft := AvailablePercent(v.Total); percentLeft < float64(p.LowWater) && v.Policy.Exhaustion == ledger.Exact {
		target := max(1, int(math.Ceil(float64(active)*percentLeft/float64(p.LowWater))))
		nonEmpty := 0
		for _, a := range available[:active] {
			if a > 0 {
				nonEmpty++
			}
		}
		if nonEmpty >= 2*target {
			return target
		}
		return 0
	}
	if 100*Skew(available[:active]) > float64(p.SkewLimit) {
		return active
	}
	return 0
}

// AvailablePercent returns the available percentage of a budget's funds, or 0 if it is unfunded.
func AvailablePercent(total ledger.Balances) float64 {
	if total.Funded <= 0 {
		return 0
	}
	return 100 * float64(total.Available) / float64(total.Funded)
}

// drainRetired returns moves from the retired buckets to the active buckets with the lowest balances.
func drainRetired(available []int64, active int) []ledger.Move {
	balances := slices.Clone(available[:active])
	var moves []ledger.Move
	for from := active; from < len(available); from++ {
		if available[from] <= 0 {
			continue
		}
		to := 0
		for i := range balances {
			if balances[i] < balances[to] {
				to = i
			}
		}
		balances[to] += available[from]
		moves = append(moves, ledger.Move{From: uint16(from), To: uint16(to), Amount: available[from]})
	}
	return moves
}

// Skew returns the difference between the largest and the smallest amount in available, divided by their mean. It
// returns 0 if the amounts are all equal or their sum is not positive.
func Skew(available []int64) float64 {
	if len(available) == 0 {
		return 0
	}
	low, high, sum := available[0], available[0], 0.0
	for _, v := range available {
		low, high = min(low, v), max(high, v)
		sum += float64(v)
	}
	if sum <= 0 {
		return 0
	}
	return (float64(high) - float64(low)) / (sum / float64(len(available)))
}

// MoveCommands returns the commands for a plan. Their idempotency keys are derived from the plan and the bucket state
// it was based on, so identical concurrent plans take effect once.
func MoveCommands(v *views.Budget, moves []ledger.Move) []ledger.Command {
	cmds := make([]ledger.Command, 0, len(moves))
	for _, m := range moves {
		seq := uint64(0)
		for i := range v.Buckets {
			if v.Buckets[i].ID.Index == m.From {
				seq = v.Buckets[i].Seq
			}
		}
		cmds = append(cmds, ledger.Command{
			Op: ledger.OpMove, Budget: v.ID, From: m.From, To: m.To, Amount: m.Amount,
			ID: fmt.Sprintf(ledger.KeyRebalance+"%016x:%d:%d:%d", budgetHash(v.ID), m.From, m.To, seq),
		})
	}
	return cmds
}

// budgetHash returns a fixed-size hash of a budget ID for use in idempotency keys.
func budgetHash(b ledger.BudgetID) uint64 { return ledger.Hash64(0, b.Tenant, b.Funder, b.Key) }
