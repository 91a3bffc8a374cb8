package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// Basket holds the priced lines of a revision.
type Basket struct {
	basket.Table
	// Taxes has the tax of each line, or is nil. It moves no money.
	Taxes []int64

	// The remaining fields say what the table allows for, because it had happened when the revision was held.

	// Returned lists the returns, by their index in History.Refunds.
	Returned []int
	// Refunded is what each payer had got back by amount.
	Refunded []int64
	// Exchanged is that of [account.Returns].
	Exchanged int64
}

// Lines is the view of an order with priced lines, as one of its revisions states them.
type Lines struct {
	standing Standing
	revision *Revision
}

// Lines returns the lines of the paid revision, or else of the current one. It returns nil if that has none.
func (s Standing) Lines() *Lines {
	if r := s.Accounted(); r.hasLines() {
		return &Lines{s, r}
	}
	return nil
}

// complete records the circumstances under which a new revision states its lines.
func (l Lines) complete() {
	h, b := l.standing.history, l.revision.Basket
	h.Owing.Revocable = 0

	for i := range h.Refunds {
		if h.Refunds[i].isReturnInEffect() {
			b.Returned = append(b.Returned, i)
		}
	}
	for _, p := range b.Payers {
		b.Refunded = append(b.Refunded, l.refundedByAmount(p.Benefit))
	}
}

// changes returns the goods that have come back since the revision was held, and those whose earlier return is undone.
func (l Lines) changes() (returned, restored []*Return) {
	returned, restored = l.allChanges()
	for i, goods := range returned {
		returned[i] = l.ownPart(goods, restored)
	}
	return returned, restored
}

// allChanges is like changes, but includes lines that the revision never had.
func (l Lines) allChanges() (returned, restored []*Return) {
	for i := range l.standing.history.Refunds {
		r := &l.standing.history.Refunds[i]

		switch before, now := slices.Contains(l.revision.Basket.Returned, i), r.isReturnInEffect(); {
		case now && !before:
			returned = append(returned, r.Return)
		case before && !now:
			restored = append(restored, r.Return)
		}
	}
	return returned, restored
}

// beforeReturns returns the revision's units, and those whose earlier return is undone.
func (l Lines) beforeReturns() *basket.Table {
	t := l.revision.Basket.Clone()
	_, restored := l.changes()

	for _, goods := range restored {
		t.Add(goods.Table)
	}
	return t
}

// unreturned returns the units that no return has taken back, at the revision's prices.
func (l Lines) unreturned() *basket.Table {
	t := l.beforeReturns()
	returned, _ := l.changes()

	for _, goods := range returned {
		t.Remove(goods.asListedBy(l.revision))
	}
	return t
}

// listed returns the units that the customer still has, at the revision's prices.
func (l Lines) listed() *basket.Table {
	t := l.unreturned()
	if l.standing.history.refundedAsWhole(l.revision) {
		t.Lines = nil
	}
	return t
}

// ListedPrices returns, by line, what the revision states for the units that the customer still has. Unlike the prices of
// [Lines.Table], they stay as they are after goodwill and write-offs.
func (l Lines) ListedPrices() map[string]int64 {
	t, prices := l.listed(), map[string]int64{}
	for i := range t.Lines {
		prices[t.Lines[i].ID] = t.PriceOf(&t.Lines[i])
	}
	return prices
}

// Table returns the units that the customer still has, with what each payer would get back for them.
func (l Lines) Table() *basket.Table {
	t, a := l.afterGoodwill(), l.account()

	// A late payment could not spend the gift card's 50, and a person has accepted that. The card's shares then fall to 0,
	// and the customer still gets all 40 of their money back.
	waived := max(0, a.Returns.Waived)

	for column, p := range t.Payers {
		if p.Kind == basket.Money {
			continue
		}

		share := l.shareOf(p.Benefit)
		if p.Kind != basket.Points {
			unspent := min(waived, max(0, share-l.spentOnLines(p.Benefit)))
			share -= unspent
			waived -= unspent
		}
		t.ScaleShare(column, share)
	}

	t.ScalePrice(max(0, a.Total-l.Fees()))
	return t
}

func (l Lines) account() account.Account { return l.standing.accountOf(l.revision) }

// shareOf returns what a benefit is to pay for the remaining lines.
func (l Lines) shareOf(benefit string) int64 {
	b := l.revision.Basket
	returned, restored := l.changes()

	// The gift card gets 5 back by amount, which leaves 27 and 18 for a and b.
	var share int64
	if column := b.Column(benefit); column >= 0 {
		refundedSince := l.refundedByAmount(benefit) - b.Refunded[column]
		share = b.Share(column) - refundedSince
	}

	for _, goods := range restored {
		share += goods.Share(goods.Column(benefit))
	}
	for _, goods := range returned {
		share -= goods.Share(goods.Column(benefit))
	}
	return max(0, share)
}

// refundedByAmount returns what a benefit has got back other than for lines, or with a payment.
func (l Lines) refundedByAmount(benefit string) (sum int64) {
	if res := l.standing.Benefits.Get(benefit); res != nil {
		for a := range each(res.Attempts) {
			sum += l.standing.loweredBy(l.revision, benefit, a)
		}
	}
	return sum
}

// undoneAmounts returns the refunds by amount that were undone since the revision was held. An edit of 12 leaves out the 2
// that a coupon has got back. Their undo raises it to 14, or the coupon would pay 2 of what the customer has to.
func (l Lines) undoneAmounts() (sum int64) {
	b := l.revision.Basket
	for column, refunded := range b.Refunded {
		if p := b.Payers[column]; refunded > 0 && p.Kind != basket.Points {
			sum += max(0, refunded-l.refundedByAmount(p.Benefit))
		}
	}

	if !l.standing.history.Refunds.has(func(r *Refund) bool { return r.Undone }) {
		return sum
	}

	// A benefit that had got everything back has no column in the edit.
	l.standing.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		undidIt := func(r *Refund) bool {
			return r.Undone && r.Request.Amounts[benefit] > 0 && r.Revision < l.revision.Number
		}
		if b.Column(benefit) < 0 && a.Leg.Currency == l.revision.Price.Currency && l.standing.history.Refunds.has(undidIt) {
			sum += l.spentOnLines(benefit)
		}
	})
	return sum
}

// spentOnLines returns what a benefit has really spent, other than on fees. A chargeback makes it less than its share.
func (l Lines) spentOnLines(benefit string) int64 {
	res := l.standing.Benefits.Get(benefit)
	if res == nil || Active(res) == nil {
		return 0
	}
	return max(0, NetSpent(Active(res))-l.FeesOf(benefit))
}

// Fees returns what the order's returns have kept.
func (l Lines) Fees() int64 { return l.sumFees(func(r *Refund) int64 { return r.Request.Fee }) }

// FeesOf returns the part of the fees that a benefit has paid.
func (l Lines) FeesOf(benefit string) int64 {
	return l.sumFees(func(r *Refund) int64 { return r.Return.feeOf(benefit) })
}

func (l Lines) sumFees(fee func(*Refund) int64) (sum int64) {
	for r := range each(l.standing.history.Refunds) {
		switch {
		case r.isReturnInEffect():
			sum += fee(r)
		case r.Whole() && r.ofGoods(): // it has given the earlier fees back
			sum = 0
		}
	}
	return sum
}

// figures returns what the account needs to know of the lines.
func (l Lines) figures() account.Returns {
	h, b := l.standing.history, l.revision.Basket
	f := account.Returns{
		HasLines: true, Paid: l.revision == l.standing.Paid, ListPrice: b.Price() + l.Fees() - l.goodwillKept(),
		Credited: h.Owing.credited(), Concessions: h.Owing.Concessions, Exchanged: b.Exchanged,
	}

	// Only the paid revision shows whether an accepted difference still exists.
	if !f.Paid && f.Revocable != 0 && h.HasLines() {
		f.Concessions = l.standing.Account.Returns.Concessions
	}
	f.PricedIn = l.pricedIn(f.PricedIn)

	f.Value = -l.foreignPrice()
	for r := range each(h.Refunds) {
		if r.Return != nil {
			f.Unrelated += r.Return.Unrelated
		}

		if r.isReturnInEffect() {
			f.Value += r.value()
			f.InMoney += r.InMoney(l.revision.Price.Currency)
		}
	}

	f.ListPrice += l.undoneAmounts()

	units := b.Goods()
	returned, restored := l.changes()
	for _, goods := range restored {
		units += goods.Goods()
		f.ListPrice += goods.Price()
	}
	for _, goods := range returned {
		units -= goods.Goods()
		f.ListPrice -= goods.asListedBy(l.revision).Price()
	}

	boughtGoods := func(r Revision) bool { return r.hasLines() && r.Basket.Goods() > 0 && h.Payments.bought(r.Number) }
	f.AllGoodsBack = units <= 0 && slices.ContainsFunc(h.Revisions, boughtGoods)
	return f
}
