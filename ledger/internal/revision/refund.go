package revision

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Limits of an order's refunds. None is ever forgotten. Each kind has its own limit, so that returns leave room for their
// payouts, and both for a chargeback.
const (
	// MaxRefunds is the maximum number of returns, goodwills and refunds of benefits. Every line can come back on its own.
	MaxRefunds = ledger.MaxQuoteLines + 24
	// MaxPayouts and MaxReversals are the numbers after which an order takes only a payout or a reversal that leaves
	// nothing to pay out or to reverse. MaxLastReports is how many of those follow, which is two for each payment.
	MaxPayouts, MaxReversals, MaxLastReports = 256, 128, 64
	// MaxRecords is the maximum number of all kinds together.
	MaxRecords = MaxRefunds + MaxPayouts + MaxReversals + 2*MaxLastReports
)

// Refund is the record of one refund ID. The receipts of the benefits say how much of it has been carried out.
type Refund struct {
	ID string
	// Claim is the ID of the call that has claimed a provisional return, or empty. Either ID then names the refund.
	Claim string
	// Request is empty if the undo came first.
	Request ledger.RefundRequest
	// By, Correlation and Resent attribute the entries of the refund or, once it is undone, of the undo.
	By, Correlation string
	Resent          bool
	// At is the time of that call. After an undo, Made keeps the call of the refund.
	At   time.Time
	Made *Act

	// Priced, Undone and Tried are the stored form of the [RefundState]. Only [Refund.Advance] changes them.
	Priced, Undone, Tried bool
	// Code and Reason say why the refund waits. In any other state, Code is that of a rejected step.
	Code   ledger.Code
	Reason string

	// The next fields say what the refund returns. They are fixed when it fits.

	// Revision is the one that was paid at that time.
	Revision uint64
	Shares   []Share
	// Unmatched selects the lines of the request that no quote had. Like Spare and Unquoted, it is only in stored refunds of
	// orders without lines.
	Unmatched LineSet
	// Kept lists the wallet benefits that a refund of everything has left spent.
	Kept []string
	// Postponed is set if a benefit has no share yet; see [Progress.IsCovered].
	Postponed bool
	// Spare is set if the refund returns a payment that the order does not need.
	Spare bool
	Scope Scope

	// The next fields are fixed with them.

	// Reversal is nil unless only a payment has gone back.
	Reversal *Reversal
	// Repaid lists the payments that a refund of everything gives back. If OnlyRepaid is not set, so it does any other
	// that buys one of its revisions.
	Repaid     []Repaid
	OnlyRepaid bool
	// Excess is the part of the payment's amount that has paid back an overpayment, and so leaves the total as it is.
	Excess int64
	// Unquoted lists the benefits that a refund of lines has left out for lack of a quote. Unusable lists those whose
	// shares the customer cannot spend.
	Unquoted, Unusable []string

	// Repair is nil unless the refund is the repair of a case.
	Repair *Repair
	// OnlyWallets is set if the request names nothing but amounts of wallets.
	OnlyWallets bool
	// Return is nil unless the refund is a return of priced lines, or goodwill on them.
	Return *Return

	// The remaining fields keep a side effect from being repeated when the steps run again.

	// Released is set once a refund of everything has ended the unpaid edit, if there was one.
	Released bool
	// Announced is set once the refund, or its undo, needs no further event.
	Announced bool
	// Reported is set while a fact reports the refund's problem. Reports counts those facts.
	Reported bool
	Reports  uint32
}

// Act says when a refund or an undo was requested, and by whom. Correlation may refer to an erasable reason.
type Act struct {
	At              time.Time
	By, Correlation string
}

// LastAct returns the call of the refund or, once it is undone, of the undo.
func (r *Refund) LastAct() Act { return Act{At: r.At, By: r.By, Correlation: r.Correlation} }

// IsRequested reports whether the refund has a request, which it lacks if its undo came first.
func (r *Refund) IsRequested() bool {
	statesMoney := r.Request.PaymentAmount != nil || r.Request.Goodwill > 0
	return r.Request.Everything || statesMoney || len(r.Request.Lines)+len(r.Request.Amounts) > 0
}

// A reversal says that a payment has gone back. It is stored as a refund, whose shares are the benefits that return with
// the payment. The two parts end separately: the caller's undo makes the payment stand again, and the order spends the
// shares again whenever its paid revision lacks them.

// Reversal is the part of a [Refund] that only a reversal has.
type Reversal struct {
	// Cancelled is set by the caller's undo. Refund.Undone is set once the shares are to be spent again.
	Cancelled bool
	// Completes is set if this reversal has taken the last of its payment.
	Completes bool
	// Ends lists the revisions that have gone back with the payment.
	Ends []uint64
	// LastHeld is the last revision that was held before the shares returned. Later ones do not count on them.
	LastHeld uint64
}

// Repair is the part of a [Refund] that only a repair has.
type Repair struct {
	// Amount is the money that it has given back.
	Amount int64
	// For is the ID of the real refund or reversal, once a call or a statement has told it. The undo of that ID takes the
	// repair back too.
	For string
}

// A refund of everything states no amounts, so it records which payments it has given back.

// Repaid is one of those payments.
type Repaid struct {
	ID string
	// Reversed is the part that had gone back already. The shop owes it again if that reversal or payout is undone.
	Reversed int64
}

// Scope is what a refund of everything returns.
type Scope uint8

// Scopes of refunds. Their numbers are stored.
const (
	WholeOrder  Scope = iota // all that is spent
	OnePayment               // what one of several payments has bought
	LastPayment              // all that is spent, because the other payments have gone back already
	NoBenefit                // nothing, for a reversal
)

// Share is one benefit's part of a refund.
type Share struct {
	ledger.BenefitAmount
	Attempt uint32
	// Lines is set only in the stored refunds of orders without lines.
	Lines LineSet
	// Done is set once the order has seen the share refunded or, after an undo, taken back.
	Done bool
}

// ShareOf returns a share of the given amount, for an attempt of a benefit.
func ShareOf(res *ledger.Reservation, a *ledger.Attempt, amount int64) Share {
	return Share{
		BenefitAmount: ledger.BenefitAmount{Benefit: res.Key.Benefit, Budget: a.Leg.Bucket.Budget, Currency: a.Leg.Currency, Amount: amount},
		Attempt:       a.Number,
	}
}

// LineSet has one bit for each line of a request.
type LineSet uint64

const _ = LineSet(1) << (ledger.MaxRefundLines - 1) // every line has a bit

// Of returns the selected lines.
func (s LineSet) Of(all []ledger.RefundLine) (lines []ledger.RefundLine) {
	for i, l := range all {
		if s&(1<<i) != 0 {
			lines = append(lines, l)
		}
	}
	return lines
}

// Share returns a benefit's share, or nil.
func (r *Refund) Share(benefit string) *Share {
	return first(r.Shares, func(s *Share) bool { return s.Benefit == benefit })
}

// Has reports whether op has taken effect on a share of r. It returns false if the benefit is archived.
func (r *Refund) Has(op ledger.Op, s *Share, benefits Benefits) bool {
	rc := Receipt(benefits.Get(s.Benefit).Attempt(s.Attempt), op, r.ID)
	return rc != nil && !rc.Void
}

// Op returns the operation of the refund's steps.
func (r *Refund) Op() ledger.Op {
	if r.Undone {
		return ledger.OpReinstate
	}
	return ledger.OpReverse
}

// sumShares adds up the shares in a currency.
func (r *Refund) sumShares(currency string) (sum int64) {
	for _, s := range r.Shares {
		if s.Currency == currency {
			sum += s.Amount
		}
	}
	return sum
}

// repaid returns the record of a payment, or nil.
func (r *Refund) repaid(payment string) *Repaid {
	return first(r.Repaid, func(p *Repaid) bool { return p.ID == payment })
}
