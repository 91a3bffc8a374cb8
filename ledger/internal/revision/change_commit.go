package revision

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// commit is a CommitOrder that is not a reported success, and so can be rejected.
type commit struct {
	*History
	standing Standing
	// id and named are the command's payment and revision, and may be zero.
	id    string
	named uint64
	// payment is nil if the order has no record of it.
	payment *Payment
}

// DecideCommit decides a CommitOrder that is not a reported success, and so can be rejected. id and named are its payment and
// revision, and may be zero. It returns the revision to spend, or nil if there is nothing to spend. Call
// [Settlement.RecordSpent] once all of the revision is spent. A purchase that spends nothing is recorded at once.
func DecideCommit(s Standing, id string, named uint64) (*Revision, *ledger.Rejection) {
	h := s.history
	p := h.Payment(id)
	if id == "" && named != 0 {
		p = h.Payment(AnonymousID(named))
	}
	c := commit{History: h, standing: s, id: id, named: named, payment: p}

	if p != nil && p.Bought {
		return c.buyEdit()
	}
	if p != nil && named != 0 && named < p.Revision {
		return nil, Stale(named, fmt.Sprint(p.Revision), "is older than the revision of payment "+ledger.Excerpt(id))
	}

	number := c.number()
	r := h.Revisions.Find(number)
	superseded := r != h.Current()

	switch {
	case superseded && c.repeatsPurchase(number):
		return nil, nil
	case superseded && !c.keptByOwnPin(r):
		return nil, c.stale(number)
	case r.End == Released:
		return nil, c.checkReleased(number)
	case c.paysOtherVersion(r):
		c.recordSecond(number)
		return nil, nil
	case r.open(s.Benefits) || r.isShort(s.Benefits):
		return r, nil
	}

	c.recordWithoutSpending(number)
	return nil, nil
}

func (c commit) settlement() Settlement { return Settle(c.History, c.standing.Benefits) }

// number returns the revision that the commit is for.
func (c commit) number() uint64 {
	switch p := c.payment; {
	case p == nil:
		return cmp.Or(c.named, c.currentNumber())
	case p.Outcome == Succeeded: // a success fixes the binding
		return p.Revision
	default:
		return max(c.named, p.Revision)
	}
}

func (c commit) boundTo(number uint64) bool { return c.payment != nil && c.payment.Revision == number }

// repeatsPurchase reports whether the commit may be a retry that a later revision has overtaken.
func (c commit) repeatsPurchase(number uint64) bool {
	return c.Payments.bought(number) && (c.boundTo(number) || c.id == "")
}

// keptByOwnPin reports whether the commit's payment is in flight for r, which may be nil, and has kept all of it held.
// Only then can a superseded revision be committed.
func (c commit) keptByOwnPin(r *Revision) bool {
	inFlight := r != nil && c.boundTo(r.Number) && c.payment.pins()
	return inFlight && c.Payments.pinned(r) && r.held(c.standing.Benefits)
}

// stale returns the rejection for a revision that the order does not hold.
func (c commit) stale(number uint64) *ledger.Rejection {
	r := Stale(number, fmt.Sprint(c.currentNumber()), "is not the revision that the order holds")
	if c.named == 0 {
		r.Message = "is the revision of payment " + ledger.Excerpt(c.payment.ID) + ", and not the one that the order holds"
	}
	r.Instead = "commit the revision that the customer saw; if it is paid already, say so (coffer order commit --paid)"
	return r
}

// checkReleased rejects the commit of a released revision. A commit that names nothing may be the retry of the one that
// paid the order, which is as it was before its edit.
func (c commit) checkReleased(number uint64) *ledger.Rejection {
	if _, paid := c.Payments.LastPurchase(); paid && c.id == "" && c.named == 0 {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, State: ledger.StateReleased.String(), Field: "revision", Value: fmt.Sprint(number),
		Message: "was released",
		Instead: "hold the order again (coffer order hold), or report its payment (coffer order commit --paid)",
	}
}

// recordWithoutSpending records the commit of a revision that lacks nothing.
func (c commit) recordWithoutSpending(number uint64) {
	replacesRefunded := c.id != "" && !c.standing.paidByOther(&Payment{Revision: number})

	switch {
	case !c.Payments.bought(number), replacesRefunded:
		c.settlement().RecordSpent(c.id, number, "")
	case c.id != "":
		c.Payments.move(c.Payments.ensure(c.id, number), number) // so that a retry cannot spend a later edit
	}
}

// buyEdit decides the commit of a payment that has already paid. That is a repeat, unless it names the current, higher
// revision, as after a raised authorization.
func (c commit) buyEdit() (*Revision, *ledger.Rejection) {
	p, r := c.payment, c.Current()

	switch {
	case c.named <= p.Revision:
		return nil, nil
	case c.Payments.bought(c.named):
		return nil, nil
	case c.named != r.Number:
		return nil, c.stale(c.named)
	case r.End == Released:
		return nil, c.checkReleased(c.named)
	case r.open(c.standing.Benefits):
		return r, nil
	}

	c.settlement().RecordSpent(c.id, c.named, "")
	return nil, nil
}

// paysOtherVersion reports whether the commit names a second payment, for another version of a cart that is paid.
func (c commit) paysOtherVersion(r *Revision) bool {
	if c.id == "" || c.Payments.bought(r.Number) {
		return false
	}

	_, paid := c.standing.paidAlready(r.Number)
	return paid || c.payment != nil && c.payment.Fault == SecondPayment
}

// recordSecond treats such a commit as that payment's success, so that it gets its case.
func (c commit) recordSecond(number uint64) {
	p := c.Payments.ensure(c.id, number)
	if p.Fault == SecondPayment {
		return
	}

	purchase, _ := c.standing.samePurchase(number)
	p.Revision = number
	c.Payments.moveToEnd(p).markSecond(purchase)
}

// CheckAmount rejects a CommitOrder without paid that would leave its revision underpaid. further is set if the commit
// names a payment for a revision that is paid already, which counts like a reported success.
func CheckAmount(s Standing, id string, cart *ledger.OrderCommand) (further bool, _ *ledger.Rejection) {
	h := s.history
	p := h.Payment(id)
	succeeded := p != nil && p.Outcome == Succeeded

	c := commit{History: h, id: id, named: cart.Revision, payment: p}
	r := h.Revisions.Find(max(c.number(), cart.Revision))
	if !r.hasTotal() || r != h.Current() && !h.Payments.pinned(r) {
		return false, nil
	}

	further = h.Payments.bought(r.Number)
	if repeat := succeeded && (further || cart.Revision <= p.Revision); repeat {
		return further, nil
	}

	onlyCollects := further && (id == "" || cart.Amount == nil && r.isShort(s.Benefits))
	if onlyCollects {
		return false, nil
	}
	if cart.Currency != "" && cart.Currency != r.Price.Currency {
		return false, OtherCurrency(cart.Currency, r.Price)
	}

	var before int64 // a raised authorization includes what it has paid already
	if succeeded {
		before = s.MoneyOf(p).Amount
	}
	offered := before + r.Price.Due
	if cart.Amount != nil {
		offered = *cart.Amount
	}

	if due, known := s.due(r); known && offered < before+due {
		return false, paymentTooLow(offered, before+due, r.Price.Currency)
	}
	return further, nil
}

func paymentTooLow(offered, required int64, currency string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.PaymentTooLow, Field: "amount_minor", Value: fmt.Sprint(offered), Limit: fmt.Sprint("at least ", required),
		Currency: currency, Requested: offered, Available: required,
		Message: "is " + money.Text(required-offered, currency) + " less than is due",
	}
}
