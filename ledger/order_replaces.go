package ledger

import (
	"fmt"
	"slices"
)

// ReplacesLines reports whether one of the cart's lines names a line that it replaces. c may be nil.
func (c *OrderCommand) ReplacesLines() bool {
	return c != nil && slices.ContainsFunc(c.Lines, func(l PricedLine) bool { return l.Replaces != nil })
}

// WithoutReplaces returns c, or a copy whose lines replace nothing.
func (c *Command) WithoutReplaces() *Command {
	if !c.Order.ReplacesLines() {
		return c
	}

	command, cart := *c, *c.Order
	command.Order = &cart
	cart.Lines = slices.Clone(cart.Lines)
	for i := range cart.Lines {
		cart.Lines[i].Replaces = nil
	}
	return &command
}

// checkReplaces rejects a line that is named twice, because only one line can inherit its shares.
func (c *OrderCommand) checkReplaces() *Rejection {
	if !c.ReplacesLines() {
		return nil
	}

	named := map[string]bool{}
	for i, l := range c.Lines {
		field, ids := fmt.Sprintf("lines[%d].replaces", i), l.Replaces.IDs()
		if len(ids) > MaxQuoteLines {
			return Invalid(field, fmt.Sprint(len(ids)), fmt.Sprintf("up to %d lines", MaxQuoteLines), "exceeds the maximum count")
		}

		for _, id := range ids {
			if r := checkUniqueID(field, id, named); r != nil {
				return r
			}
		}
	}
	return nil
}

// appendReplaces appends what the lines replace to the input of a digest. A cart that replaces nothing adds nothing, and so
// keeps the digest that it had before store format 11.
func (c *OrderCommand) appendReplaces(b []byte) []byte {
	for i, l := range c.Lines {
		for _, id := range l.Replaces.IDs() {
			b = appendField(appendInt(b, int64(i)), id)
		}
	}
	return b
}
