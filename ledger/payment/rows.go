package payment

import (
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
		Amount: b.signedAmount(), Reversal: b.Reversal, Day: b.Day, Occurrence: max(b.Occurrence, 1),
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
