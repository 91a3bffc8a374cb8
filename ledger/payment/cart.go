package payment

import "github.com/coffer-ledger/coffer/ledger/fact"

// Summaries converts an order's payments to the form that the fact planner uses. The map carts holds their recorded
// carts by payment ID.
func Summaries(all []Payment, carts map[string]fact.Cart) []fact.Payment {
	out := make([]fact.Payment, len(all))
	for i := range all {
		p := &all[i]
		out[i] = fact.Payment{ID: p.ID, Part: p.Part, Outcome: p.outcome(), Started: p.Started, Settled: p.Settled}
		out[i].Cart, out[i].HasCart = carts[p.ID]
		for j := range p.Refunds {
			if r := &p.Refunds[j]; r.Taken {
				out[i].Chargebacks = append(out[i].Chargebacks, r.ID)
			}
		}
	}
	return out
}

func (p *Payment) outcome() fact.Outcome {
	switch {
	case p.State.undecided():
		return fact.MaySucceed
	case p.State != Succeeded:
		return fact.NotPaid
	case p.RefundedAmount() < p.Amount:
		return fact.Paid
	}
	return fact.Refunded
}
