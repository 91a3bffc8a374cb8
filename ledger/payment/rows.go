package payment

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// An order with a total matches the bookings that no registered refund explains with its own refunds and reversals.

// Row returns the booking as its order records it, and false if it has no amount in the order's currency.
func (booking *Booking) Row(currency string) (account.Row, bool) {
	b := booking.in(currency)
	row := account.Row{
		Payment: b.Payment, Refund: ledger.Truncate(b.Refund, ledger.MaxIDBytes), Reference: ledger.Truncate(b.Ref, ledger.MaxIDBytes),
		Amount: b.signedAmount(), Reversal: b.Reversal, Day: b.Day, Occurrence: b.occurrences(),
	}
	return row, b.Currency == currency
}

// SplitRefunds returns the refunds that the shop has registered, and a row for each that only a statement has.
func (v *View) SplitRefunds(p *Payment) (registered []Refund, rows []account.Row) {
	for _, r := range p.Refunds {
		if !strings.HasPrefix(r.ID, placeholderPrefix) {
			registered = append(registered, r)
			continue
		}

		row := account.Row{Payment: p.ID, Reference: ledger.Truncate(r.Ref, ledger.MaxIDBytes), Amount: -r.Amount}
		for i := range v.History.Refunds {
			if id := v.History.Refunds[i].ID; r.ID == p.namedPlaceholderID(id) {
				row.Refund = id
			}
		}
		rows = append(rows, row)

		if r.Failed() {
			row.Amount, row.Reversal = r.Amount, true
			rows = append(rows, row)
		}
	}
	return registered, rows
}

// HasUntoldRows reports whether p has bookings from before store format 7, which its order has yet to match.
func (v *View) HasUntoldRows(p *Payment) bool {
	if !v.matchesRows() || v.History.Payment(p.ID) == nil {
		return false
	}

	_, rows := v.SplitRefunds(p)
	return rows != nil && v.History.Rows.Of(p.ID) == nil
}

func (v *View) matchesRows() bool { return v.History.Funding().HasAccount() }

// refundOf returns the ID of the refund that a booking of p names, or "".
//
// The order's refund re_1 of 40 has failed. Its rows must not be taken for those of a registered chargeback of 40.
func (v *View) refundOf(p *Payment, b *Booking) string {
	r := v.History.Refund(b.Ref)
	if b.Refund != "" || r == nil || !v.matchesRows() || p.refund(r.ID) != nil {
		return b.Refund
	}

	// The money of a call that states no amount may be registered under another ID.
	hasItsKind := slices.ContainsFunc(p.Refunds, func(other Refund) bool { return other.Taken == (r.Reversal != nil) })
	if hasItsKind && r.Request.PaymentAmount == nil && !r.Cancelled() {
		return ""
	}
	return r.ID
}
