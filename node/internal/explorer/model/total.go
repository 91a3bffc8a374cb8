package model

// Total returns the total that the shop sends with a Hold. The benefits of an accepted cart leave exactly its prices.
func (s *State) Total(e Event) int8 {
	if next, _ := s.Step(e); next.revisions[e.Revision].cart == e.Cart && next.revisions[e.Revision].total > 0 {
		return next.revisions[e.Revision].total
	}
	return s.ampleTotal(e.Cart)
}

// ampleTotal returns a total that is no reason to refuse a cart.
func (s *State) ampleTotal(c Cart) int8 {
	total := s.prices()*Price + cost(c.Items)
	for _, b := range s.benefits {
		total += b.spent
	}
	return total
}

// prices returns how many payments a new revision costs. It is never fewer than the customer has made.
func (s *State) prices() int8 {
	if s.Split || s.payments[P1].success != unheard && s.payments[P2].success != unheard {
		return 2
	}
	return 1
}

// cost adds up the items that cost money.
func cost(items [Keys]Item) (sum int8) {
	for _, item := range items {
		if item.Source != Shipping {
			sum += item.Amount
		}
	}
	return sum
}
