package payments

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/internal/review"
)

// undoGuard applies the approval rules for undos to the bookings of a registered payment.
type undoGuard struct {
	policy   *approval.Policy
	benefits revision.Benefits
}

// readGuard starts reading what the transaction's guard needs, if it has one. The returned function waits for that.
func (d *paymentTxn) readGuard(tx kv.Tx) func() error {
	if d.guard == nil {
		return func() error { return nil }
	}

	read := tx.Get(d.store.keys.ApprovalPolicy(d.key.Tenant))
	return func() (err error) {
		d.guard.policy, err = approvals.AwaitPolicy(read, d.key.Tenant)
		if err == nil && d.guard.applies(d.history.History) {
			d.guard.benefits, err = d.history.Benefits()
		}
		return err
	}
}

func (g *undoGuard) applies(h *revision.History) bool {
	return g.policy != nil && len(g.policy.Rules) > 0 && h.Funding().HasAccount()
}

// book is like [payment.View.Bookings], but rejects each booking that acts as an undo which needs approval.
func (g *undoGuard) book(
	view *payment.View, p *payment.Payment, channel string, bookings []payment.Booking,
) ([]payment.Change, []*ledger.Rejection, payment.Change) {
	if !g.applies(view.History) {
		return view.Bookings(p, channel, bookings)
	}

	var admitted []payment.Booking
	var refused []int

	before := g.accountWith(view, p)
	for i := range bookings {
		candidates := slices.Concat(admitted, bookings[i:i+1])
		_, _, trial := view.Bookings(p, channel, candidates)
		after := g.accountWith(view, &trial.Payment)

		if review.RowNeedsApproval(g.policy, view.History.Refunds, before, after) {
			refused = append(refused, i)
		} else {
			admitted, before = candidates, after
		}
	}

	changes, rejections, total := view.Bookings(p, channel, admitted)
	for _, i := range refused {
		changes = slices.Insert(changes, i, payment.Change{})
		rejections = slices.Insert(rejections, i, unapprovedUndo(&bookings[i], p.Order))
	}
	return changes, rejections, total
}

// accountWith returns the account that the order would have with the rows of p.
func (g *undoGuard) accountWith(view *payment.View, p *payment.Payment) account.Account {
	h := *view.History
	h.Rows, h.Payments = slices.Clone(h.Rows), slices.Clone(h.Payments)

	_, rows := view.SplitRefunds(p)
	h.ReplaceRows(p.ID, rows)
	if binding := h.Payment(p.ID); binding != nil {
		binding.Refunded = false // the rows say what is left
	}
	return h.Standing(g.benefits).Account
}

func unapprovedUndo(b *payment.Booking, order string) *ledger.Rejection {
	const format = "has a row that takes back a refund of order %s, which needs approval; undo the refund first (coffer order refund --undo)"
	return unbookable(b, format, ledger.Excerpt(order))
}
