package schema

import "github.com/coffer-ledger/coffer/ledger"

// proposedMarks writes the last tags of an approval request, which say what kind of refund or grant it is about.
func (e *enc) proposedMarks(c *ledger.Command) {
	isOfOrder := c.Order != nil && c.Order.Refund != nil
	e.mark(approvalMistake, isOfOrder && c.Order.Refund.NeverReceived)
	e.mark(approvalEntered, isOfOrder && c.Order.Refund.Provisional)
	e.tagged(approvalStage, c.Stage != 0, func() { e.total(c.Stage, c.Amount, c.Usage) })
	e.tagged(approvalPurchase, c.Payment() != "", func() { e.str(c.Payment()) })
}

func (d *dec) proposedMarks(c *ledger.Command) {
	if c.Order != nil && c.Order.Refund != nil {
		c.Order.Refund.NeverReceived = d.mark(approvalMistake)
		c.Order.Refund.Provisional = d.mark(approvalEntered)
	}
	d.tagged(approvalStage, func() { c.Stage, c.Amount, c.Usage = d.total() })
	if c.Terms != nil {
		d.tagged(approvalPurchase, func() { c.Terms.Payment = d.str() })
	}
}
