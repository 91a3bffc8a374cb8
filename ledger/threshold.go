package ledger

import (
	"fmt"
	"math"
	"strings"
)

// Reached returns the alert thresholds that the budget has reached, given its balances and its spending rate in minor
// units per second. "spent:80" means that at least 80% of its funds are spent or held, and "dry:2h0m0s" that it will
// be exhausted within two hours.
func (b *Budget) Reached(total Balances, rate float64) []string {
	var reached []string
	p := &b.Policy
	if p.AlertSpent != 0 && total.Funded > 0 && 100*float64(total.Available) <= float64(total.Funded)*float64(100-p.AlertSpent) {
		reached = append(reached, fmt.Sprintf("spent:%d", p.AlertSpent))
	}
	if p.AlertDry != 0 && SecondsUntilExhausted(total.Available, rate) <= p.AlertDry.Seconds() {
		reached = append(reached, "dry:"+p.AlertDry.String())
	}
	return reached
}

// SecondsUntilExhausted returns the number of seconds until the available amount is used up at the given rate per
// second, or +Inf if the rate is not positive.
func SecondsUntilExhausted(available int64, rate float64) float64 {
	if rate <= 0 {
		return math.Inf(1)
	}
	return max(0, float64(available)) / rate
}

// ThresholdCommand returns the command that records that a budget has reached a threshold. Its key includes the
// threshold and the funded total, so the alert is recorded once for each value of the funded total.
func ThresholdCommand(b BudgetID, threshold string, funded int64) Command {
	return Command{Op: OpThreshold, Budget: b, ID: fmt.Sprintf(KeyThreshold+"%s:%d:%016x", threshold, funded, Hash64(0, b.Tenant, b.Funder, b.Key))}
}

// ThresholdOf returns the threshold from the cause of a THRESHOLD entry.
func ThresholdOf(cause string) string {
	kind, rest, _ := strings.Cut(strings.TrimPrefix(cause, KeyThreshold), ":")
	value, _, _ := strings.Cut(rest, ":")
	return kind + ":" + value
}
