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

// ThresholdOf returns the threshold from the cause of a THRESHOLD entry, or "" for the alert on a refusal.
func ThresholdOf(cause string) string {
	if cause == causeRefusal {
		return ""
	}

	kind, rest, _ := strings.Cut(strings.TrimPrefix(cause, KeyThreshold), ":")
	value, _, _ := strings.Cut(rest, ":")
	return kind + ":" + value
}

// The scopes of a shared budget's alerts. An alert's correlation ID holds its scope, a colon and regions: the one whose
// share it is, or those that are missing from the total.
const (
	scopeShare      = "share"
	scopeAllRegions = "all_regions"
)

// ShareThresholdCommand is like [ThresholdCommand] for a budget's own funds. If regions share the budget, its entry says
// that it means this region's share.
func (b *Budget) ShareThresholdCommand(threshold string, funded int64) Command {
	c := ThresholdCommand(b.ID, threshold, funded)
	if b.Policy.Region != "" {
		c.Correlation = scopeShare + ":" + b.Policy.Region
	}
	return c
}

// TotalThresholdCommand is like [ThresholdCommand] for the funds of all regions. Its entry names as many of the missing
// regions as fit.
func (b *Budget) TotalThresholdCommand(threshold string, funded int64, missing []string) Command {
	c := ThresholdCommand(b.ID, threshold+":"+scopeAllRegions, funded)
	c.Correlation = scopeAllRegions

	separator := ":"
	for _, name := range missing {
		if len(c.Correlation)+len(separator)+len(name) > MaxIDBytes {
			break
		}
		c.Correlation += separator + name
		separator = ","
	}
	return c
}

// ThresholdScope returns what the THRESHOLD entry of a shared budget covers: the scope "share" and its region, or
// "all_regions" and a comma-separated list of those that were unreachable. It returns nothing for any other entry.
func (e *Entry) ThresholdScope() (scope, region, missing string) {
	if e.Type != EntryThreshold || strings.HasPrefix(e.Cause, CauseLowBalance) {
		return "", "", ""
	}

	switch scope, regions, _ := strings.Cut(e.Correlation, ":"); scope {
	case scopeShare:
		return scope, regions, ""
	case scopeAllRegions:
		return scope, "", regions
	}
	return "", "", ""
}
