package revision

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// A repair is the call that was missed. It has no provider's ID, so the real message claims it if that arrives after all.

// MaxRepairs is the number of repairs whose retries an order recognizes.
const MaxRepairs = 16

// Version returns a fingerprint of all that a repair relies on. It is never 0. Holds expire and statements arrive while a
// case waits, so neither changes it.
func (s Standing) Version() uint64 {
	current := s.history.Current()
	parts := []string{fmt.Sprint(current.Number, current.End, s.history.Repairs)}

	for _, p := range s.history.Payments.Successes() {
		parts = append(parts, fmt.Sprint(p.Revision, p.Amount.Minor))
	}
	for i := range s.history.Refunds {
		parts = append(parts, fmt.Sprint(s.history.Refunds[i].Priced, s.history.Refunds[i].Cancelled()))
	}
	for _, c := range s.history.Owing.Credits {
		parts = append(parts, fmt.Sprint(c.Amount))
	}
	s.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		parts = append(parts, benefit, fmt.Sprint(NetSpent(a)))
	})

	// JavaScript and jq keep a number of 53 bits intact.
	return ledger.Hash64(0, parts...)>>11 | 1
}

// recordSender records whether a repair or the shop itself has reported the success of p.
func (p *Payment) recordSender(m *Message, isNew bool) {
	switch {
	case m.Repair:
		// A payment that is settled already gets another try at what it could not spend.
		p.Provisional = p.Provisional || isNew && p.Anonymous
		p.Reclaims, p.Settled = true, false
	case m.Retry:
		p.Settled = false
	case p.Provisional && !p.Anonymous && m.Outcome == Succeeded:
		// The ID of the reclaim was a payment's after all, so one that has claimed it is a second payment.
		p.Provisional, p.Claimed = false, false
	}
}

// claimCommits gives a commit without a payment ID to a payment that the order knows only from a statement. The commit of
// a repair also goes to the payment that a refund waits for.
func (h *History) claimCommits() {
	claim := func(id string, commit *Payment) {
		if commit == nil || !commit.Settled || h.Payments.hasSucceeded(id) {
			return
		}

		p := h.Payments.ensure(id, commit.Revision)
		p.Revision, p.Outcome = commit.Revision, Succeeded
		h.claim(p, h.Payments.unclaimedOf(p.Revision)) // ensure may have moved the commit
	}

	for _, uncommitted := range h.uncommitted() {
		amount := uncommitted.Rows[0].Amount
		claim(uncommitted.ID, h.Payments.find(func(commit *Payment) bool { return h.mayClaim(amount, commit) }))
	}

	for r := range each(h.Refunds) {
		if r.Waits() && r.Request.Payment != "" {
			claim(r.Request.Payment, h.Payments.find((*Payment).awaitsClaim))
		}
	}
}

// NewRepair returns the record of a repair that is about to give back a payment, or all payments if it names none.
func NewRepair(money account.Money, payment string) *Repair {
	var repair Repair
	var unreported []account.Debit

	for _, p := range money {
		if payment == "" || p.ID == payment {
			repair.Amount += p.LeftByCalls()
			unreported = append(unreported, p.Match().Unreported...)
		}
	}

	if len(unreported) == 1 && unreported[0].Amount >= repair.Amount {
		repair.For = unreported[0].ID()
	}
	return &repair
}

// ClaimRepair records that the new call r is the one that a repair has stood in for, if it is about the same money. The
// call is carried out like any other, and so moves only what the repair has left.
func (h *History) ClaimRepair(r *Refund) {
	if r.Repair != nil || h.Refunds.RepairFor(r.ID) != nil {
		return
	}

	onlyGoods := h.HasLines() && r.Request.ReturnsLines() && r.Request.PaymentAmount == nil
	if onlyGoods {
		return
	}

	claimed := h.Refunds.find(func(old *Refund) bool {
		unclaimed := old.Repair != nil && !old.Cancelled() && h.Refund(old.Repair.For) == nil
		return unclaimed && old.isSameMoney(&r.Request)
	})
	if claimed != nil {
		claimed.Repair.For = r.ID
	}
}

// nameRepairs gives each repair that lacks a provider's ID that of the row which has all of its money.
func (h *History) nameRepairs() {
	for r := range each(h.Refunds) {
		if r.Repair == nil || r.Repair.For != "" || r.Cancelled() {
			continue
		}

		if d := h.Funding().listMoney().DebitOf(r.ID); d != nil && d.Amount >= r.Repair.Amount {
			r.Repair.For = d.ID()
		}
	}
}

// withdrawForRegistered withdraws the reversals that have stood in for a registered refund of money alone. A statement has
// deducted the last 5 of a payment, and the repair has returned the coupon. The shop then registers the 5 as goodwill.
func (st Settlement) withdrawForRegistered() {
	for r := range each(st.Refunds) {
		if r.Repair == nil || !r.reversesNow() || st.Refunds.ClaimantOf(r) != nil {
			continue
		}

		if registered := st.Registered.get(r.Repair.For); registered != nil && registered.Kind == OfMoney {
			st.Refunds.Withdraw(r)
		}
	}
}

// isSameMoney reports whether a request gives back the money of the repair r.
func (r *Refund) isSameMoney(request *ledger.RefundRequest) bool {
	otherPayment := r.Request.Payment != "" && request.Payment != "" && r.Request.Payment != request.Payment

	// A customer disputes an order that a repair has refunded. Winning that dispute must not charge the gift card again.
	disputesRefund := r.Reversal == nil && (request.Reversal || request.KeepWallets)

	switch {
	case otherPayment, disputesRefund:
		return false
	case request.PaymentAmount != nil:
		return *request.PaymentAmount >= r.Repair.Amount
	default:
		return request.Everything
	}
}
