package queue

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

// Backoff returns the delay after attempt n, counted from 0. The delay is between 50% and 100% of [pause.Ceiling],
// chosen by a hash of n and the strings in name, which identify what is being retried. It is a whole number of
// milliseconds, at least one.
func Backoff(base, limit time.Duration, n uint32, name ...string) time.Duration {
	ceiling := pause.Ceiling(base, limit, int(min(n, 64))) // 64 doublings reach any limit
	half := ceiling / 2
	jitter := ledger.Hash64(0, append(slices.Clip(name), string([]byte{byte(n), byte(n >> 8), byte(n >> 16)}))...)
	d := half + time.Duration(jitter%uint64(ceiling-half+1))
	return max(d.Truncate(time.Millisecond), time.Millisecond)
}

// Share divides n units among owners with the given demands, by max-min fairness: every owner gets an equal part, and
// what an owner does not need goes to the others. Units that cannot be divided evenly are handed out one by one,
// beginning with the owner at index start. Callers should vary start from call to call.
func Share(demands []int, n, start int) []int {
	shares := make([]int, len(demands))
	for n > 0 {
		var unsatisfied []int
		for i := range demands {
			if j := (start + i) % len(demands); shares[j] < demands[j] {
				unsatisfied = append(unsatisfied, j)
			}
		}
		if len(unsatisfied) == 0 {
			break
		}
		part := max(n/len(unsatisfied), 1)
		for _, j := range unsatisfied {
			more := min(part, demands[j]-shares[j], n)
			shares[j] += more
			n -= more
		}
	}
	return shares
}
