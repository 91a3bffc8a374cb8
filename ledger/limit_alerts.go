package ledger

import "fmt"

// MaxLimitAlerts is the maximum length of Limit.AlertPercents.
const MaxLimitAlerts = 8

// AlertsReached returns those of l.AlertPercents that a subject has reached, given its usage and its maximum.
func (l *Limit) AlertsReached(used, maximum int64) []int {
	for i, percent := range l.AlertPercents {
		// The share of the maximum is rounded up, and computed in two parts so that it cannot overflow.
		p := int64(percent)
		threshold := maximum/100*p + (maximum%100*p+99)/100

		if used <= 0 || used < threshold {
			return l.AlertPercents[:i]
		}
	}
	return l.AlertPercents
}

func (l *Limit) checkAlerts() *Rejection {
	const field = "alert_percents"

	if len(l.AlertPercents) > MaxLimitAlerts {
		return Invalid(field, fmt.Sprint(len(l.AlertPercents)), fmt.Sprint(MaxLimitAlerts), "exceeds the maximum count")
	}

	for i, percent := range l.AlertPercents {
		if percent < 1 || percent > 100 {
			return Invalid(field, fmt.Sprint(percent), "1 to 100", "is out of range")
		}
		if i > 0 && l.AlertPercents[i-1] >= percent {
			return Invalid(field, fmt.Sprint(percent), "each percentage once, sorted", "is repeated or out of order")
		}
	}

	// The usage of a global limit is divided into shares, and no command knows their sum.
	if len(l.AlertPercents) > 0 && len(l.By) == 0 {
		r := Invalid(field, fmt.Sprint(l.AlertPercents[0]), "none for a global limit", "requires an attribute in by")
		r.Instead = "set an alert on the budget (coffer campaign update --alert-spent)"
		return r
	}
	return nil
}
