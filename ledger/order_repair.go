package ledger

import "fmt"

// Repair marks a command on a whole order as the repair of a case.
type Repair struct {
	// Version is the fingerprint that the order had when the case was computed.
	Version uint64
	// Outdated is set by the server if no open case calls for the command. It can then only be a replay.
	Outdated bool
	// AsksForWallets is set in a suggested reversal that cannot run until a person says whether wallets return.
	AsksForWallets bool
}

// RepairsOrder reports whether the command is the repair of a whole order.
func (c *Command) RepairsOrder() bool { return c.Order != nil && c.Order.Repair != nil }

// ApprovedAs is like [Op.ApprovedAs], and also covers repairs. One that commits an order takes ended holds again, as a
// reclaim does.
func (c *Command) ApprovedAs() Op {
	switch {
	case c.Op == OpCommitOrder && c.RepairsOrder():
		return OpReclaim
	case c.Op == OpReleaseOrder && c.RepairsOrder():
		return OpRelease
	default:
		return c.Op.ApprovedAs()
	}
}

// repairValues returns the canonical fields of a CommitOrder, which only the approvers of a repair need.
func (c *Command) repairValues() []string {
	if !c.RepairsOrder() {
		return nil
	}
	return []string{fmt.Sprint(c.Order.Revision), optionalValue(c.Order.Amount)}
}
