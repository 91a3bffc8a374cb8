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
	}
	return p == nil || rej.Code == ledger.PaymentIllegalState && (n.Return.Taken || p.active())
}

// Add stores a notice, and reports whether the backlog changed. p is nil if the payment is not registered.
func (backlog *Backlog) Add(p *Payment, n Notice) (changed bool, rej *ledger.Rejection) {
	if rej := ledger.CheckID("payment_id", backlog.Payment); rej != nil {
		return false, rej
	}
	if n.Report != nil {
		r := *n.Report
		r.Text = ledger.Truncate(r.Text, MaxText)
		n.Report, rej = &r, r.validate()
	} else {
		probe := *n.Return // validate a copy, because validate fills in the attempt, which is not known yet
		rej = probe.validate(1)
	}
	if rej != nil {
		return false, rej
	}
	for _, o := range backlog.Notices {
		switch a, b := o.Return, n.Return; {
		case o.Report != nil && n.Report != nil && o.Report.sameContent(n.Report):
			return false, nil
		case a == nil || b == nil || a.ID != b.ID:
		case a.Amount == b.Amount && a.Taken == b.Taken && slices.Equal(a.Lines, b.Lines):
			return false, nil
		default:
			return false, Conflict(b.ID, "amount_minor", "lines", "chargeback")
		}
	}
	if p != nil {
		backlog.Order, backlog.Currency = p.Order, p.Currency
	}
	if len(backlog.Notices) >= MaxNotices { // make room by dropping a report with a non-final result
		i := slices.IndexFunc(backlog.Notices, func(o Notice) bool {
			return o.Report != nil && o.Report.Result != ResultSucceeded && o.Report.Result != ResultFailed
		})
		if i < 0 {
			changed, backlog.Overflow = !backlog.Overflow, true
			return changed, nil
		}
		backlog.Notices = slices.Delete(slices.Clone(backlog.Notices), i, i+1)
	}
	backlog.Notices = append(slices.Clip(backlog.Notices), n)
	return true, nil
}

// Drain applies every notice that has become applicable to the payment in c, and removes those notices from the
// backlog.
func (v *View) Drain(c *Change, backlog *Backlog) {
	backlog.Order, backlog.Currency, backlog.Notices = c.Payment.Order, c.Payment.Currency, slices.Clone(backlog.Notices)
	view := *v
	for i := 0; i < len(backlog.Notices); i++ {
		view.All = view.With(&c.Payment)
		var next Change
		var rej *ledger.Rejection
		if n := backlog.Notices[i]; n.Report != nil {
			next, rej = view.Report(&c.Payment, *n.Report)
		} else {
			next, rej = view.Refund(&c.Payment, *n.Return)
		}
		if rej == nil {
			c.Payment, c.Why = next.Payment, cmp.Or(c.Why, next.Why)
			backlog.Notices, i = slices.Delete(backlog.Notices, i, i+1), -1 // restart: an earlier notice may apply now
		}
	}
}

// Empty reports whether the backlog has no notices and has not overflowed.
func (backlog *Backlog) Empty() bool { return len(backlog.Notices) == 0 && !backlog.Overflow }

// Cases returns one review case if the backlog is not empty.
func (backlog *Backlog) Cases() []casefile.Case {
	if backlog.Empty() {
		return nil
	}
	c := casefile.Case{Tenant: backlog.Tenant, Kind: casefile.UnappliedReport, Subject: backlog.Payment, Order: backlog.Order, Currency: backlog.Currency}
	c.Evidence = fmt.Sprintf("payment %s is not registered, and these notices are waiting for it", excerpt(backlog.Payment))
	if backlog.Order != "" {
		c.Evidence = fmt.Sprintf("these notices cannot be applied to payment %s yet", excerpt(backlog.Payment))
	}
	if backlog.Overflow {
		c.Evidence = fmt.Sprintf("more than %d notices were deferred and the rest were dropped: check the payment with its channel; %s", MaxNotices, c.Evidence)
	}
	for i, n := range backlog.Notices {
		c.Evidence += map[bool]string{true: ": ", false: ", "}[i == 0] + n.String()
		if n.Return != nil && backlog.Currency != "" {
			c.Amount += min(n.Return.Amount, ledger.MaxSum)
		}
	}
	return []casefile.Case{c}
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
