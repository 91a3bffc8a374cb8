package revision

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// Return is the part of a [Refund] that only the return of priced lines has. Goodwill is a return without lines.
type Return struct {
	// Table has the units that came back, with what each payer has paid for them.
	*basket.Table
	// Listed has the same units as the revision Revision lists them, which is before any goodwill.
	Listed   *basket.Table
	Revision uint64
	// Fees has each payer's part of the fee.
	Fees []int64
	// Owed and Unrelated are the results of [account.Account.OwedFor] and [account.Account.UnrelatedPayouts].
	Owed, Unrelated int64
	// Cards lists the gift cards that it has taken back.
	Cards []TakenCard
	// CardsRefused is set if what the request says about its gift cards would have been refused, had its money not moved
	// already.
	CardsRefused bool
}

func (goods *Return) asListedBy(r *Revision) *basket.Table {
	if r.Number == goods.Revision {
		return goods.Listed
	}
	return goods.Table
}

func (goods *Return) feeOf(benefit string) int64 {
	if column := goods.Column(benefit); column >= 0 {
		return goods.Fees[column]
	}
	return 0
}

// refundTo returns what a benefit is to get back.
func (goods *Return) refundTo(benefit string) int64 {
	return goods.Share(goods.Column(benefit)) - goods.feeOf(benefit)
}

func (r *Refund) isReturnInEffect() bool { return r.Return != nil && r.inEffect() }

// value returns by how much a return lowers the total.
func (r *Refund) value() int64 { return r.Return.Price() + r.Request.Goodwill - r.Request.Fee }

// InMoney returns the part of a return's value that no benefit has got.
func (r *Refund) InMoney(currency string) int64 { return r.value() - r.sumShares(currency) }

// ReturnPlan is the result of pricing a return.
type ReturnPlan struct {
	Return *Return
	// Amounts is what each benefit gets back now, by its key.
	Amounts map[string]int64
	// LastGoods is set if it takes back the order's last goods.
	LastGoods bool
}

// PlanReturn prices a return or goodwill. It changes nothing.
func (l Lines) PlanReturn(request *ledger.RefundRequest) (*ReturnPlan, *ledger.Rejection) {
	t, units := l.Table(), request.Lines
	if request.Everything {
		units = t.All()
	}
	if r := l.checkUnits(units, t); r != nil {
		return nil, r
	}

	part := t.Part(units)
	goods := &Return{Table: part, Listed: l.listed().PartLike(part, t), Revision: l.revision.Number}
	if r := cmp.Or(l.checkAmounts(request, goods.MaxFee()), l.checkGoodwill(request, t)); r != nil {
		return nil, r
	}
	goods.Fees = goods.DivideFee(request.Fee)

	// A chargeback has returned the coupon's 10, so it cannot get 4 more for b. See refundWithheldShares.
	t.Remove(goods.Table)
	plan := &ReturnPlan{Return: goods, Amounts: map[string]int64{}, LastGoods: goods.Goods() > 0 && t.Goods() == 0}
	for _, p := range t.Payers {
		spare := l.spentBeyondShare(p.Benefit, t) - goods.feeOf(p.Benefit)
		plan.Amounts[p.Benefit] = max(0, min(goods.refundTo(p.Benefit), spare))
	}

	if request.Everything {
		for _, benefit := range l.Unlisted() {
			plan.Amounts[benefit] = l.spentOnLines(benefit)
		}
	}
	return plan, nil
}

// Unlisted returns the benefits that have paid for the order, but have no share of its lines. Before store format 11, a gift
// card's 20 could be reserved beside a cart. If they stayed spent, the order would owe 90 on a payment of 70.
func (l Lines) Unlisted() (benefits []string) {
	t := l.Table()
	l.standing.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		hasPaid := a.Leg.Currency == l.revision.Price.Currency && l.spentOnLines(benefit) > 0
		if hasPaid && t.Column(benefit) < 0 {
			benefits = append(benefits, benefit)
		}
	})
	return benefits
}

// spentBeyondShare returns what a benefit has spent beyond its share of a table.
func (l Lines) spentBeyondShare(benefit string, t *basket.Table) int64 {
	return l.spentOnLines(benefit) - t.Share(t.Column(benefit))
}

func (l Lines) checkUnits(units []ledger.RefundLine, t *basket.Table) *ledger.Rejection {
	for i, u := range units {
		left := t.Units(u.ID)
		if u.Quantity <= left {
			continue
		}

		hadLine := func(r *Refund) bool { return r.Return != nil && r.Return.Line(u.ID) != nil }
		if l.revision.Basket.Line(u.ID) == nil && !l.standing.history.Refunds.has(hadLine) {
			return lineNotFound(fmt.Sprintf("lines[%d].line_id", i), u.ID, "is not a paid line of the order")
		}
		return &ledger.Rejection{
			Code: ledger.RefundExceedsCommit, Field: fmt.Sprintf("lines[%d].quantity", i), Value: fmt.Sprint(u.Quantity), Limit: fmt.Sprint("up to ", left),
			Message: "exceeds the units of line " + ledger.Excerpt(u.ID) + " that have not come back", Instead: "list its lines (coffer order get)",
		}
	}
	return nil
}

func lineNotFound(field, id, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.QuoteLineNotFound, Field: field, Value: ledger.Excerpt(id), Message: message, Instead: "list its lines (coffer order get)",
	}
}

func (l Lines) tooHigh(code ledger.Code, field string, amount, limit int64, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: code, Field: field, Value: fmt.Sprint(amount), Limit: fmt.Sprint("up to ", limit), Currency: l.revision.Price.Currency, Message: message,
	}
}

func (l Lines) checkAmounts(request *ledger.RefundRequest, maxFee int64) *ledger.Rejection {
	switch {
	case len(request.Amounts) > 0:
		return ledger.Invalid("amounts_minor", "given", "none", "cannot be combined with priced lines; refund an amount under its own ID")
	case request.Fee > maxFee:
		return l.tooHigh(ledger.InvalidArgument, "fee_minor", request.Fee, maxFee, "exceeds what the customer has given for these lines")
	}
	return nil
}

// RecordReturn makes r the return that was planned for it. r must not be in effect yet.
func (l Lines) RecordReturn(r *Refund, goods *Return, shares []Share) {
	before := l.account()

	owing := &l.standing.history.Owing
	owing.Concessions = before.Returns.Concessions
	owing.Revocable = 0

	r.Return, r.Shares = goods, shares
	goods.Unrelated = before.UnrelatedPayouts()
	goods.Owed = before.OwedFor(r.InMoney(before.Price.Currency))
}
