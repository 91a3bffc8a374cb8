package revision

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// MaxRows is the maximum number of statement rows of one order.
const MaxRows = 96

// AddRow records a row of a statement, as [account.Rows.Add] does. fits is false if the order is full.
func (h *History) AddRow(row account.Row, ofDay uint32) (added, fits bool) {
	rows, added := h.Rows.Add(row, ofDay)
	if len(rows) > MaxRows {
		return false, false
	}

	if p := h.Payment(row.Payment); p != nil && p.AwaitedChannel(h.Rows) != "" {
		p.Indexed = false
	}
	h.Rows = rows
	return added, true
}

// ReplaceRows sets the rows of a registered payment. fits is false if they are too many, and the payment then has none.
func (h *History) ReplaceRows(payment string, rows []account.Row) (changed, fits bool) {
	before := h.Rows.Of(payment)
	h.Rows = slices.DeleteFunc(h.Rows, func(r account.Row) bool { return r.Payment == payment })

	fits = len(h.Rows)+len(rows) <= MaxRows
	if fits {
		h.Rows = append(h.Rows, rows...)
	}
	return !slices.Equal(before, h.Rows.Of(payment)), fits
}

// IsMissing reports whether the statements of its channel lack p. They are right to lack a cancelled authorization.
func (f Funding) IsMissing(p *Payment) bool {
	return p.Absent && !p.IsRegistered() && f.history.Rows.Of(p.ID) == nil && f.MoneyOf(p).HasFunds()
}

// describeRows returns the evidence for what statements say of a payment, and its calls do not.
func describeRows(p account.Payment, currency string) (parts []string) {
	add := func(format string, amount int64, id string) {
		text := fmt.Sprintf(format, money.Text(amount, currency), ledger.Excerpt(p.ID))
		if id != "" {
			text += " (" + ledger.Excerpt(id) + ")"
		}
		parts = append(parts, text)
	}

	m := p.Match()
	for _, d := range m.Unreported {
		add("a statement deducts %s from payment %s, which no call has reported", d.Amount, d.ID())
	}
	if len(m.Unreported) > 0 {
		parts = append(parts, "if that was a refund, send it with its lines (coffer order refund), so that their benefits return")
	}

	if m.Uncaptured > 0 {
		add("the statements lack %s of payment %s, which may not be captured yet", m.Uncaptured, "")
	}
	for _, d := range m.Bounced {
		add("a statement credits %s of payment %s again, which no undo has reported", d.Amount, d.ID())
	}

	captured, _ := p.Rows.Captures(p.Amount)
	if p.IsOverdrawn() || parts == nil && p.Balance().Left != p.LeftByCalls() && captured > 0 {
		add("the statements add up to %s for payment %s", p.Net(), "")
	}
	return parts
}

// uncommitted returns the payments that statements have, and whose success has not reached the order. Those with the most
// money left come first.
func (h *History) uncommitted() (found account.Money) {
	var due int64
	if current := h.Current(); current.hasTotal() {
		due = current.Price.Due
	}

	for _, r := range h.Rows {
		listed := slices.ContainsFunc(found, func(p account.Payment) bool { return p.ID == r.Payment })
		if !listed && !h.Payments.hasSucceeded(r.Payment) {
			found = append(found, account.Payment{ID: r.Payment, Rows: h.Rows.Of(r.Payment).Bookings(due)})
		}
	}

	slices.SortStableFunc(found, func(x, y account.Payment) int { return cmp.Compare(y.Net(), x.Net()) })
	return found
}

// MatchRows gives the IDs that statements have to the commits and repairs that lack one.
func (h *History) MatchRows() {
	h.claimCommits()
	h.nameRepairs()
}

// AwaitsPayment reports whether the current revision is unpaid, and has holds that all stand. A cart without a benefit has
// no hold whose end would show that its payment is overdue.
func (s Standing) AwaitsPayment() bool {
	r := s.history.Current()
	needsHold := func(cost Cost) bool { return s.Benefits.isUnspent(&cost, Open) }
	return r.End == Live && slices.ContainsFunc(r.Costs, needsHold) && r.held(s.Benefits)
}
