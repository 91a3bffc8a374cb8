package account

import (
	"slices"
	"strings"
)

// A call and a statement often report the same money. Nothing is stored about their match, so it does not matter which
// came first, and a wrong match by amount ends when the right row arrives.

// Match is the result of matching a payment's rows with its items.
type Match struct {
	// Unreported lists the debits that stand, and that no call has reported.
	Unreported []Debit
	// Uncaptured is what the captures lack of the payment, unless a call has reported that.
	Uncaptured int64
	// Bounced lists the debits that the channel has taken back, although their items stand.
	Bounced []Debit

	// pairs has the debit of each item, or nil.
	pairs []*Debit
	// completed is the payment with the amounts that its calls have left unstated. booked is the payment with the money
	// that has really moved.
	completed, booked Payment
}

// Match matches the payment's rows with its items.
func (p Payment) Match() Match {
	debits, surplus := p.debits()
	pairs := pair(p.Items, debits)

	m := Match{pairs: pairs, completed: p, booked: p}
	m.completed.Items, m.booked.Items = slices.Clone(p.Items), slices.Clone(p.Items)
	m.booked.Amount += surplus

	for i, d := range pairs {
		// A call's undo is final. The credit follows in a later statement.
		if d == nil || p.Items[i].Undone {
			continue
		}

		// The shop has returned a line without saying what the bank paid. The row's 16 now lower the total.
		if item := &m.completed.Items[i]; item.Extent == Unstated {
			item.Extent, item.Amount = Part, d.Amount
		}

		// A call says 16 and its row 20, so the order lacks 4. If the refund has failed, the order has 16 too much.
		m.booked.Items[i].Amount, m.booked.Items[i].Undone = d.Amount, d.Undone
		if d.Undone {
			m.Bounced = append(m.Bounced, *d)
		}
	}

	// Nothing says that goods came back for the other debits, so a row of 16 leaves the order underpaid by 16.
	for i, d := range debits {
		if d.Undone || slices.Contains(pairs, &debits[i]) {
			continue
		}

		m.booked.Items = append(m.booked.Items, Item{Kind: Reversal, Amount: d.Amount})
		if d.Uncaptured {
			m.Uncaptured = d.Amount
		} else {
			m.Unreported = append(m.Unreported, d)
		}
	}
	return m
}

// DebitOf returns the debit that is the money of the item with the given ID, or nil.
func (m Money) DebitOf(id string) *Debit {
	for _, p := range m {
		for i, d := range p.Match().pairs {
			if d != nil && p.Items[i].ID == id {
				return d
			}
		}
	}
	return nil
}

// likeness is the evidence that an item and a debit are the same money.
type likeness uint8

const (
	unlike        likeness = iota
	otherState             // the amounts fit, but only one of the two is undone
	omittedAmount          // the item states no amount
	sameAmount
	sameID
)

// pair returns the debit of each item, or nil. It makes the likeliest pairs first.
func pair(items []Item, debits []Debit) []*Debit {
	pairs := make([]*Debit, len(items))

	for _, wanted := range []likeness{sameID, sameAmount, omittedAmount, otherState} {
		for i, item := range items {
			for j := range debits {
				// A repair has the ID of the call that has claimed it, and so shares that call's debit.
				d := &debits[j]
				if pairs[i] == nil && likenessOf(item, d) == wanted && (wanted == sameID || !slices.Contains(pairs, d)) {
					pairs[i] = d
				}
			}
		}
	}
	return pairs
}

func likenessOf(item Item, d *Debit) likeness {
	switch {
	case d.names(item.ID):
		return sameID
	case item.ID == "", item.OnlyByID, d.isDistinctFrom(item.ID):
		return unlike
	case item.Extent == Part && item.Amount != d.Amount:
		return unlike
	case item.Undone != d.Undone:
		return otherState
	case item.Extent == Part:
		return sameAmount
	default:
		return omittedAmount
	}
}

// isDistinctFrom reports whether the row is about other money than an ID that it does not name.
func (r Row) isDistinctFrom(id string) bool {
	// The shop's return "rma-7" may be the channel's refund "re_2". But "re_1" is of the channel's own series, so it is not.
	series, _, hasSeries := strings.Cut(r.Reference, "_")
	sameSeries := hasSeries && strings.HasPrefix(id, series+"_")

	return sameSeries || r.Refund != ""
}
