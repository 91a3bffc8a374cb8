package model

import "maps"

// Usage is a model, its tokens, and what the provider charges for them. The zero value states nothing.
type Usage struct {
	Model        string
	Tokens, Cost int
}

// bill records the usage of a charge's cost. An order has none.
func (c *Charge) bill(u Usage) {
	if !c.Order && u != (Usage{}) {
		c.Usage = u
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
