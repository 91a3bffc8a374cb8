package ledger

import (
	"cmp"
	"slices"
)

// Pull is an amount to take from a donor bucket.
type Pull struct {
	From   BucketID
	Amount int64
}

// PlanPull covers a bucket's shortfall from as few other buckets (donors) as possible, largest balance first. The
// last donor gives at least half of its balance, so that one pull serves many orders when a budget is nearly
// exhausted. PlanPull returns nil if the donors together cannot cover the shortfall.
func PlanPull(donors []Bucket, missing int64) []Pull {
	largestFirst := make([]int, 0, len(donors))
	sum := int64(0)
	for i := range donors {
		if donors[i].Available > 0 {
			largestFirst = append(largestFirst, i)
			sum += donors[i].Available
		}
	}
	if missing <= 0 || sum < missing {
		return nil
	}
	slices.SortStableFunc(largestFirst, func(a, b int) int { return cmp.Compare(donors[b].Available, donors[a].Available) })
	var pulls []Pull
	for _, i := range largestFirst {
		d := &donors[i]
		if d.Available >= missing {
			return append(pulls, Pull{From: d.ID, Amount: max(missing, d.Available/2)})
		}
		pulls = append(pulls, Pull{From: d.ID, Amount: d.Available})
		missing -= d.Available
	}
	return pulls
}

// Move is a transfer of available funds between two buckets of a budget.
type Move struct {
	From, To uint16
	Amount   int64
}

// PlanSpread returns the moves that spread the available balances evenly over the active buckets. The active buckets
// come first in the slice, and the moves leave the other buckets empty. If the total does not divide evenly, the first
// buckets get one more unit each. There are fewer moves than buckets, and none if a balance is negative.
func PlanSpread(available []int64, active int) []Move {
	total := int64(0)
	for _, v := range available {
		if v < 0 {
			return nil
		}
		total += v // cannot overflow; see MaxSum
	}
	excess := make([]int64, len(available)) // each bucket's balance minus its target balance
	for i, v := range available {
		excess[i] = v
		if i < active {
			excess[i] -= total / int64(active)
			if int64(i) < total%int64(active) {
				excess[i]--
			}
		}
	}
	var moves []Move
	to := 0
	for from := range excess {
		for excess[from] > 0 {
			for excess[to] >= 0 {
				to++
			}
			n := min(excess[from], -excess[to])
			excess[from] -= n
			excess[to] += n
			moves = append(moves, Move{From: uint16(from), To: uint16(to), Amount: n})
		}
	}
	return moves
}

// MoveEntries returns the entries for the source and destination of a move. Total funds are unchanged.
func MoveEntries(from, to *Bucket, amount int64, cause string) (out, in Entry, r *Rejection) {
	fromID, toID := from.ID, to.ID
	out = Entry{Seq: from.Seq + 1, Type: EntryMoveOut, Cause: cause, Peer: &toID, Delta: Balances{Funded: -amount, Available: -amount}}
	in = Entry{Seq: to.Seq + 1, Type: EntryMoveIn, Cause: cause, Peer: &fromID, Delta: Balances{Funded: amount, Available: amount}}
	if out.After, r = apply(from, out.Delta, 0); r != nil {
		return
	}
	in.After, r = apply(to, in.Delta, 0)
	return
}
