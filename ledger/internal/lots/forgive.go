package lots

import "slices"

// Forgive is rule 15: it makes the transaction's voids forgive what is spent or held, instead of turning it into a debt.
// Its undos reverse such voids first.
func (t *Tx) Forgive() { t.forgives = true }

// Forgiven returns how many credits the transaction has forgiven so far.
func (t *Tx) Forgiven() int64 { return t.forgiven }

// pardon adds a lot that pays for an amount in place of a voided one, and returns that allocation.
//
// A customer has spent 600 of a pack, and gets all the money back. The pardon pays those 600 and has no price, so the
// revenue is reversed and nothing is owed. It is void, so a refund of 100 expires: the customer has had that money.
func (t *Tx) pardon(voided *Lot, amount int64) Allocation {
	w := t.owner(voided.ID.Wallet)
	l := t.insert(w, Lot{
		Pardon: true, Void: true, Ended: true, Free: voided.Free, Created: t.now,
		Listing: Listing{Name: voided.Grant}, Amount: amount, Allocated: amount,
	})
	if voided.Price != nil {
		l.Price = &Price{}
	}

	t.forgiven += amount
	return Allocation{Source: l.ID, Order: w.tick(), Amount: amount}
}

// Pardoned returns how much the voids that stand have forgiven of a lot.
func (t *Tx) Pardoned(l *Lot) (sum int64) {
	for _, a := range l.Voided {
		if t.isPardon(a) {
			sum += a.Amount
		}
	}
	return sum
}

func (t *Tx) isPardon(a Allocation) bool { return !a.IsDebt && t.lot(a.Source).Pardon }

// revokePardons lets a lot pay again for up to amount of what its voids have forgiven, and returns how much that was.
func (t *Tx) revokePardons(l *Lot, amount int64) (revoked int64) {
	for i, a := range slices.Backward(l.Voided) {
		if !t.isPardon(a) {
			continue
		}

		pardon, part := t.lot(a.Source), min(a.Amount, amount-revoked)
		pardon.Amount -= part
		pardon.Allocated -= part
		l.Voided[i].Amount -= part
		revoked += part
	}

	l.Voided = withoutEmpty(l.Voided)
	return revoked
}
