package ledger

// Store credit is a grant that pays what an order owes for its returns. The order records it in the same transaction.

// storeCreditMark is the correlation of the entries that grant or void store credit.
const storeCreditMark = "$return"

// OfStoreCredit reports whether the entry grants or voids store credit, which is a refund and no sale of credits.
func (e *Entry) OfStoreCredit() bool {
	return (e.Type == EntryFund || e.Type == EntryVoid) && e.Correlation == storeCreditMark
}

// CreditedOrder returns the order whose store credit a budget command grants, voids or restores, or "". grant is the
// receipt of [Command.NamedGrant], or nil.
func (c *Command) CreditedOrder(grant *BudgetReceipt) string {
	changesGrant := c.Op == OpVoidGrant || c.Op == OpUndoVoid
	if changesGrant && grant != nil && grant.Op == OpFund {
		return requestField(OpFund, grant.Request, "order_id")
	}
	return c.terms().Order
}

func (c *Command) checkStoreCredit() *Rejection {
	t := c.terms()
	if t.Order == "" {
		return nil
	}

	if t.Free || !t.Starts.IsZero() {
		return Invalid("order_id", Excerpt(t.Order), "none", "cannot be combined with free or start_time")
	}
	return checkID("order_id", t.Order)
}

// markStoreCredit marks the entries of a grant or a void, if that concerns store credit.
func (w *walletTx) markStoreCredit(v *BudgetView, c *Command) {
	if c.CreditedOrder(v.Grant) == "" {
		return
	}

	for i := range w.entries {
		en := &w.entries[i].Entry
		isOwn := en.Type == EntryVoid || en.Type == EntryFund && en.Peer == nil
		if isOwn {
			en.Correlation = storeCreditMark
		}
	}
}
