package ledger

import "cmp"

// A charge or a settlement may state its usage. That is no part of its canonical request, and never stops a bill.

// ModelAttribute is the attribute for which totals prefer the model of a [Cost].
const ModelAttribute = "model"

// maxTokens bounds each count and the cost, so that the sum of nine million calls cannot overflow.
const maxTokens = 1_000_000_000_000

// ModelUsage is what a call to a model has used.
type ModelUsage struct {
	Model string
	Tokens
}

// Tokens counts the tokens of one call or of many. CostMicros is what the provider has charged for them, in millionths of
// the seller's currency.
type Tokens struct{ Input, Output, CacheRead, CacheWrite, CostMicros int64 }

// Plus returns the sum of t and other. Either may be a correction, whose counts can be negative.
func (t Tokens) Plus(other Tokens) Tokens {
	add := func(a, b int64) int64 {
		if b < 0 {
			return a + b
		}
		return addCapped(a, b)
	}

	return Tokens{
		add(t.Input, other.Input), add(t.Output, other.Output),
		add(t.CacheRead, other.CacheRead), add(t.CacheWrite, other.CacheWrite),
		add(t.CostMicros, other.CostMicros),
	}
}

func (t Tokens) negated() Tokens {
	return Tokens{-t.Input, -t.Output, -t.CacheRead, -t.CacheWrite, -t.CostMicros}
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
	case u.CostMicros < 0 || u.CostMicros > maxTokens:
		return Invalid("usage.cost_micros", itoa(u.CostMicros), "0 to "+itoa(maxTokens), "is out of range")
	}
	return checkOptionalID("usage.model", u.Model)
}

// usageToRecord returns the usage of c on the attempt a, or nil if it has none that can be stored. Tokens without a model get
// that of the attribute, so that they keep it when an erasure removes the attributes.
func (c *Command) usageToRecord(a *Attempt) *ModelUsage {
	if c.Usage == nil || c.Usage.check() != nil {
		return nil
	}

	u := *c.Usage
	u.Model = cmp.Or(u.Model, AttributeValue(a.Attributes, ModelAttribute))
	return &u
}

// repeats reports whether u states nothing but what is recorded, which may be nil. It ignores the cost.
func (u *ModelUsage) repeats(recorded *ModelUsage) bool {
	if recorded == nil {
		return false
	}

	stated := *u
	stated.Model, stated.CostMicros = cmp.Or(u.Model, recorded.Model), recorded.CostMicros
	return stated == *recorded
}

// usageWarning says what the accepted command c has stated in vain, or returns "". a is its attempt afterwards.
func (c *Command) usageWarning(a *Attempt) string {
	if invalid := c.Usage.check(); invalid != nil {
		return "the usage is not recorded: " + invalid.Reason()
	}
	if c.Stage != 0 || a.StandingTotal() != nil { // a total that yields is no mistake
		return ""
	}

	switch recorded := a.receipt(c.Op, c.ID).Usage; {
	case !c.Usage.repeats(recorded):
		return "the usage is not recorded, because the first request with this id stands"
	case c.Usage.CostMicros == recorded.CostMicros:
		return ""
	}
	return "the cost is not recorded, because the first request with this id stands"
}
