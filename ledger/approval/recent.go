package approval

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// MaxRecent is the number of movements that are tracked individually.
const MaxRecent = 32

// Recent lists one user's recent funding or defunding of a budget, oldest first. Rules apply to the total, so a user
// cannot evade a rule by splitting an amount.
type Recent []Movement

// Movement is an amount that was funded or defunded, and the time of that command. When movements are merged, the
// result has the time of the latest one.
type Movement struct {
	At     time.Time
	Amount int64
}

// Since returns the sum of the amounts that were moved after t, capped at math.MaxInt64.
func (r Recent) Since(t time.Time) (sum int64) {
	for _, m := range r {
		if m.At.After(t) {
			sum = min(sum, math.MaxInt64-m.Amount) + m.Amount
		}
	}
	return sum
}

// With returns a copy of r that includes m and omits the movements at or before cutoff. If more than MaxRecent remain,
// the oldest two are merged. The older amount then counts for longer, which errs on the side of requiring approval.
func (r Recent) With(m Movement, cutoff time.Time) Recent {
	var next Recent
	for _, movement := range append(r[:len(r):len(r)], m) {
		if movement.At.After(cutoff) {
			next = append(next, movement)
		}
	}
	if len(next) > MaxRecent {
		next[1].Amount = next[:2].Since(time.Time{}) // the sum of the oldest two
		next = next[1:]
	}
	return next
}

// Window returns the period over which a user's amounts for op are added up. It is the longest Rule.Valid among the
// rules that set a threshold for op in this currency. It is 0 if there is no such rule, or if op is neither a fund nor
// a defund.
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
