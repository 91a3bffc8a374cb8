package fact

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Selection is the set of attempts that a fact applies to.
type Selection struct {
	Lines []Line
	// Conflict is set if the cart changed while the fact's payment was in flight, and describes the old and the new
	// cart. Lines then has only the holds that are in both carts.
	Conflict string
	// Stake is the part of the paid cart that the conflict leaves unspent.
	Stake Stake
}

// Stake is the amount at stake in an operator's decision, in minor units.
type Stake struct {
	Amount   int64
	Currency string
}

// add adds amount to the stake. It ignores an amount that is not positive, or whose currency differs from the stake's.
func (s *Stake) add(amount int64, currency string) {
	sameCurrency := s.Currency == "" || s.Currency == currency
	if amount > 0 && sameCurrency {
		s.Amount += amount
		s.Currency = currency
	}
}

func (s *Selection) add(res *ledger.Reservation, a *ledger.Attempt) {
	if a == nil {
		return
	}
	if l := (Line{Benefit: res.Key.Benefit, Attempt: a.Number}); !slices.Contains(s.Lines, l) {
		s.Lines = append(s.Lines, l)
	}
}

// Select returns the attempts that a fact applies to, by the rules in the package comment.
// Planning and reconciliation both use it, so they agree on what an order was paid for.
func (v *View) Select(f *Row) Selection {
	switch binding := v.binding(&f.Fact); {
	case binding != nil:
		return Selection{Lines: v.bought(binding)}
	case f.Kind.isCharge():
		return Selection{Lines: []Line{{Benefit: ledger.ChargeBenefit, Attempt: f.Attempt}}}
	case len(f.Lines) > 0 && rules[f.Kind].ref: // a refund or its cancellation
		return Selection{Lines: v.refundLines(f)}
	case len(f.Lines) > 0:
		return Selection{Lines: v.cartLines(f.Lines)}
	case f.Kind == RefundCancelled:
		return v.selectRefund(f)
	}
	payment := v.payment(f)
	switch recorded := payment != nil && payment.HasCart; {
	case f.Kind == PaymentSucceeded && recorded:
		return v.selectCart(f, v.paidCart(payment))
	case f.Kind == PaymentSucceeded:
		return v.selectPaid(f)
	case recorded:
		return v.selectFailed(f, payment)
	}
	return v.selectLatest(f)
}

// explicitAttempt returns the attempt of res that the fact names explicitly, or nil. Clients send attempt 1 by default,
// so only a higher number counts as explicit.
func explicitAttempt(f *Row, res *ledger.Reservation) *ledger.Attempt {
	if a := res.Attempt(f.Attempt); f.Attempt > 1 && tookEffect(a) {
		return a
	}
	return nil
}

// attemptWithReceipt returns the attempt that has a receipt for one of ops under the fact's command ID, or nil.
func attemptWithReceipt(f *Row, res *ledger.Reservation, ops ...ledger.Op) *ledger.Attempt {
	for i := range res.Attempts {
		s := subject{fact: f, attempt: &res.Attempts[i]}
		for _, op := range ops {
			if rc, _ := s.receipt(op, s.id(op)); rc != nil {
				return s.attempt
			}
		}
	}
	return nil
}

// selectFailed selects the holds that a failed payment covered. A failure is reported only once no payment of the order
// can succeed. Earlier failures were therefore not reported, so the holds of those payments are selected too.
func (v *View) selectFailed(f *Row, failed *Payment) (sel Selection) {
	for res := range v.benefits {
		sel.add(res, attemptWithReceipt(f, res, ledger.OpRelease))

		a := latest(res, tookEffect)
		inFailedCart := func(p Payment) bool {
			hasFailed := p.ID == failed.ID || p.Outcome == NotPaid
			return hasFailed && p.Cart.attempt(res.Key.Benefit) == a.Number
		}
		if a != nil && slices.ContainsFunc(v.Payments, inFailedCart) {
			sel.add(res, a)
		}
	}
	return sel
}

// selectLatest selects one attempt of each benefit: the one that the fact names, or else the one that holds money, or
// else the last one. It also selects an attempt that the fact has already released.
func (v *View) selectLatest(f *Row) (sel Selection) {
	for res := range v.benefits {
		sel.add(res, attemptWithReceipt(f, res, ledger.OpRelease))
		a := explicitAttempt(f, res)
		if a == nil {
			a = latest(res, tookEffect)
		}
		sel.add(res, a)
	}
	return sel
}

// cartLines returns a copy of lines in which the default attempt, 1, is replaced by the benefit's latest attempt. It
// changes only the lines of benefits that were held with HoldOrder.
func (v *View) cartLines(lines []Line) []Line {
	lines = slices.Clone(lines)
	for i, l := range lines {
		if res := v.reservation(l.Benefit); res != nil && res.InCart && l.Attempt == 1 {
			if a := latest(res, tookEffect); a != nil {
				lines[i].Attempt = a.Number
			}
		}
	}
	return lines
}

// refundLines resolves the lines of a refund, or of its cancellation, to the attempts that were paid. Lines that name
// several attempts of one benefit are left unchanged.
func (v *View) refundLines(f *Row) []Line {
	linesPerBenefit := make(map[string]int, len(f.Lines))
	for _, l := range f.Lines {
		linesPerBenefit[l.Benefit]++
	}

	lines := slices.Clone(f.Lines)
	for i, l := range lines {
		res := v.reservation(l.Benefit)
		if res == nil || linesPerBenefit[l.Benefit] > 1 {
			continue
		}

		named := res.Attempt(l.Attempt)
		explicit := l.Attempt > 1 && named != nil
		if explicit && named.Leg.Committed > 0 {
			continue
		}

		paid := cmp.Or(attemptWithReceipt(f, res, ledger.OpReverse), latest(res, tookEffect))
		if paid != nil {
			lines[i].Attempt = paid.Number
		}
	}
	return lines
}

// selectRefund handles a fact without lines that cancels a refund. It selects the benefits of that refund, or all
// benefits if the refund has not arrived yet.
func (v *View) selectRefund(f *Row) (sel Selection) {
	for res := range v.benefits {
		sel.add(res, attemptWithReceipt(f, res, ledger.OpReverse))
	}

	// A refund that still waits has no receipts, so its fact names the benefits.
	for i := range v.Facts {
		refund := &v.Facts[i]
		sameRefund := refund.Kind == RefundSucceeded && refund.Ref == f.Ref
		if !sameRefund || refund.State == Resolved {
			continue
		}

		for _, l := range v.refundLines(refund) {
			res := v.reservation(l.Benefit)
			sel.add(res, res.Attempt(l.Attempt))
		}
	}

	if len(sel.Lines) == 0 {
		return v.selectLatest(f)
	}
	return sel
}
