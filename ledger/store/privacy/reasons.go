package privacy

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/reasons"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// KeepReason stores a reason before a command refers to it. A retry does not bring back one that was erased.
func (s *Store) KeepReason(ctx context.Context, reason *schema.Reason) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, exists, err := tx.Get(schema.Reasons.Key(s.keys, reason)).Wait()
		if err == nil && !exists {
			schema.Reasons.Put(s.keys, tx, nil, reason)
		}
		return err
	})
}

// KeepRefundReason stores the reason for a refund or an undo that is about to run. It does nothing if the order has
// recorded that command, so a retry neither changes a reason nor brings back one that was erased.
func (s *Store) KeepRefundReason(ctx context.Context, c *ledger.Command, text, author string) error {
	undo := c.Op == ledger.OpUndoRefund
	reason := &schema.Reason{Tenant: c.Key.Tenant, Order: c.Key.Order, Text: text, Author: author}
	reason.ID = schema.RefundReasonID(c.Key.Order, c.ID, undo, "")

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		o, err := s.views.ReadOrder(tx, c.Key.Tenant, c.Key.Order)
		if err != nil {
			return err
		}

		known := o.History.Refund(c.ID)
		recorded := known != nil && (!undo || known.Cancelled())
		inStore := o.Revision > 0 || slices.ContainsFunc(o.Benefits, func(res *ledger.Reservation) bool { return res.Archive == 0 })
		if inStore && !recorded {
			schema.Reasons.Put(s.keys, tx, nil, reason)
		}
		return nil
	})
}

// Reason returns the reason with an ID, or nil.
func (s *Store) Reason(ctx context.Context, tenant, id string) (reason *schema.Reason, err error) {
	key := schema.Reasons.Key(s.keys, &schema.Reason{Tenant: tenant, ID: id})
	err = s.db.Read(ctx, func(r kv.Reader) error {
		reason, err = schema.Reasons.Lookup(s.keys, r, key)
		return err
	})
	return reason, err
}

// RevealReasons replaces the references in the texts with their reasons. It reads nothing if there are none.
func (s *Store) RevealReasons(ctx context.Context, tenant string, texts ...*string) error {
	return reasons.Reveal(ctx, s.db, tenant, texts)
}

// ConcealReasons is the inverse of RevealReasons.
func (s *Store) ConcealReasons(ctx context.Context, tenant string, texts ...*string) error {
	return reasons.Conceal(ctx, s.db, tenant, texts)
}

func reasonsStage() stage {
	s := tableStage("reasons", schema.Reasons, (*run).anonymizeReason, nil)
	s.begin = (*run).loadWallets
	return s
}

// anonymizeReason drops the whole text, which may have a name or an address that no attribute has.
func (r *run) anonymizeReason(reason *schema.Reason) finding {
	ownWallet := func(name string) bool { return r.isCustomer(name) || r.wallets[name] != nil }
	concerns := r.orders[reason.Order] != "" || slices.ContainsFunc(reason.Budgets, ownWallet)
	if !concerns && r.scrub(new(reason.Text)) == "" {
		return finding{}
	}

	f := finding{text: reason.Text}
	reason.Text, reason.Order, reason.Budgets = ledger.ErasedAttribute, "", nil
	return f
}
