package lots

// The lots of a plan share their ID's Number for as long as the plan rolls credits over. The lot that began a period
// records the Room at its end, so credits that were away meet the same fate at each boundary as if they had never left.

// Current returns the lot that began the period that a wallet lists under an entry, or nil if that period is over.
func (t *Tx) Current(wallet string, entry uint64) *Lot {
	for _, l := range t.account(wallet).lots {
		if l.Current && l.ID.Wallet == wallet && l.Listing.Entry == entry {
			return l
		}
	}
	return nil
}

// EndPeriod ends the period that a lot began. The newest credits up to limit stay, and the rest expire. It returns the
// lots that stay, for [Tx.Carry].
func (t *Tx) EndPeriod(current *Lot, limit int64) (staying []*Lot) {
	w := t.account(current.Listing.Wallet)
	if w.QueueOverdue(current.Expires) {
		t.readQueue(w)
	}
	ofPeriod := w.sorted(func(l *Lot) bool { return l.samePlan(current) && !l.Ended })

	current.Current, current.Room = false, limit
	for _, l := range ofPeriod {
		current.Room -= l.Unspent
	}

	excess := max(0, -current.Room)
	for _, l := range ofPeriod {
		expiring := min(excess, l.Unspent)
		t.lapse(l, expiring)
		excess -= expiring

		if l.Unspent > 0 {
			staying = append(staying, l)
		} else {
			t.end(w, l)
		}
	}
	return staying
}

// BeginPeriod is like [Tx.Add] for a period of a plan. previous began the period that rolls over into it, or is nil.
func (t *Tx) BeginPeriod(wallet string, arrival Lot, previous *Lot) *Lot {
	arrival.OfPlan, arrival.Current = true, true
	if previous != nil {
		arrival.ID = previous.ID
		arrival.ID.Period++
		arrival.Period = arrival.ID.Period
	}
	return t.Add(wallet, arrival)
}

// Carry is rule 7 for a rollover or a renewal: the lots that stay take the terms of the new period, and keep their origin.
func (t *Tx) Carry(staying []*Lot, current *Lot) {
	for _, l := range staying {
		t.record(Use, l, -l.Unspent)
		l.join(current)
		t.record(Use, l, l.Unspent)
	}
	t.repay(t.account(current.Listing.Wallet)) // the new terms may have lifted a restriction
}

// endSpentOf ends the spent lots of a period, so that a voided period is listed only while it has other credits.
func (t *Tx) endSpentOf(current *Lot) {
	for _, l := range t.owner(current.ID.Wallet).lots {
		l.Ended = l.Ended || l.samePlan(current) && l.Unspent == 0
	}
}

func (l *Lot) join(current *Lot) {
	l.Terms, l.Listing, l.Period, l.Ended = current.Terms, current.Listing, current.Period, false
}

func (l *Lot) samePlan(other *Lot) bool {
	return l.ID.Number == other.ID.Number && l.ID.Wallet == other.ID.Wallet
}

// currentOf returns the lot that began the current period of a lot's plan, or nil if nothing rolls over any more.
func (t *Tx) currentOf(l *Lot) *Lot {
	for _, other := range t.owner(l.ID.Wallet).lots {
		if other.Current && other.samePlan(l) && !passed(other.Expires, t.now) {
			return other
		}
	}
	return nil
}

// over reports whether all credits that left a lot in a period have expired by now.
func (t *Tx) over(l *Lot, period uint32) bool {
	if !l.OfPlan || l.Void {
		return l.Ended
	}

	current := t.currentOf(l)
	return current == nil || current.Period-period > MaxRollovers
}

// boundaries returns the lots that record the ends of the periods from the given one until now, if credits can pass them.
func (t *Tx) boundaries(l *Lot, period uint32) (ends []*Lot) {
	if !l.OfPlan || t.over(l, period) {
		return nil
	}

	id, until := l.ID, t.currentOf(l).Period
	for id.Period = period; id.Period < until; id.Period++ {
		ends = append(ends, t.lot(id))
	}
	return ends
}

// surviving returns how much of an amount that left a lot in a period would be valid now, had it stayed.
func (t *Tx) surviving(l *Lot, period uint32, amount int64) int64 {
	if t.over(l, period) {
		return 0
	}

	for _, end := range t.boundaries(l, period) {
		amount = min(amount, max(0, end.Room))
	}
	return amount
}

// lost returns how much less would have expired, had an amount not returned to the lot that it left in a period.
func (t *Tx) lost(l *Lot, period uint32, amount int64) (expired int64) {
	if t.over(l, period) {
		return amount
	}

	for _, end := range t.boundaries(l, period) {
		expired = min(amount, expired+max(0, -end.Room))
	}
	return expired
}

// rollIn records that an amount was there after all when the first of some periods ended.
func rollIn(ends []*Lot, amount int64) {
	for _, end := range ends {
		passing := min(amount, max(0, end.Room))
		end.Room -= amount
		amount = passing
	}
}

// rollOut is the inverse of rollIn.
func rollOut(ends []*Lot, amount int64) {
	for _, end := range ends {
		stopped := min(amount, max(0, -end.Room))
		end.Room += amount
		amount -= stopped
	}
}
