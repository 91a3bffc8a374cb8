package app

import "github.com/coffer-ledger/coffer/cmd/coffer/commandline"

// synonyms maps terms from payment, commerce and billing systems to the equivalent commands. They are the
// suggestions for unknown commands.
var synonyms = []commandline.Synonym{
	{Words: []string{"voucher", "coupon", "authorize", "hold"}, Commands: []string{"order cart"}},
	{Words: []string{"promo-code"}, Commands: []string{"code create"}},
	{Words: []string{"gift-card"}, Commands: []string{"card sell"}},
	{Words: []string{"capture", "charge", "redeem", "pay"}, Commands: []string{"order commit"}},
	{Words: []string{"cancel"}, Commands: []string{"order release", "charge release"}},
	{Words: []string{"void"}, Commands: []string{"order release", "order resolve"}},
	{Words: []string{"refund", "reversal"}, Commands: []string{"order return", "order refund", "charge refund"}},
	{Words: []string{"history", "timeline"}, Commands: []string{"order explain", "charge explain"}},
	{Words: []string{"status"}, Commands: []string{"order explain", "campaign get"}},
	{Words: []string{"balance"}, Commands: []string{"campaign get", "wallet get"}},
	{Words: []string{"top-up", "topup", "deposit"}, Commands: []string{"campaign fund", "wallet grant"}},
	{Words: []string{"withdraw"}, Commands: []string{"campaign defund"}},
	{Words: []string{"chargeback", "dispute"}, Commands: []string{"order reverse-payment"}},
	{Words: []string{"compare", "match"}, Commands: []string{"reconcile", "statement import"}},
	{Words: []string{"stop", "delete"}, Commands: []string{"campaign freeze", "campaign close"}},
	{Words: []string{"confirm", "four-eyes"}, Commands: []string{"approval approve"}},
	{Words: []string{"cases"}, Commands: []string{"case list"}},
	{Words: []string{"backup", "dump"}, Commands: []string{"store snapshot"}},
	{Words: []string{"webhook"}, Commands: []string{"events sinks create"}},
}
