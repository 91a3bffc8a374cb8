package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// isReturn reports whether the refund is a return of priced lines, or goodwill on them. A repair is neither, because it
// says that the money is back too.
func (d *division) isReturn() bool {
	request := &d.refund.Request
	if request.Fee+request.Goodwill > 0 || len(request.Cards.Wallets) > 0 {
		return true
	}
	return d.History.HasLines() && request.ReturnsLines() && d.refund.Repair == nil
}

// isPayout reports whether r only gives money back, on an order with priced lines.
func isPayout(o *Order, r *revision.Refund) bool {
	takesGoods := r.Return != nil || r.Request.Everything
	return o.History.HasLines() && !takesGoods && len(r.Shares) == 0
}

// planReturn finds the shares of a return.
func (d *division) planReturn() error {
	request := &d.refund.Request
	if r := d.checkRefundable(request); r != nil {
		return r
	}

	lines := d.before.Lines()

	// A refund of everything, such as a repair, has overtaken the return. The return applies if that refund is undone.
	if len(request.Lines) > 0 && d.before.Account.RefundedAsWhole {
		d.postponed = true
		return nil
	}

	plan, rejection := lines.PlanReturn(request)
	if rejection != nil {
		return rejection
	}
	d.goods, d.lastGoods = plan.Return, plan.LastGoods

	if err := d.planCards(); err != nil {
		return err
	}

	// The return of everything cancels the order, and with it every edit.
	d.abandoned = lines.EditsWithout(request)
	if !request.Everything && slices.ContainsFunc(d.abandoned, d.isOnOffer) {
		return errEditFirst("an unpaid edit has already taken units of these lines out of the order")
	}

	priced, free := d.paidBenefits()
	for _, res := range priced {
		switch amount := plan.Amounts[res.Key.Benefit]; {
		case d.refundedAlone(res):
			d.refusals.add(res.Key.Benefit, refundConflict(d.refund.ID, "lines"))
		case amount > 0:
			d.add(res, revision.ShareOf(res, lastPaid(res), amount))
		}
	}
	return d.finish(free)
}

// amountsToApprove returns what the refund moves. For a return, that includes its money, which shops pay out unseen.
func (d *division) amountsToApprove() []ledger.BenefitAmount {
	amounts := amountsOf(d.shares)
	if d.goods == nil {
		return amounts
	}

	planned := revision.Refund{Request: d.refund.Request, Return: d.goods, Shares: d.shares}
	currency := d.before.Accounted().Price.Currency
	inMoney := planned.InMoney(currency)

	// Goodwill of 5 comes with its payout of 5. That money has moved, so a denial would only keep it out of the books.
	if paidOut := planned.Request.PaymentAmount; paidOut != nil && *paidOut >= inMoney {
		return amounts
	}
	return append(amounts, ledger.BenefitAmount{Currency: currency, Amount: inMoney})
}

func (d *division) isOnOffer(edit *revision.Revision) bool {
	return d.before.IsOnOffer(edit, d.Now)
}

// returnView describes a return, or returns nil for any other refund.
func returnView(r *revision.Refund) *ledger.OrderReturn {
	if r.Return == nil {
		return nil
	}
	return &ledger.OrderReturn{
		Lines: r.Return.All(), Price: r.Return.Price() + r.Request.Goodwill, Fee: r.Request.Fee, Owed: r.Return.Owed,
		GoodwillLine: r.Request.GoodwillLine, CardsTaken: r.Return.CardsTaken(),
	}
}
