package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// Store credit is a grant like any other, with the same roles and approvals. Its order records it in the same transaction,
// so that no debt is paid twice.

// creditedOrder returns the order whose store credit a budget command concerns, or nil.
func (b *batch) creditedOrder(c *ledger.Command, v *ledger.BudgetView) *rows.Order {
	id := c.CreditedOrder(v.Grant)
	if id == "" {
		return nil
	}
	return b.rows.Order(ledger.OrderKey{Tenant: c.Budget.Tenant, Order: id})
}

// checkCredit rejects a budget command that its order, which may be nil, does not allow.
func checkCredit(c *ledger.Command, o *rows.Order) *ledger.Rejection {
	switch {
	case o == nil:
		return nil
	case o.Unusable != nil:
		return o.Unusable
	case c.Op == ledger.OpFund:
		return o.CheckCredit(c)
	case c.Op == ledger.OpUndoVoid: // the order may have paid that money out since
		return &ledger.Rejection{
			Code: ledger.GrantIllegalState, Field: "grant", Value: ledger.Excerpt(c.NamedGrant()),
			Message: "is store credit for order " + ledger.Excerpt(o.ID) + ", whose void is final",
			Instead: "grant it again under a new key (coffer wallet grant --order)",
		}
	case !o.History.HasLines():
		return &ledger.Rejection{
			Code: ledger.Gone, Field: "grant", Value: ledger.Excerpt(c.NamedGrant()),
			Message: "is store credit for order " + ledger.Excerpt(o.ID) + ", which is archived and cannot owe it again",
			Instead: "take the amount out of the wallet (coffer wallet defund), and settle with the customer yourself",
		}
	}
	return nil
}

// recordCredit tells an order of the accepted grant or void c.
func (b *batch) recordCredit(c *ledger.Command, d *ledger.BudgetDecision, o *rows.Order) {
	h := o.History
	if c.Op == ledger.OpFund {
		h.Owing.Credits = append(h.Owing.Credits, revision.Credit{Wallet: c.Budget.String(), Grant: c.ID, Amount: c.Amount})
	} else {
		h.Owing.Void(c.NamedGrant(), d.Receipt.Removed)
		o.Attribute(c)
	}

	h.Changed = b.now
	o.Resent = o.Resent || b.books.Resent
	b.s.db.MarkChanged(b.tx, b.now, o.Tenant, o.ID)
}
