package model

import "maps"

// Usage is a model, its tokens, and what the provider charges for them. The zero value states nothing.
type Usage struct {
	Model        string
	Tokens, Cost int
}

// bill records the cost and the usage of a plain charge or settlement. An order has neither.
func (c *Charge) bill(amount int, u Usage) {
	if !c.Order {
		c.Usage, c.Heard = u, []Count{{Final, amount, u}}
	}
}

// Usages returns the tokens and the cost of each model. They count once their work is billed, and no refund lowers them.
func (s *State) Usages() map[string]Usage {
	all := map[string]Usage{}
	for _, c := range s.Charges {
		all[c.Usage.Model] = all[c.Usage.Model].Plus(c.Usage)
	}

	maps.DeleteFunc(all, func(_ string, u Usage) bool { return u.Tokens == 0 })
	return all
}

// Plus returns the sum of two usages, without a model.
func (u Usage) Plus(other Usage) Usage {
	return Usage{Tokens: u.Tokens + other.Tokens, Cost: u.Cost + other.Cost}
}
