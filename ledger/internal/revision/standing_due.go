package revision

import "github.com/coffer-ledger/coffer/ledger"

// due returns what the customer has yet to pay for a revision with a total, and false if that is unknown.
func (s Standing) due(r *Revision) (amount int64, known bool) {
	return s.accountOf(r).Due(s.notToCharge(r.Price.Currency))
}

// Received returns how much of a new total the payments have covered, allowing for an accepted difference. It returns
// false if that is unknown.
func (s Standing) Received(currency string) (amount int64, known bool) {
	arrived := s.Money.Arrived(currency)
	mayBeLess := arrived.Amount > 0 && s.HasRefundWithoutAmount()
	if arrived.Unknown > 0 || mayBeLess || s.lacksArchived() {
		return 0, false
	}
	return arrived.Amount - s.history.Owing.credited() + s.notToCharge(currency), true
}

// notToCharge returns what the order lacks, and must not ask the customer for.
func (s Standing) notToCharge(currency string) int64 {
	amount := s.awaitingEdit(currency)

	// A person has accepted a shortfall of 10, so an edit does not ask for the 10 again.
	if s.isAccepted() {
		amount -= s.Gap.Amount
	}
	return amount
}

// HasRefundWithoutAmount reports whether lines have come back, and nobody has said what the payment gave back for them.
func (s Standing) HasRefundWithoutAmount() (found bool) {
	if s.history.HasLines() {
		return false
	}

	s.Benefits.eachRefund(func(_ *ledger.Attempt, rc *ledger.Receipt) {
		found = found || rc.ByLines() && s.history.Refund(rc.ID) == nil && s.history.Registered.get(rc.ID) == nil
	})

	for r := range each(s.history.Refunds) {
		stated := r.Request.PaymentAmount != nil || s.history.Registered.get(r.ID) != nil

		switch {
		case r.Whole(): // nothing is left of the payments that earlier refunds have lowered
			found = false
		case r.inEffect() && len(r.Request.Lines) > 0 && !stated && !s.Money.States(r.ID):
			found = true
		}
	}
	return found
}
