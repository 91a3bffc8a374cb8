package region

// Give is the former name of [Sizing.Plan].
//
// Deprecated: Use Plan.
func (z Sizing) Give(from string, parts []Part) (moves []Move) { return z.Plan(from, parts) }
