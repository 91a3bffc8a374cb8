package payment

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Cases returns the cases that an order's payments currently raise. Callers compare the results before and after a
// change to find the cases to open and close.
func Cases(all []Payment) []casefile.Case {
	var out []casefile.Case
	for i := range all {
		f := caseFinder{Payment: &all[i]}
		f.checkContradiction("", f.Amount, &f.Transfer)
		for j := range f.Refunds {
			f.checkContradiction(f.Refunds[j].ID, f.Refunds[j].Amount, &f.Refunds[j].Transfer)
		}
		if f.Stuck {
			f.add(casefile.StuckUnknown, "", f.Amount, "it is %s, and no scheduled status query returned a result", f.Status())
		}
		f.checkBookings()
		f.checkConsistency(all)
		out = append(out, f.out...)
	}
	return out
}

// caseFinder collects the cases of one payment.
type caseFinder struct {
	*Payment
	out []casefile.Case
}

func (f *caseFinder) add(kind casefile.Kind, refund string, amount int64, format string, args ...any) {
	subject := f.ID
	if refund != "" {
		subject += "/" + refund
	}

	f.out = append(f.out, casefile.Case{
		Tenant: f.Tenant, Kind: kind, Subject: subject, Order: f.Order,
		Amount: amount, Currency: f.Currency, Evidence: fmt.Sprintf(format, args...),
	})
}

func (p *Payment) money(minor int64) string { return money.Text(minor, p.Currency) }

// checkContradiction adds a case if a report contradicts t, which is the state of the refund with the given ID, or of
// the payment itself if the ID is empty.
func (f *caseFinder) checkContradiction(refund string, amount int64, t *Transfer) {
	d := &t.Doubt
	if d.Result == 0 {
		return
	}

	channel := excerpt(f.Channel)
	at := d.At.UTC().Format("2006-01-02 15:04:05 UTC")
	otherAmount := d.Amount != 0 && d.Amount != amount

	switch {
	case d.Currency == f.Currency: // an amount that could not be applied; see recordUnapplied
		const format = "channel %s reported %s at %s, which was not applied: %s"
		f.add(casefile.AmountDiffers, refund, d.Amount, format, channel, f.money(d.Amount), at, f.explain(d))

	case d.Currency != "", otherAmount:
		const format = "channel %s reported at %s an amount of %s, but the amount is %s"
		currency := cmp.Or(d.Currency, f.Currency)
		f.add(casefile.AmountDiffers, refund, d.Amount, format, channel, at, money.Text(d.Amount, currency), f.money(amount))
		f.out[len(f.out)-1].Currency = currency

	case d.Result == ResultSucceeded:
		const format = "channel %s reported at %s that it succeeded, but it was %s"
		f.add(casefile.PaidAfterAll, refund, amount, format, channel, at, t.State)

	default:
		const format = "channel %s reported at %s that it %s, but it was %s"
		f.add(casefile.StateDiffers, refund, amount, format, channel, at, d.Result, t.State)
	}
}

// explain returns the text of the report behind a doubt, if the payment still has it.
func (p *Payment) explain(d *Doubt) string {
	for _, r := range slices.Backward(p.Reports) {
		if r.Standing == Contrary && r.Last.Equal(d.At) {
			return r.Text
		}
	}
	return "see the payment's history"
}

// checkBookings adds cases for statement bookings that do not match the payment.
func (f *caseFinder) checkBookings() {
	net := f.netBooked()
	unpaid := f.State != Succeeded

	if unpaid && net < 0 {
		const format = "channel %s has booked a debit of %s, but the payment is %s"
		f.addUnlessAccepted(casefile.OverRefunded, -net, format, excerpt(f.Channel), f.money(-net), f.State)
		return
	}
	if unpaid && net > 0 && !f.State.open() {
		const format = "channel %s has booked %s, but it is %s"
		f.addUnlessAccepted(casefile.PaidAfterAll, net, format, excerpt(f.Channel), f.money(net), f.State)
		return
	}

	if excess := f.excessOfOtherAmounts(); excess > 0 {
		const format = "channel %s has booked %s, but the amount is %s"
		f.addUnlessAccepted(casefile.AmountDiffers, excess, format, excerpt(f.Channel), f.money(excess), f.money(f.Amount))
	}
	if excess := f.excess(f.Amount); excess > 0 {
		const format = "channel %s has booked it %d times, which is %s too much"
		f.addUnlessAccepted(casefile.BookedTwice, excess, format, excerpt(f.Channel), f.countBooked(f.Amount), f.money(excess))
	}
}

// checkConsistency adds cases for a payment that is over-refunded, missing from statements, or a duplicate.
func (f *caseFinder) checkConsistency(all []Payment) {
	if refunded := f.RefundedAmount(); refunded > f.Amount {
		const format = "%s was refunded, but only %s was paid"
		f.addUnlessAccepted(casefile.OverRefunded, refunded-f.Amount, format, f.money(refunded), f.money(f.Amount))
	}

	if f.Absent && f.Unrefunded() > 0 {
		const format = "it is missing from the statements of channel %s that cover its date"
		f.addUnlessAccepted(casefile.MissingThere, f.Unrefunded(), format, excerpt(f.Channel))
	}

	if first := earlierDuplicate(all, f.Payment); first != nil {
		// A payment learns of a reversal that was reported only to its order with the next reconciliation.
		const format = "payment %s has paid the same part of the order; before you refund either, check that the order has not given one back already"
		f.addUnlessAccepted(casefile.PartPaidTwice, f.Unrefunded(), format, excerpt(first.ID))
	}
}

// addUnlessAccepted adds a case, unless an operator has accepted the same case or the payment already has a case of
// this kind.
func (f *caseFinder) addUnlessAccepted(kind casefile.Kind, amount int64, format string, args ...any) {
	hasCase := slices.ContainsFunc(f.out, func(c casefile.Case) bool { return c.Kind == kind && c.Subject == f.ID })
	if !hasCase && !slices.Contains(f.Accepted, Accepted{kind, amount}) {
		f.add(kind, "", amount, format, args...)
	}
}

// accept marks all current cases of the payment as accepted by an operator.
func (p *Payment) accept(v *View) {
	p.Accepted = nil
	for _, c := range Cases(v.With(p)) {
		if c.Subject == p.ID {
			p.Accepted = append(p.Accepted, Accepted{c.Kind, c.Amount})
		}
	}
}
