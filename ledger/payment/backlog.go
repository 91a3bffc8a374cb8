package payment

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// MaxNotices is the maximum number of notices in one payment's backlog.
const MaxNotices = 32

// Notice is a report, refund or chargeback that arrived before it could be applied. Exactly one field is set.
type Notice struct {
	Report *Report
	Return *Return
}

// Backlog holds the deferred notices of one payment in arrival order. The payment may not be registered yet.
type Backlog struct {
	Tenant, Payment string
	// Order and Currency are empty until the payment is registered.
	Order, Currency string
	Notices         []Notice
	// Overflow is set if a notice arrived when the backlog was full. The backlog's review case then stays open until an
	// operator closes it.
	Overflow bool
}

// Early reports whether the notice was rejected with rej only because it arrived too early, so that it can be applied
// later. The payment p is nil if it is not registered. A refund of a failed payment is invalid, not early.
func (n Notice) Early(p *Payment, rej *ledger.Rejection) bool {
	switch {
	case n.Report != nil:
		return n.Report.Source != ByPerson && (p == nil || rej.Code == ledger.RefundNotFound)
	case n.Return == nil:
		return false
	case p == nil:
		return true
	}

	// The channel has already executed a chargeback, so it is kept even if its payment seems to have failed.
	notSucceeded := rej.Code == ledger.PaymentIllegalState
	return notSucceeded && (n.Return.Taken || p.active())
}

func (n Notice) validate() *ledger.Rejection {
	if n.Report != nil {
		return n.Report.validate()
	}

	probe := *n.Return // validate a copy, because validate fills in the attempt, which is not known yet
	return probe.validate(1)
}

// dispensable reports whether the notice is a report without a final result, which a full backlog may drop.
func (n Notice) dispensable() bool {
	return n.Report != nil && n.Report.Result != ResultSucceeded && n.Report.Result != ResultFailed
}

// Add stores a notice, and reports whether the backlog changed. p is nil if the payment is not registered.
func (backlog *Backlog) Add(p *Payment, n Notice) (changed bool, rej *ledger.Rejection) {
	if rej := ledger.CheckID("payment_id", backlog.Payment); rej != nil {
		return false, rej
	}
	if rej := n.validate(); rej != nil {
		return false, rej
	}

	if n.Report != nil {
		r := *n.Report
		r.Text = ledger.Truncate(r.Text, MaxText)
		n.Report = &r
	}
	if known, conflict := backlog.has(n); known {
		return false, conflict
	}
	if n.Return != nil && len(n.Return.Lines) > 0 {
		return false, n.Return.refuseLines()
	}

	if p != nil {
		backlog.Order, backlog.Currency = p.Order, p.Currency
	}

	if len(backlog.Notices) >= MaxNotices {
		i := slices.IndexFunc(backlog.Notices, Notice.dispensable)
		if i < 0 {
			changed = !backlog.Overflow
			backlog.Overflow = true
			return changed, nil
		}
		backlog.Notices = slices.Delete(slices.Clone(backlog.Notices), i, i+1)
	}

	backlog.Notices = append(slices.Clip(backlog.Notices), n)
	return true, nil
}

// has reports whether the backlog has the same report or refund ID as n. conflict is set if that refund differs.
func (backlog *Backlog) has(n Notice) (known bool, conflict *ledger.Rejection) {
	for _, o := range backlog.Notices {
		if o.Report != nil && n.Report != nil && o.Report.sameContent(n.Report) {
			return true, nil
		}

		a, b := o.Return, n.Return
		if a == nil || b == nil || a.ID != b.ID {
			continue
		}

		if a.Amount == b.Amount && a.Taken == b.Taken && slices.Equal(a.Lines, b.Lines) {
			return true, nil
		}
		return true, Conflict(b.ID, "amount_minor", "lines", "chargeback")
	}
	return false, nil
}

// Drain applies every notice that has become applicable to the payment in c, and removes those notices from the
// backlog.
func (v *View) Drain(c *Change, backlog *Backlog) {
	backlog.Order, backlog.Currency = c.Payment.Order, c.Payment.Currency
	backlog.Notices = slices.Clone(backlog.Notices)

	view := *v
	for i := 0; i < len(backlog.Notices); {
		view.All = view.With(&c.Payment)
		next, rej := view.applyNotice(&c.Payment, backlog.Notices[i])
		if rej != nil {
			i++
			continue
		}

		c.Payment = next.Payment
		c.Why = cmp.Or(c.Why, next.Why)

		backlog.Notices = slices.Delete(backlog.Notices, i, i+1)
		i = 0 // an earlier notice may apply now
	}
}

func (v *View) applyNotice(p *Payment, n Notice) (Change, *ledger.Rejection) {
	if n.Report != nil {
		return v.Report(p, *n.Report)
	}
	return v.Refund(p, *n.Return)
}

// Empty reports whether the backlog has no notices and has not overflowed.
func (backlog *Backlog) Empty() bool { return len(backlog.Notices) == 0 && !backlog.Overflow }

// Cases returns one review case if the backlog is not empty.
func (backlog *Backlog) Cases() []casefile.Case {
	if backlog.Empty() {
		return nil
	}

	c := casefile.Case{
		Tenant: backlog.Tenant, Kind: casefile.UnappliedReport, Subject: backlog.Payment,
		Order: backlog.Order, Currency: backlog.Currency, Evidence: backlog.describe(),
	}
	for _, n := range backlog.Notices {
		if n.Return != nil && backlog.Currency != "" {
			c.Amount += min(n.Return.Amount, ledger.MaxSum)
		}
	}
	return []casefile.Case{c}
}

// describe says why the notices wait, and lists them.
func (backlog *Backlog) describe() string {
	text := fmt.Sprintf("payment %s is not registered, and these notices are waiting for it", excerpt(backlog.Payment))
	if backlog.Order != "" {
		text = fmt.Sprintf("these notices cannot be applied to payment %s yet", excerpt(backlog.Payment))
	}
	if backlog.Overflow {
		const format = "more than %d notices were deferred and the rest were dropped: check the payment with its channel; %s"
		text = fmt.Sprintf(format, MaxNotices, text)
	}

	separator := ": "
	for _, n := range backlog.Notices {
		text += separator + n.String()
		separator = ", "
	}
	return text
}

func (n Notice) String() string {
	switch {
	case n.Report != nil && n.Report.Refund != "":
		return fmt.Sprintf("report %q of refund %s", n.Report.Result, excerpt(n.Report.Refund))
	case n.Report != nil:
		return fmt.Sprintf("report %q", n.Report.Result)
	case n.Return.Taken:
		return "chargeback " + excerpt(n.Return.ID)
	}
	return "refund " + excerpt(n.Return.ID)
}
