package revision

// due returns what the customer has yet to pay for a revision with a total, and false if that is unknown.
func (s Standing) due(r *Revision) (amount int64, known bool) {
	return s.accountOf(r).Due(s.notToCharge(r.Price.Currency))
}

// Received returns how much of a new total the payments have covered, allowing for an accepted difference. It returns
// false if that is unknown.
func (s Standing) Received(currency string) (amount int64, known bool) {
	arrived := s.Money.Arrived(currency)
	if arrived.Unknown > 0 || s.lacksArchived() {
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
