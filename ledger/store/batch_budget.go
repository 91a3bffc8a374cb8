package store

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// runBudget decides and applies a command on a budget itself, such as one that creates or funds it.
func (b *batch) runBudget(c *ledger.Command, out *Applied) error {
	v := ledger.BudgetView{Now: b.now}
	if err := b.loadBudgetView(c, &v); err != nil {
		return err
	}

	renewals, err := b.loadRenewals(c, &v)
	if err != nil {
		return err
	}

	var d ledger.BudgetDecision
	if err := b.books.WithLots(func() { d = ledger.DecideBudget(&v, c) }); err != nil {
		return err
	}

	credited, err := b.finalizeBudgetDecision(c, &v, &d)
	if err != nil {
		return err
	}
	if d.Rejection != nil {
		return d.Rejection
	}

	if err := b.writeBudget(c, &v, &d, credited); err != nil {
		return err
	}

	renewals.record(&d)
	out.Result = d.Result
	return nil
}

// loadBudgetView loads the state that the decision on a budget command reads into v.
func (b *batch) loadBudgetView(c *ledger.Command, v *ledger.BudgetView) (err error) {
	tenant := c.Budget.Tenant

	v.Budget, err = b.books.Budget(c.Budget)
	if err != nil {
		return err
	}

	receipt := b.rows.Receipt(tenant, c.ID)
	if receipt != nil {
		v.Receipt = receipt.Value
	}

	if !c.Policy.ReversalSink.IsZero() {
		v.Sink, err = b.books.Budget(c.Policy.ReversalSink)
		if err != nil {
			return err
		}
	}

	v.Limits, err = b.usage.Limits(tenant, c.Limits)
	if err != nil {
		return err
	}

	// A new or missing budget has no balances, and a retry is answered from its receipt.
	needsBalances := c.Op != ledger.OpCreate && v.Budget != nil && v.Receipt == nil
	if !needsBalances {
		return nil
	}
	return b.loadBalances(c, v)
}

// loadBalances loads the buckets of an existing budget into v, with the grant, payment and recipient that c refers to.
func (b *batch) loadBalances(c *ledger.Command, v *ledger.BudgetView) (err error) {
	v.Buckets, err = b.books.BucketsFor(c, v.Budget)
	if err != nil {
		return err
	}

	v.Payment = b.redemptionPayment(c)
	v.Wallets = b.books.WalletsFor(v.Budget)

	// BREAKAGE renews a wallet's plans itself, so that the renewal appears in the command's result.
	isWallet := len(v.Buckets) > 0 && v.Budget.Kind == ledger.KindWallet
	if isWallet && c.Op != ledger.OpBreakage {
		if err := b.books.Refresh(v.Buckets[0]); err != nil {
			return err
		}

		grant := c.NamedGrant()
		if grant != "" {
			v.Grant = b.rows.Receipt(c.Budget.Tenant, grant).Value
		}
	}

	return b.loadRecipient(c.Recipient(), v)
}

// redemptionPayment returns the reservation that pays for the grant of c if that may be a redemption, and otherwise nil.
func (b *batch) redemptionPayment(c *ledger.Command) *ledger.Reservation {
	grant := c
	if c.Op == ledger.OpUndoVoid {
		grant = possibleRedemption(c.Budget, c.NamedGrant())
	}

	order, redeemed := grant.PayingOrder()
	if !redeemed {
		return nil
	}
	return b.rows.Reservation(order)
}

// loadRecipient loads a wallet into v, unless its ID is zero.
func (b *batch) loadRecipient(id ledger.BudgetID, v *ledger.BudgetView) error {
	if id.IsZero() {
		return nil
	}

	wallet := ledger.BucketID{Budget: id}
	b.books.PrefetchBucket(wallet)
	bucket, err := b.books.Bucket(wallet)
	if err != nil || !bucket.Exists {
		return err
	}

	v.Into, _ = b.books.Cached(id)
	v.IntoBucket = &bucket.Value
	return b.books.Refresh(v.IntoBucket)
}

// finalizeBudgetDecision applies the rules that a budget does not know: those of regions, store credit, returned
// gift cards and approvals. They may turn d into a rejection. It returns the order whose store credit c concerns, or nil.
func (b *batch) finalizeBudgetDecision(c *ledger.Command, v *ledger.BudgetView, d *ledger.BudgetDecision) (*rows.Order, error) {
	var credited *rows.Order

	takesEffect := d.Rejection == nil && !d.Result.Replayed
	if takesEffect {
		if err := b.s.Regions.VerifyIncoming(b.tx, c); err != nil {
			return nil, err
		}

		if err := b.checkDiscountFormat(c); err != nil {
			return nil, err
		}
		if err := b.checkAutomaticRoom(v.Budget, d.Budget); err != nil {
			return nil, err
		}

		credited = b.creditedOrder(c, v)
		d.Rejection = cmp.Or(checkCredit(c, credited), b.checkReturnedCard(c, d))
	}

	addCurrency(d.Rejection, v.Budget)
	return credited, b.review.AdmitBudget(c, v, d)
}

// writeBudget applies an accepted decision to the overlay, with all that follows from it. credited may be nil.
func (b *batch) writeBudget(c *ledger.Command, v *ledger.BudgetView, d *ledger.BudgetDecision, credited *rows.Order) error {
	b.applying = true // stays set after an error, which then aborts the attempt

	if err := b.s.Regions.RecordTermsChange(b.tx, b.now, c, v.Budget, d.Budget); err != nil {
		return err
	}
	if err := b.applyBudget(c, d); err != nil {
		return err
	}
	if credited != nil {
		b.recordCredit(c, d, credited)
	}

	b.applying = false
	return nil
}

// applyBudget applies the decision on a budget command to the batch's cached rows.
func (b *batch) applyBudget(c *ledger.Command, d *ledger.BudgetDecision) error {
	tenant, actor := c.Budget.Tenant, c.By.Person

	if createsWallet := c.Op == ledger.OpCreate && c.Kind == ledger.KindWallet && d.Budget != nil; createsWallet {
		d.Budget.Codeless = !b.issuesCard && b.s.db.KnownFormat() >= schema.Format11
	}
	if err := b.books.ApplyBudget(c.Op, d, actor); err != nil {
		return err
	}

	if d.Grant != nil {
		b.rows.Receipt(tenant, c.NamedGrant()).Set(d.Grant)
	}
	if d.Receipt != nil {
		d.Receipt.Actor = actor
		b.rows.Receipt(tenant, c.ID).Set(d.Receipt)
	}
	if !d.Result.Replayed {
		b.linkRedemption(c)
	}

	mayBeTransfer := c.Op == ledger.OpFund || c.Op == ledger.OpDefund
	if mayBeTransfer {
		b.s.Regions.RecordTransfer(b.tx, b.now, c, d.Result.Replayed)
	}

	// The rest follows from a new definition.
	if d.Budget == nil {
		return nil
	}

	b.usage.MarkAttached(c)
	return b.s.Regions.RecordStateChange(b.tx, b.now, c, d.Budget)
}
