package approval

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Day is the period of [Rule.DailyCap].
const Day = 24 * time.Hour

// Value is what a command creates; see [ledger.CreatedValue].
type Value struct {
	Created int64
	// InBudget adds what the same person has recently created in the same budget. Today adds what they have created
	// anywhere without approval within a Day.
	InBudget, Today int64
}

// covers reports whether the rule applies to value in a currency.
func (r *Rule) covers(currency string) bool {
	return r.Op == ledger.OpFund && (r.Currency == "" || r.Currency == currency)
}

func (r *Rule) capped() bool { return r.DailyCap != 0 || r.Ceiling != 0 }

func (r *Rule) exceededBy(v Value) bool {
	return v.InBudget > r.Above || r.DailyCap > 0 && v.Today > r.DailyCap
}

// Capped reports whether a rule has a daily cap or a ceiling.
func (p *Policy) Capped() bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.capped() })
}

// Watches reports whether a rule applies to value in a currency, and whether one has a daily cap.
func (p *Policy) Watches(currency string) (value, daily bool) {
	for i := range p.Rules {
		if r := &p.Rules[i]; r.covers(currency) {
			value, daily = true, daily || r.DailyCap > 0
		}
	}
	return value, daily
}

func (p *Policy) checkCeiling(v Value, currency string) *ledger.Rejection {
	for i := range p.Rules {
		if r := &p.Rules[i]; r.covers(currency) && r.Ceiling > 0 && v.Created > r.Ceiling {
			return &ledger.Rejection{
				Code: ledger.PermissionDenied, Field: "amount_minor", Value: fmt.Sprint(v.Created), Limit: fmt.Sprint(r.Ceiling),
				Currency: currency, Message: "would become spendable, which is above the ceiling of the approval policy",
				Instead: "ask for less, or have the ceiling raised (coffer approval policy set)",
			}
		}
	}
	return nil
}

// WithToday is like [Recent.With] for the last Day. It keeps one sum per hour, dated at the hour's end, so that any
// number of amounts fit and each stops counting in time.
func (r Recent) WithToday(amount int64, now time.Time) Recent {
	hour := Movement{At: now.Truncate(time.Hour).Add(time.Hour), Amount: amount}
	if last := len(r) - 1; last >= 0 && r[last].At.Equal(hour.At) {
		hour.Amount = Recent{r[last], hour}.Since(time.Time{})
		r = r[:last]
	}
	return r.With(hour, now.Add(-Day))
}
