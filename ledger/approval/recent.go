package approval

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// MaxRecent is the number of movements that are tracked individually.
const MaxRecent = 32

// Recent lists one user's recent funding or defunding of a budget, oldest first. It prevents evading a rule by
// splitting an amount.
type Recent []Movement

// Movement is an amount moved at a time. Merged movements have the time of the latest.
type Movement struct {
	At     time.Time
	Amount int64
}

// Since returns the total moved after t.
func (r Recent) Since(t time.Time) (sum int64) {
	for _, m := range r {
		if m.At.After(t) {
			sum = min(sum, math.MaxInt64-m.Amount) + m.Amount
		}
	}
	return sum
}

// With returns r with m added, without the movements at or before cutoff. If the list is too long, the oldest two are
// merged, which errs on the side of requiring approval.
func (r Recent) With(m Movement, cutoff time.Time) Recent {
	var next Recent
	for _, old := range append(r[:len(r):len(r)], m) {
		if old.At.After(cutoff) {
			next = append(next, old)
		}
	}
	if len(next) > MaxRecent {
		next[1].Amount = next[:2].Since(time.Time{})
		next = next[1:]
	}
	return next
}

// Window returns the period over which amounts of op accumulate: the longest validity of the rules that have a
// threshold for it, or 0.
func (p *Policy) Window(op ledger.Op, currency string) (window time.Duration) {
	if op != ledger.OpFund && op != ledger.OpDefund {
		return 0
	}
	for i := range p.Rules {
		if r := &p.Rules[i]; r.Op == op && r.Above > 0 && (r.Currency == "" || r.Currency == currency) {
			window = max(window, r.Valid)
		}
	}
	return window
}
