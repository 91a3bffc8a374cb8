package order

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Sale is the account of an order with a total:
//
//	Total + Owed + Difference = Discounts + Wallets + Payments - StoreCredit
type Sale struct {
	Verdict  ledger.Verdict
	Currency string
	// Gross is the total before any return. All other amounts are net of what has gone back.
	Gross, Total, Owed, Difference            int64
	Discounts, Wallets, Payments, StoreCredit int64
	// ToCollect is the part of a negative Difference that has a date. The archive has no such order, and does not store it.
	ToCollect int64
	// WrittenOff is what Total has lost because a person has given up collecting it. The archive does not store it either.
	WrittenOff int64
}

// Amounts lists the amounts that are stored and exported, in their stored order.
func (s *Sale) Amounts() [8]*int64 {
	return [...]*int64{&s.Gross, &s.Total, &s.Owed, &s.Difference, &s.Discounts, &s.Wallets, &s.Payments, &s.StoreCredit}
}

// Since returns by how much the account has changed from an earlier one, and false if it is the same. After a write-off
// of 90, Total is -90 and Difference is 90.
func (s *Sale) Since(earlier *Sale) (change *Sale, changed bool) {
	change = &Sale{Verdict: s.Verdict, Currency: s.Currency}
	now, then := s.Amounts(), earlier.Amounts()

	for i, amount := range change.Amounts() {
		*amount = *now[i] - *then[i]
		changed = changed || *amount != 0
	}
	return change, changed || s.Verdict != earlier.Verdict
}

// Add applies a result of [Sale.Since]. That cannot tell the verdict, so an account that has got another difference needs
// review.
func (s *Sale) Add(change *Sale) {
	by := change.Amounts()
	for i, amount := range s.Amounts() {
		*amount += *by[i]
	}

	if change.Difference != 0 {
		s.Verdict = ledger.VerdictReview
	}
}

// paymentSpan is the time within which the steps of one payment spend its benefits.
const paymentSpan = time.Minute

// SoldWithoutBenefit reports whether the order's first payment has spent no benefit. An edit or a repair may have spent one
// since. Call it before restoring archived benefits, because only their stubs have OrderStays.
func (o *Order) SoldWithoutBenefit() bool {
	if o.PaidWithoutBenefit() {
		return true
	}

	mayBeSpentAtOnce := func(res *ledger.Reservation) bool {
		if isArchived(res) {
			return !res.OrderStays
		}
		return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool {
			return revision.IsPaid(&a) && firstSpent(&a).Sub(o.Paid) <= paymentSpan
		})
	}
	return !o.Paid.IsZero() && !slices.ContainsFunc(o.benefits(), mayBeSpentAtOnce)
}

// HasCampaign reports whether the order has spent a benefit of a campaign. The stub of an archived benefit does not tell a
// campaign from a wallet, and counts.
func (o *Order) HasCampaign() bool {
	isOfCampaign := func(a ledger.Attempt) bool { return revision.IsPaid(&a) && a.Charge == nil }

	return slices.ContainsFunc(o.benefits(), func(res *ledger.Reservation) bool {
		return isArchived(res) || slices.ContainsFunc(res.Attempts, isOfCampaign)
	})
}

// Sale returns the order's account. It is nil if the order has no total, or if a benefit that it has bought is only a stub.
func (o *Order) Sale() *Sale {
	s := o.standing()
	if !s.HasAccount() || s.Account.Benefits.Archived {
		return nil
	}

	summary, err := o.Summarize()
	if missing := err != nil; missing {
		return nil
	}
	return o.saleOf(s, summary.Order.Bill.Verdict)
}

// Goods returns what the kept goods cost after discounts and without tax, or nil if the order has no priced lines.
func (o *Order) Goods() *int64 {
	lines := o.standing().Lines()
	if lines == nil {
		return nil
	}
	return new(lines.Goods())
}

func (o *Order) saleOf(s revision.Standing, verdict ledger.Verdict) *Sale {
	a := s.Account
	sale := &Sale{
		Verdict: verdict, Currency: a.Price.Currency,
		Gross: a.Price.Gross(), Total: a.Total, Owed: a.Owed, Difference: a.Gap.Amount - a.ToCollect, ToCollect: a.ToCollect,
		Payments: a.Settled.Amount, StoreCredit: a.Returns.Credited, WrittenOff: a.WrittenOff(),
	}

	for _, res := range o.benefits() {
		for i := range res.Attempts {
			leg := &res.Attempts[i].Leg
			if ofWallet := res.Attempts[i].Charge != nil; ofWallet && leg.Currency == sale.Currency {
				sale.Wallets += leg.Committed - leg.Reversed
			}
		}
	}
	sale.Discounts = a.Benefits.Spent - sale.Wallets
	return sale
}

// saleToRecord returns what the commit of a cost adds to the sales of its campaign, or nil. A campaign counts an order once:
// two of its discounts on a cart of 100 have sold 100, and a later edit to 120 adds nothing.
func saleToRecord(o *Order, r *revision.Revision, cost *revision.Cost, earlier []ledger.Command) *ledger.OrderTotal {
	a := o.attempt(cost)
	ofWallet := a.Charge != nil
	if r.Price == nil || ofWallet {
		return nil
	}

	campaign := a.Leg.Bucket.Budget
	sameCampaign := func(step ledger.Command) bool { return step.Budget == campaign }
	if slices.ContainsFunc(earlier, sameCampaign) || hasSold(o, campaign) {
		return nil
	}

	// A sale and free shipping have each sold the cart of 100, but together they have sold 100 and not 200.
	shared := isCounted(o, earlier)
	return &ledger.OrderTotal{Amount: r.Price.Total, Currency: r.Price.Currency, Shared: shared}
}

// isCounted reports whether a campaign is the first to count the order, in an earlier step or a receipt. The steps of a
// commit run in any order, so a receipt that is shared may precede that of the first campaign.
func isCounted(o *Order, earlier []ledger.Command) bool {
	isFirst := func(sale *ledger.OrderTotal) bool { return sale != nil && !sale.Shared }

	for a := range paidAttempts(o) {
		if slices.ContainsFunc(a.Receipts, func(rc ledger.Receipt) bool { return isFirst(rc.Sale) }) {
			return true
		}
	}
	return slices.ContainsFunc(earlier, func(step ledger.Command) bool { return isFirst(step.Step.Sale) })
}

// hasSold reports whether a campaign has counted the order, or was spent in it before the pending change.
func hasSold(o *Order, campaign ledger.BudgetID) bool {
	counted := func(rc ledger.Receipt) bool { return rc.Sale != nil }

	for a := range paidAttempts(o) {
		spentBefore := firstSpent(a).Before(o.Pending.Started)
		if a.Leg.Bucket.Budget == campaign && (spentBefore || slices.ContainsFunc(a.Receipts, counted)) {
			return true
		}
	}
	return false
}
