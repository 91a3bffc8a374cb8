package revision

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// A repair is the call that was missed. It has no provider's ID, so the real message claims it if that arrives after all.

// MaxRepairs is the number of repairs whose retries an order recognizes.
const MaxRepairs = 16

// Repair is the part of a [Refund] that only a repair has. It requires store format 7.
type Repair struct {
	// Amount is the money that it has given back.
	Amount int64
	// For is the ID of the real refund or reversal, once a call or a statement has told it. The undo of that ID takes the
	// repair back too.
	For string
}

// Version returns a fingerprint of all that a repair relies on. It is never 0. Holds expire and statements arrive while a
// case waits, so neither changes it.
func (h *History) Version(benefits Benefits) uint64 {
	current := h.Current()
	parts := []string{fmt.Sprint(current.Number, current.End, h.Repairs)}

	for _, p := range h.Successes() {
		parts = append(parts, fmt.Sprint(p.Revision, p.Amount.Minor))
	}
	for i := range h.Refunds {
		parts = append(parts, fmt.Sprint(h.Refunds[i].Priced, h.Refunds[i].Cancelled()))
	}
	for _, c := range h.Owing.Credits {
		parts = append(parts, fmt.Sprint(c.Amount))
	}
	benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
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

func (p *Payment) awaitsClaim() bool { return p.Provisional && p.unclaimed() }

// ClaimCommits gives a commit without a payment ID to a payment that the order knows only from a statement. The commit of
// a repair also goes to the payment that a refund waits for.
func (h *History) ClaimCommits() {
	claim := func(id string, commit *Payment) {
		if commit == nil || !commit.Settled || h.hasSucceeded(id) {
			return
		}

		p := h.ensure(id, commit.Revision)
		p.Revision, p.Outcome = commit.Revision, Succeeded
		h.claim(p, h.unclaimedOf(p.Revision)) // ensure may have moved the commit
	}

	for _, uncommitted := range h.Uncommitted() {
		claim(uncommitted.ID, h.oldestUnclaimed())
	}

	for i := range h.Refunds {
		if r := &h.Refunds[i]; r.Waits() && r.Request.Payment != "" {
			claim(r.Request.Payment, h.findPayment((*Payment).awaitsClaim))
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
	if r.Repair != nil || h.RepairFor(r.ID) != nil {
		return
	}

	onlyGoods := h.HasLines() && r.Request.ReturnsLines() && r.Request.PaymentAmount == nil
	if onlyGoods {
		return
	}

	claimed := h.findRefund(func(old *Refund) bool {
		unclaimed := old.Repair != nil && !old.Cancelled() && h.Refund(old.Repair.For) == nil
		return unclaimed && old.isSameMoney(&r.Request)
	})
	if claimed != nil {
		claimed.Repair.For = r.ID
	}
}

// NameRepairs gives each repair that lacks a provider's ID that of the row which has all of its money.
func (h *History) NameRepairs() {
	for i := range h.Refunds {
		r := &h.Refunds[i]
		if r.Repair == nil || r.Repair.For != "" || r.Cancelled() {
			continue
		}

		if d := h.Money().DebitOf(r.ID); d != nil && d.Amount >= r.Repair.Amount {
			r.Repair.For = d.ID()
		}
	}
}

// Withdraw takes back a repair that has mistaken a refund for a reversal, so that its shares are spent again.
func (h *History) Withdraw(repair *Refund) {
	repair.Repair.For, repair.Reversal.Cancelled = "", true
	h.Uncover()
}

// withdrawForRegistered withdraws the reversals that have stood in for a registered refund of money alone. A statement has
// deducted the last 5 of a payment, and the repair has returned the coupon. The shop then registers the 5 as goodwill.
func (h *History) withdrawForRegistered() {
	for i := range h.Refunds {
		r := &h.Refunds[i]
		if r.Repair == nil || !r.reversesNow() || h.ClaimantOf(r) != nil {
			continue
		}

		if registered := h.registeredRefund(r.Repair.For); registered != nil && registered.Kind == OfMoney {
			h.Withdraw(r)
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

// RepairFor returns the repair that has stood in for the refund or reversal with the given ID, or nil.
func (h *History) RepairFor(id string) *Refund {
	return h.findRefund(func(r *Refund) bool { return r.Repair != nil && r.Repair.For == id })
}

// ClaimantOf returns the call that has claimed r, or nil if r is no repair or nothing has claimed it.
func (h *History) ClaimantOf(r *Refund) *Refund {
	if r.Repair == nil {
		return nil
	}
	return h.Refund(r.Repair.For)
}
