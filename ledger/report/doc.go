// Package report defines accounting periods and the roll-forward of budgets. It is pure.
//
// A roll-forward explains how a balance changed over a month:
//
//	opening + funded − spent + refunded − expired = closing
//
// The balance is the unspent money, available or reserved. Each figure is a difference between the ledger's own
// balances at the two ends of the month, so the equation holds for every entry type. Only the split of the change in
// funds into "funded" and "expired" depends on entry types. A balance that is imported from another system was
// sold there, so it counts as part of "opening" in the month of its import.
package report
