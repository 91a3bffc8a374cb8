package ledger

import "slices"

// freeMark is the correlation of the entries that add or remove free credits.
const freeMark = "$free"

// OfFreeCredits reports whether the entry grants free credits, voids them, or takes them out of the wallet unspent.
func (e *Entry) OfFreeCredits() bool {
	switch e.Type {
	case EntryCreate, EntryFreeze, EntryUnfreeze, EntryClose, EntryReshard, EntryUpdate, EntryThreshold, EntryCheckpoint, EntryNote:
		// These change no funds, so their correlation is not escaped. That of a note is its subject, such as a grant's name.
		return false
	default:
		return e.Order == "" && e.Correlation == freeMark
	}
}

// fundsCorrelation returns the correlation of an entry that changes a budget's funds. That field records the origin of the
// credits in every store format, so a tracing ID that equals the mark is escaped.
func fundsCorrelation(tracingID string, free bool) string {
	switch {
	case free:
		return freeMark
	case tracingID == freeMark, tracingID == storeCreditMark:
		return escapedKeyPrefix + tracingID
	default:
		return tracingID
	}
}

// overdraftKey is the key of the payer that stands for a debt.
const overdraftKey = "$overdraft"

// IsOverdraft reports whether one of [Attempt.Payers] is an amount that no credits covered when it was taken.
func (g *Grant) IsOverdraft() bool { return g.Seq == 0 && g.Key == overdraftKey }

// Payers returns the grants behind what the attempt has spent and holds after its first n receipts. The credits that
// were drawn first count as spent first. The general balance appears as a grant with Seq 0.
func (a *Attempt) Payers(n int) (spent, held []Grant) {
	then, net := Attempt{Receipts: a.Receipts[:n]}, int64(0)
	for i := range then.Receipts {
		if o := &then.Receipts[i].Outcome; o.Seq != 0 {
			net = o.Committed - o.Reversed
		}
	}
	for _, g := range then.payers() {
		part := g
		part.Amount = min(net, g.Amount)
		net -= part.Amount
		g.Amount -= part.Amount
		spent, held = append(spent, part), append(held, g)
	}
	return spent, held
}

// payers returns the grants that pay for the attempt's held and spent amounts, in the order in which they were drawn
// on. It derives them from the receipts. Unrestricted funds appear as a grant with Seq 0.
func (a *Attempt) payers() (paid []Grant) {
	net := int64(0) // amount that is held or spent after the receipts so far
	for i := range a.Receipts {
		r := &a.Receipts[i]
		if r.Outcome.Seq == 0 {
			continue
		}
		taken := r.Outcome.Held + r.Outcome.Committed - r.Outcome.Reversed - net
		net += taken
		// An adjustment receipt merges several changes, which cannot be replayed in order, so it stores the payers.
		if r.Adjustment != nil {
			if paid = slices.Clone(r.Adjustment.Payers); len(paid) == 0 && net > 0 {
				paid = []Grant{{Amount: net}}
			}
			continue
		}
		for _, g := range r.Grants {
			if g.Amount > 0 {
				paid = append(paid, g)
				taken -= g.Amount
			}
		}
		overdrawn := max(0, min(taken, r.Overdrawn))
		if taken > overdrawn {
			paid = append(paid, Grant{Amount: taken - overdrawn})
		}
		if overdrawn > 0 {
			paid = append(paid, Grant{Key: overdraftKey, Amount: overdrawn})
		}
		for taken < 0 && len(paid) > 0 {
			last := &paid[len(paid)-1]
			part := min(-taken, last.Amount)
			taken += part
			if last.Amount -= part; last.Amount == 0 {
				paid = paid[:len(paid)-1]
			}
		}
	}
	return paid
}

// sumGrants merges the elements that belong to the same grant. Positive and negative amounts are summed separately, so
// a grant appears at most twice in the result.
func sumGrants(grants []Grant) (sums []Grant) {
	for _, g := range grants {
		i := slices.IndexFunc(sums, func(s Grant) bool {
			sameGrant := s.Seq == g.Seq && (s.Seq != 0 || s.Key == g.Key)
			return sameGrant && s.Free == g.Free && (s.Amount > 0) == (g.Amount > 0)
		})
		if i < 0 {
			sums = append(sums, g)
			continue
		}
		sums[i].Amount, sums[i].Expires = sums[i].Amount+g.Amount, Later(sums[i].Expires, g.Expires)
	}
	return sums
}
