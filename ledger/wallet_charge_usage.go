package ledger

import (
	"fmt"
	"math"
)

// A charge or a settlement may state its usage. That is no part of its canonical request, and never stops a bill.

// ModelAttribute is the attribute for which totals prefer [Attempt.Model].
const ModelAttribute = "model"

// maxTokens bounds each count, so that the sum of nine million calls cannot overflow.
const maxTokens = 1_000_000_000_000

// ModelUsage is what a call to a model has used.
type ModelUsage struct {
	Model string
	Tokens
}

// Tokens counts the tokens of one call or of many.
type Tokens struct{ Input, Output, CacheRead, CacheWrite int64 }

// Plus returns the sum of t and other.
func (t Tokens) Plus(other Tokens) Tokens {
	return Tokens{
		addCapped(t.Input, other.Input), addCapped(t.Output, other.Output),
		addCapped(t.CacheRead, other.CacheRead), addCapped(t.CacheWrite, other.CacheWrite),
	}
}

// size returns the approximate size of u, which may be nil, in bytes.
func (u *ModelUsage) size() int {
	if u == nil {
		return 0
	}
	return len(u.Model) + 16
}

func (u *ModelUsage) check() *Rejection {
	least, most := min(u.Input, u.Output, u.CacheRead, u.CacheWrite), max(u.Input, u.Output, u.CacheRead, u.CacheWrite)
	switch {
	case least < 0:
		return Invalid("usage", itoa(least), "0 or more tokens", "is negative")
	case most > maxTokens:
		return Invalid("usage", itoa(most), itoa(maxTokens)+" tokens", "is too large")
	}
	return checkOptionalID("usage.model", u.Model)
}

// Model returns the model that the attempt's first cost has stated, or "". A later one cannot change it, because the totals
// of past periods would change too. The attempt may be nil.
func (a *Attempt) Model() string { return a.UsageIn(0, math.MaxUint64).Model }

// UsageIn returns the tokens of the attempt's entries first through last, and the model that it had by then. The attempt may
// be nil.
func (a *Attempt) UsageIn(first, last uint64) (sum ModelUsage) {
	hasCost := false
	for i := 0; a != nil && i < len(a.Receipts); i++ {
		rc := &a.Receipts[i]
		isCost := rc.Op == OpCharge || rc.Op == OpSettle || rc.Op == OpReclaimCharge
		if !isCost || rc.Outcome.Seq == 0 || rc.Outcome.Seq > last {
			continue
		}

		if rc.Usage != nil && !hasCost {
			sum.Model = rc.Usage.Model
		}
		if rc.Usage != nil && rc.Outcome.Seq >= first {
			sum.Tokens = sum.Plus(rc.Usage.Tokens)
		}
		hasCost = true
	}
	return sum
}

// usageToRecord returns the usage of c on the attempt a, or nil if it has none that can be stored. Tokens without a model get
// that of the attribute, so that they keep it when an erasure removes the attributes.
func (c *Command) usageToRecord(a *Attempt) *ModelUsage {
	if c.Usage == nil || c.Usage.check() != nil {
		return nil
	}
	if c.Usage.Model != "" {
		return c.Usage
	}
	return &ModelUsage{Model: AttributeValue(a.Attributes, ModelAttribute), Tokens: c.Usage.Tokens}
}

// repeats reports whether u states nothing but what is recorded, which may be nil.
func (u *ModelUsage) repeats(recorded *ModelUsage) bool {
	return recorded != nil && u.Tokens == recorded.Tokens && (u.Model == "" || u.Model == recorded.Model)
}

// usageWarning says what the accepted command c has stated in vain, or returns "". a is its attempt afterwards.
func (c *Command) usageWarning(a *Attempt) string {
	recorded := a.receipt(c.Op, c.ID).Usage

	switch invalid := c.Usage.check(); {
	case invalid != nil:
		return "the usage is not recorded: " + invalid.Reason()
	case !c.Usage.repeats(recorded):
		return "the usage is not recorded, because the first request with this id stands"
	case c.Usage.Model != "" && c.Usage.Model != a.Model():
		return fmt.Sprintf("the tokens do not count for the model %q, because a job keeps that of its first settlement", c.Usage.Model)
	}
	return ""
}
