package revision

import "slices"

// FollowAmended makes the open costs of the current revision say what their Amended reservations do. Before store format
// 11, a customer could take a gift card of 20 out of a cart by releasing it alone. The payment must not take those 20 again.
func (st Settlement) FollowAmended() {
	r := st.Current()
	for _, res := range st.benefits {
		cost := r.Cost(res.Key.Benefit)
		if !res.Amended || cost == nil || cost.State != Open {
			continue
		}

		a := InCart(res)
		if a == nil {
			r.Costs = slices.DeleteFunc(r.Costs, func(cost Cost) bool { return cost.Benefit == res.Key.Benefit })
			continue
		}

		amount := a.Leg.Amount
		if a.State.HoldsMoney() {
			amount = Taken(a) + a.Leg.Lapsed
		}

		if a.Number == cost.Attempt {
			cost.Amount = min(cost.Amount, amount) // the rest of the hold may belong to a pinned revision
		} else {
			*cost = Cost{Benefit: cost.Benefit, Attempt: a.Number, Amount: amount}
		}
	}
}
