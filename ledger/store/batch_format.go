package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Nodes of an older release share the store until its format is raised. This file keeps a batch from writing what they
// cannot read.

// require rejects a feature if the store's format is lower than the one that it needs.
func (b *batch) require(format uint64, feature string) error {
	if b.format >= format {
		return nil
	}
	return b.s.db.Require(b.tx, format, feature)
}

// requireIfNamed is like require, but accepts the empty feature of a command that uses none.
func (b *batch) requireIfNamed(format uint64, feature string) error {
	if feature == "" {
		return nil
	}
	return b.require(format, feature)
}

// checkFeatureFormat rejects a command with an option that the store's format does not allow.
func (b *batch) checkFeatureFormat(c *ledger.Command) error {
	if c.Delivered {
		return b.require(schema.Format9, "a charge for delivered work")
	}
	return b.requireIfNamed(schema.Format3, c.Format3Feature())
}

// checkBudgetFormat rejects a budget command with a field that the store's format does not allow.
func (b *batch) checkBudgetFormat(c *ledger.Command) error {
	if err := b.checkFeatureFormat(c); err != nil {
		return err
	}
	if err := b.requireIfNamed(schema.Format4, c.Format4Feature()); err != nil {
		return err
	}
	if err := b.requireIfNamed(schema.Format5, c.Format5Feature()); err != nil {
		return err
	}
	if err := b.requireIfNamed(schema.Format6, c.Format6Feature()); err != nil {
		return err
	}

	if c.CreditedOrder(nil) != "" {
		if err := b.require(schema.Format7, "store credit for an order"); err != nil {
			return err
		}
	}

	if c.ChangesDiscount() {
		return b.require(schema.Format9, "a campaign's discount")
	}
	if c.Terms != nil && c.Terms.Forfeit {
		return b.require(schema.Format8, "forfeiting credits")
	}
	return nil
}

// checkCartFormat rejects a command on a whole order with a field that the store's format does not allow.
func (b *batch) checkCartFormat(c *ledger.Command) error {
	cart, refund := c.Order, c.Order.Refund

	if !cart.CollectBy.IsZero() {
		return b.require(schema.Format9, "a date to collect by")
	}

	if cart.Paid || cart.Net || cart.UpToTotal > 0 {
		if err := b.require(schema.Format4, "a cart with paid, net or up_to_total_minor"); err != nil {
			return err
		}
	}

	if statesMoney(cart) {
		if err := b.require(schema.Format6, "an order's total, a payment's amount or a reversal"); err != nil {
			return err
		}
	}

	if cart.Channel != "" || c.RepairsOrder() {
		if err := b.require(schema.Format7, "a commit with a channel, or the repair of a whole order"); err != nil {
			return err
		}
	}

	// These two come before the lines that they imply, so that the rejection names the format that is enough.
	if cart.FromCart || cart.MinimumCharge > 0 {
		return b.require(schema.Format8, "HoldCart, or a minimum charge,")
	}
	if refund != nil && refund.GoodwillLine != "" {
		return b.require(schema.Format8, "goodwill for one line")
	}

	refundNeedsLines := refund != nil && refund.Fee+refund.Goodwill > 0
	if len(cart.Lines) > 0 || refundNeedsLines {
		return b.require(schema.Format7, "an order with priced lines")
	}
	return nil
}

// statesMoney reports whether a request has a part in the equation of its order's total.
func statesMoney(c *ledger.OrderCommand) bool {
	ofPayment := c.Refund != nil && (c.Refund.Reversal || c.Refund.PaymentAmount != nil)
	return c.Total != nil || c.Amount != nil || ofPayment
}

// setFormat tells an order by which rules to decide.
func (b *batch) setFormat(o *rows.Order) {
	if b.format < schema.Format4 {
		o.History = nil
		return
	}

	o.History.Format5 = b.format >= schema.Format5
	o.History.Format6 = b.format >= schema.Format6
	o.History.Format7 = b.format >= schema.Format7
	o.History.Format8 = b.format >= schema.Format8
	o.History.Format9 = b.format >= schema.Format9
}

// actor returns the name that the entries and receipts of c record, which older formats cannot store.
func (b *batch) actor(c *ledger.Command) string {
	if b.format < schema.Format3 {
		return ""
	}
	return c.By.Person
}
