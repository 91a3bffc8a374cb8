package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// usageOf returns nil for a message that states nothing.
func usageOf(m *cofferv1.ModelUsage) *ledger.ModelUsage {
	u := ledger.ModelUsage{Model: m.GetModel(), Tokens: tokensOf(m)}
	if u == (ledger.ModelUsage{}) {
		return nil
	}
	return &u
}

// tokensOf returns the counts of a message, which may be nil.
func tokensOf(m *cofferv1.ModelUsage) ledger.Tokens {
	return ledger.Tokens{
		Input: m.GetInputTokens(), Output: m.GetOutputTokens(), CacheRead: m.GetCacheReadTokens(), CacheWrite: m.GetCacheWriteTokens(),
		CostMicros: m.GetCostMicros(),
	}
}

// UsageMessage returns nil if u is nil or states nothing.
func UsageMessage(u *ledger.ModelUsage) *cofferv1.ModelUsage {
	if u == nil || *u == (ledger.ModelUsage{}) {
		return nil
	}
	return &cofferv1.ModelUsage{
		Model: u.Model, InputTokens: u.Input, OutputTokens: u.Output, CacheReadTokens: u.CacheRead, CacheWriteTokens: u.CacheWrite,
		CostMicros: u.CostMicros,
	}
}

// AddTokens adds the tokens of more to a total of a statement.
func AddTokens(total *cofferv1.StatementTotal, more *cofferv1.ModelUsage) {
	total.Usage = UsageMessage(&ledger.ModelUsage{Tokens: tokensOf(total.GetUsage()).Plus(tokensOf(more))})
}

// WithoutCost returns what a customer may see of a usage, or nil if that is nothing. The provider's cost would reveal the margin.
func WithoutCost(m *cofferv1.ModelUsage) *cofferv1.ModelUsage {
	u := ledger.ModelUsage{Model: m.GetModel(), Tokens: tokensOf(m)}
	u.CostMicros = 0
	return UsageMessage(&u)
}
