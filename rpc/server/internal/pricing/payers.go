package pricing

// Payer is a campaign that pays for a discount of a cart.
type Payer struct {
	Campaign string
	// SharedCode is the code of the discount as it was typed, or empty unless that is a shared one.
	SharedCode string
}

// Payers returns the campaigns of the discounts that [Cart.Price] will give, if the order has room for all of them.
func (c *Cart) Payers() []Payer {
	if c.listing != nil {
		return c.listing.payers()
	}
	layers := c.currentDraft().chooseAmongAll().layers

	payers := make([]Payer, len(layers))
	for i := range layers {
		payers[i].Campaign = layers[i].budget
		if layers[i].shared {
			payers[i].SharedCode = layers[i].Code
		}
	}
	return payers
}
