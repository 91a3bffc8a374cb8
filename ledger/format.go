package ledger

// atLeast reports whether the decision may write the given store format.
func (v *View) atLeast(format uint64) bool { return v.Format >= format }

// atLeast reports whether the decision may write the given store format.
func (v *BudgetView) atLeast(format uint64) bool { return v.Format >= format }
