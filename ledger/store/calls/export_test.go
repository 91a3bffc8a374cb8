//go:build long

package calls

// SetFull sets the generation size limit.
func (c *Calls) SetFull(bytes uint64) { c.maxBytes = bytes }
