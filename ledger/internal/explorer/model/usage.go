package model

// Usage is a model and its tokens. The zero value states nothing.
type Usage struct {
	Model  string
	Tokens int
}

// bill records the usage of a charge's cost. An order has none.
func (c *Charge) bill(u Usage) {
	if !c.Order && u != (Usage{}) {
		c.Usage = u
	}
}

// Tokens returns the tokens of each model. They count once their work is billed, and no refund lowers them.
func (s *State) Tokens() map[string]int {
	tokens := map[string]int{}
	for _, c := range s.Charges {
		if c.Usage.Tokens > 0 {
			tokens[c.Usage.Model] += c.Usage.Tokens
		}
	}
	return tokens
}
