package revision

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// A commit may name the date by which the rest of a revision is collected.

// Deferral is what a revision with priced lines stores for such a date.
type Deferral struct {
	// CollectBy is zero until a commit names a date. BoughtOnCredit is set if that commit has bought the revision.
	CollectBy      time.Time
	BoughtOnCredit bool
	// PaidBefore is what the customer had handed over when the revision was held. A later collection may name an earlier
	// revision, so the bindings cannot tell.
	PaidBefore int64
	// WrittenOff is what is not to collect, although it was due then. The undo of a collection can make it negative.
	WrittenOff int64
}

// Collecting is what the latest fact reports of the money to collect. Reports counts those facts.
type Collecting struct {
	Amount  int64
	By      time.Time
	Reports uint32
}

// Differs reports whether the order has another amount or date to report.
func (c Collecting) Differs(s Standing) bool {
	return c.Amount != s.Account.ToCollect || !c.By.Equal(s.CollectBy())
}

// CollectBy returns the date of the money to collect, or zero if there is none.
func (s Standing) CollectBy() time.Time {
	if s.Account.ToCollect == 0 {
		return time.Time{}
	}
	return s.Paid.CollectBy
}

// collection returns what the account needs to know of a revision's date.
func (l Lines) collection() account.Collection {
	s, r := l.standing, l.revision
	if r.CollectBy.IsZero() || r != s.InForce || s.history.refundedAsWhole(r) {
		return account.Collection{}
	}
	return account.Collection{Dated: true, BoughtOnCredit: r.BoughtOnCredit, Awaited: l.awaited()}
}

// awaited returns what the customer has yet to hand over for the revision, whether or not it has a date.
func (l Lines) awaited() int64 { return max(0, l.outstanding()) }

// outstanding is like awaited, but negative if the customer has handed over more.
func (l Lines) outstanding() int64 {
	r := l.revision
	paidSince := l.standing.handedOver(r, func(p account.Payment) bool { return p.Settled }) - r.PaidBefore
	return r.Price.Due - paidSince - l.returnedMoney() - r.WrittenOff
}

// handedOver adds up the selected payments in the currency of r, apart from the collections that never took place.
func (s Standing) handedOver(r *Revision, selected func(account.Payment) bool) int64 {
	wasReceived := func(p account.Payment) bool { return selected(p) && !s.history.IsUndoneCollection(p.ID) }
	return s.Money.HandedOver(r.Price.Currency, wasReceived)
}

// completeDeferral records what a new revision with priced lines needs, in case it gets a date.
func (r *Revision) completeDeferral(s Standing) {
	r.PaidBefore = s.handedOver(r, func(p account.Payment) bool { return p.Arrived })
	if !s.InForce.hasLines() {
		return
	}

	// 50 of 90 were collected and charged back. An edit that adds 20 has 110 due, of which only 60 are to collect.
	paid := Lines{s, s.InForce}
	lost := s.Account.Shortfall() - paid.awaited()

	// A coupon of 10 is missing, and the edit holds it again. Those 10 are not due.
	regained := min(paid.missingBenefits(), s.accountOf(r).Benefits.Offered)
	r.WrittenOff = max(0, lost-regained)
}

// missingBenefits returns what the benefits have not spent of their shares.
func (l Lines) missingBenefits() (sum int64) {
	t := l.Table()
	for _, p := range t.Payers {
		if p.Kind != basket.Money && p.Kind != basket.Points {
			sum += max(0, -l.spentBeyondShare(p.Benefit, t))
		}
	}
	return sum
}

// forgetUnneeded gives up what a revision awaits beyond its shortfall. 50 are to collect for an exchange, and then its earlier
// payout of 36 fails. That leaves 14, and a later chargeback must not take the place of the 36.
func (s Standing) forgetUnneeded() {
	if unneeded := s.Account.Collection.Awaited - s.Account.ToCollect; unneeded > 0 {
		s.InForce.WrittenOff += unneeded
	}
}

// returnedMoney returns the money shares of the returns and the goodwill since the revision was held.
//
// b costs 40, with a coupon's share of 4 that could not be spent. Its return lowers what is to collect by 36, and the
// shortfall of the coupon by 4.
func (l Lines) returnedMoney() (sum int64) {
	for i := range l.standing.history.Refunds {
		r := &l.standing.history.Refunds[i]
		before, now := slices.Contains(l.revision.Basket.Returned, i), r.isReturnInEffect()
		if before == now {
			continue
		}

		share := r.Return.Share(basket.MoneyColumn) - r.Return.Fees[basket.MoneyColumn] + r.Request.Goodwill
		if before { // it is undone since
			share = -share
		}
		sum += share
	}
	return sum
}

// CheckDate rejects a date for a revision that cannot have one. It accepts a revision that the order does not know, which the
// commit rejects as stale.
func CheckDate(s Standing, number uint64, date, now time.Time) *ledger.Rejection {
	r := s.history.Revisions.Find(number)
	latest := now.AddDate(1, 0, 1) // the whole day

	switch {
	case date.After(latest):
		return ledger.Invalid("collect_by_time", date.Format(time.RFC3339), "up to a year ahead", "is too late")
	case r != nil && !r.hasLines(), !s.history.Started():
		rejection := ledger.Invalid("collect_by_time", date.Format(time.RFC3339), "none", "requires a revision with priced lines")
		rejection.Instead = "hold the cart first (coffer order cart)"
		return rejection
	case r != nil && s.history.Payments.bought(number) && r != s.InForce && date.After(r.CollectBy):
		rejection := Stale(number, fmt.Sprint(s.history.currentNumber()), "was paid, but no longer applies")
		rejection.Instead = "name the date for the order's verdict_revision, or hold the cart again if its payment has gone back"
		return rejection
	}
	return nil
}

// IsBought reports whether a commit or a payment has bought a revision.
func (h *History) IsBought(number uint64) bool { return h.Payments.bought(number) }

// IsBoughtOnCredit reports whether a commit with a date has bought a revision.
func (h *History) IsBoughtOnCredit(number uint64) bool {
	r := h.Revisions.Find(number)
	return r != nil && r.BoughtOnCredit
}

// PostponeDate gives a bought revision a date, and reports whether that is later than the one that it had.
func PostponeDate(s Standing, number uint64, date time.Time) (moved bool) {
	r := s.history.Revisions.Find(number)
	if r == nil || !date.After(r.CollectBy) {
		return false
	}

	isFirst := r.CollectBy.IsZero()
	r.CollectBy = date

	// 85 of 90 were paid, and a person has accepted that. The 5 are not collected, and cannot cover a later chargeback.
	if isFirst {
		waived := max(0, s.history.Owing.Revocable)
		r.WrittenOff += min(waived, Lines{s, r}.awaited())
	}
	return true
}

// RecordCredit records that a commit with a date has just bought a revision.
func (h *History) RecordCredit(number uint64, date time.Time) {
	r := h.Revisions.Find(number)
	r.CollectBy, r.BoughtOnCredit = date, true

	// A commit without a payment would otherwise count as what is due.
	h.Payment(AnonymousID(number)).Amount = Amount{Stated: true, Revision: number}
}

// WriteOff records that a person gives up what is to collect. A collection that still comes raises the total again.
func WriteOff(s Standing) {
	if s.Account.ToCollect == 0 {
		return
	}

	s.history.Owing.Concessions = s.Account.WriteOff()
	s.Paid.WrittenOff += s.Account.Collection.Awaited
	s.history.Collecting = Collecting{Reports: s.history.Collecting.Reports}
}
