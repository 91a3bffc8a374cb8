package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// runBudget decides and applies a budget command.
func (b *batch) runBudget(c *ledger.Command, out *Applied) error {
	if err := b.checkFeatureFormat(c); err != nil {
		return err
	}
	if feature := c.Format4Feature(); feature != "" {
		if err := b.require(schema.Format4, feature); err != nil {
			return err
		}
	}
	if feature := c.Format5Feature(); feature != "" {
		if err := b.require(schema.Format5, feature); err != nil {
			return err
		}
	}
	if feature := c.Format6Feature(); feature != "" {
		if err := b.require(schema.Format6, feature); err != nil {
			return err
		}
	}
	if c.CreditedOrder(nil) != "" {
		if err := b.require(schema.Format7, "store credit for an order"); err != nil {
			return err
		}
	}
	if c.Terms != nil && c.Terms.Forfeit {
		if err := b.require(schema.Format8, "forfeiting credits"); err != nil {
			return err
		}
	}

	v := ledger.BudgetView{Now: b.now, Format: b.format}
	if err := b.loadBudgetView(c, &v); err != nil {
		return err
	}
	if isNew := v.Receipt == nil; isNew && c.Price.Stated() {
		if err := b.require(schema.Format7, "the price of credits"); err != nil {
			return err
		}
	}

	var d ledger.BudgetDecision
	if err := b.books.WithLots(func() { d = ledger.DecideBudget(&v, c) }); err != nil {
		return err
	}

	var credited *rows.Order
	if d.Rejection == nil && !d.Result.Replayed {
		if err := b.s.Regions.VerifyIncoming(b.tx, c); err != nil {
			return err
		}

		credited = b.creditedOrder(c, &v)
		d.Rejection = checkCredit(c, credited)
	}
	addCurrency(d.Rejection, v.Budget)
	if err := b.review.AdmitBudget(c, &v, &d); err != nil {
		return err
	}
	if d.Rejection != nil {
		return d.Rejection
	}
	b.applying = true
	if err := b.applyBudget(c, &d); err != nil {
		return err
	}
	if credited != nil {
		b.recordCredit(c, &d, credited)
	}
	if v.Into != nil {
		merged, err := b.books.Merged(v.Buckets[0], b.format)
		if err != nil {
			return err
		}
		merged.Settle(nil, b.actor(c))
	}
	b.applying = false
	out.Result = d.Result
	return nil
}

// loadBudgetView loads the state that the decision on a budget command reads into v.
func (b *batch) loadBudgetView(c *ledger.Command, v *ledger.BudgetView) (err error) {
	tenant := c.Budget.Tenant
	if v.Budget, err = b.books.Budget(c.Budget); err != nil {
		return err
	}
	if receipt := b.rows.Receipt(tenant, c.ID); receipt != nil {
		v.Receipt = receipt.Value
	}
	if sink := c.Policy.ReversalSink; !sink.IsZero() {
		if v.Sink, err = b.books.Budget(sink); err != nil {
			return err
		}
	}
	if v.Limits, err = b.usage.Limits(tenant, c.Limits); err != nil {
		return err
	}
	if c.Op == ledger.OpCreate || v.Budget == nil || v.Receipt != nil {
		return nil
	}
	if v.Buckets, err = b.books.BucketsFor(c, v.Budget); err != nil {
		return err
	}
	paid := c
	if c.Op == ledger.OpUndoVoid {
		paid = possibleRedemption(c.Budget, c.NamedGrant())
	}
	if order, redeemed := paid.PayingOrder(); redeemed {
		v.Payment = b.rows.Reservation(order)
	}
	v.Wallets = b.books.WalletsFor(v.Budget, b.format)
	// BREAKAGE renews a wallet's plans itself, so that the renewal appears in the command's result.
	if len(v.Buckets) > 0 && v.Budget.Kind == ledger.KindWallet && c.Op != ledger.OpBreakage {
		if err := b.books.Refresh(v.Buckets[0], b.format); err != nil {
			return err
		}
		if grant := c.NamedGrant(); grant != "" {
			v.Grant = b.rows.Receipt(tenant, grant).Value
		}
	}
	return b.loadRecipient(c.Recipient(), v)
}

// loadRecipient loads a wallet into v, unless its ID is zero.
func (b *batch) loadRecipient(id ledger.BudgetID, v *ledger.BudgetView) error {
	if id.IsZero() {
		return nil
	}
	b.books.PrefetchBucket(ledger.BucketID{Budget: id})
	bucket, err := b.books.Bucket(ledger.BucketID{Budget: id})
	if err != nil || !bucket.Exists {
		return err
	}
	v.Into, _ = b.books.Cached(id)
	v.IntoBucket = &bucket.Value
	return b.books.Refresh(v.IntoBucket, b.format)
}

// applyBudget applies the decision on a budget command to the batch's cached rows.
func (b *batch) applyBudget(c *ledger.Command, d *ledger.BudgetDecision) error {
	if err := b.books.ApplyBudget(c.Op, d, b.actor(c)); err != nil {
		return err
	}
	if d.Grant != nil {
		b.rows.Receipt(c.Budget.Tenant, c.NamedGrant()).Set(d.Grant)
	}
	if d.Receipt != nil {
		d.Receipt.Actor = b.actor(c)
		b.rows.Receipt(c.Budget.Tenant, c.ID).Set(d.Receipt)
	}
	if !d.Result.Replayed {
		b.linkRedemption(c)
	}
	if c.Op == ledger.OpFund || c.Op == ledger.OpDefund {
		b.s.Regions.RecordTransfer(b.tx, b.now, c, d.Result.Replayed)
	}
	if d.Budget == nil {
		return nil
	}
	b.usage.MarkAttached(c)
	if b.format < schema.Format3 {
		return nil
	}
	return b.s.Regions.RecordStateChange(b.tx, b.now, c, d.Budget)
}
