package revision

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
)

// commit is a CommitOrder that is not a reported success, and so can be rejected.
type commit struct {
	*History
	benefits Benefits
	// id and named are the command's payment and revision, and may be zero.
	id    string
	named uint64
	// payment is nil if the order has no record of it.
	payment *Payment
}

// Commit decides a CommitOrder that is not a reported success, and so can be rejected. id and named are its payment and
// revision, and may be zero. It returns the revision to spend, or nil if there is nothing to spend. Call
// [History.RecordSpent] once all of the revision is spent.
func (h *History) Commit(id string, named uint64, benefits Benefits) (*Revision, *ledger.Rejection) {
	p := h.Payment(id)
	if id == "" && named != 0 {
		p = h.Payment(AnonymousID(named))
	}
	c := commit{History: h, benefits: benefits, id: id, named: named, payment: p}

	if p != nil && p.Bought {
		return c.buyEdit()
	}
	if p != nil && named != 0 && named < p.Revision {
		return nil, Stale(named, fmt.Sprint(p.Revision), "is older than the revision of payment "+ledger.Excerpt(id))
	}

	number := c.number()
	r := h.Find(number)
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
	case r.open(benefits) || r.isShort(benefits):
		return r, nil
	}

	c.recordWithoutSpending(number)
	return nil, nil
}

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
	return c.bought(number) && (c.boundTo(number) || c.id == "")
}

// keptByOwnPin reports whether the commit's payment is in flight for r, which may be nil, and has kept all of it held.
// Only then can a superseded revision be committed.
func (c commit) keptByOwnPin(r *Revision) bool {
	inFlight := r != nil && c.boundTo(r.Number) && c.payment.pins()
	return inFlight && c.pinned(r) && r.held(c.benefits)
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
	if _, paid := c.Paid(); paid && c.id == "" && c.named == 0 {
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
	replacesRefunded := c.id != "" && !c.paidByOther(&Payment{Revision: number})

	switch {
	case !c.bought(number), replacesRefunded:
		c.RecordSpent(c.id, number, "", c.benefits)
	case c.id != "":
		c.move(c.ensure(c.id, number), number) // so that a retry cannot spend a later edit
	}
}

// buyEdit decides the commit of a payment that has already paid. That is a repeat, unless it names the current, higher
// revision, as after a raised authorization.
func (c commit) buyEdit() (*Revision, *ledger.Rejection) {
	p, r := c.payment, c.Current()

	switch {
	case c.named <= p.Revision:
		return nil, nil
	case !c.Format5:
		return nil, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Field: "payment_id", Value: ledger.Excerpt(p.ID), Fields: []string{"revision"},
			Message: fmt.Sprint("has paid for revision ", p.Revision), Instead: "commit the edit with its own payment, or with none",
		}
	case c.bought(c.named):
		return nil, nil
	case c.named != r.Number:
		return nil, c.stale(c.named)
	case r.End == Released:
		return nil, c.checkReleased(c.named)
	case r.open(c.benefits):
		return r, nil
	}

	c.RecordSpent(c.id, c.named, "", c.benefits)
	return nil, nil
}

// paysOtherVersion reports whether the commit names a second payment, for another version of a cart that is paid.
func (c commit) paysOtherVersion(r *Revision) bool {
	if c.id == "" || c.bought(r.Number) {
		return false
	}

	_, paid := c.paidAlready(r.Number, c.benefits)
	return paid || c.payment != nil && c.payment.Fault == SecondPayment
}

// recordSecond treats such a commit as that payment's success, so that it gets its case.
func (c commit) recordSecond(number uint64) {
	p := c.ensure(c.id, number)
	if p.Fault == SecondPayment {
		return
	}

	purchase, _ := c.samePurchase(number, c.benefits)
	p.Revision = number
	c.moveToEnd(p).markSecond(purchase)
}
