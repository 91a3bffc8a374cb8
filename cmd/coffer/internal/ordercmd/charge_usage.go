package ordercmd

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// usageFlags holds what a call to a model has used.
type usageFlags struct {
	Model            string `help:"The model that was called. Totals by model prefer it to the attribute." placeholder:"NAME"`
	InputTokens      int64  `help:"Tokens of input, without those of the cache." placeholder:"N" range:"0 to 1000000000000"`
	OutputTokens     int64  `help:"Tokens of output, with those of reasoning." placeholder:"N" range:"0 to 1000000000000"`
	CacheReadTokens  int64  `help:"Tokens that were read from the model's cache." placeholder:"N" range:"0 to 1000000000000"`
	CacheWriteTokens int64  `help:"Tokens that were written to that cache." placeholder:"N" range:"0 to 1000000000000"`
	CostMicros       int64  `help:"What the provider charges you for the call, in millionths of your currency." placeholder:"N" range:"0 to 1000000000000"`
}

// usage returns nil if no flag is set.
func (f usageFlags) usage() *cofferv1.ModelUsage {
	if f == (usageFlags{}) {
		return nil
	}
	return &cofferv1.ModelUsage{
		Model: f.Model, InputTokens: f.InputTokens, OutputTokens: f.OutputTokens, CacheReadTokens: f.CacheReadTokens, CacheWriteTokens: f.CacheWriteTokens,
		CostMicros: f.CostMicros,
	}
}
