package ledger

import (
	"fmt"
	"strings"
)

// Caller identifies the sender of a command.
type Caller struct {
	// Person identifies the user across all of their tokens. It is empty for internal commands and if the server does
	// not require authentication.
	Person string
	// Proposes is set if the caller may only propose commands, so that each one requires approval.
	Proposes bool
	// Resent is set if the caller repeats a call that a restore has lost.
	Resent bool
	// LowersOnlyRecent is set on a total that may not lower a charge older than [RecentCharge].
	LowersOnlyRecent bool
}

// Administrative operations can require approval but are not ledger commands, so no executor runs them. Their numbers
// are stored and must differ from those of commands.
const (
	OpLimit         Op = iota + 64 // create, update or delete a limit
	OpChannel                      // set or remove the settings of a payment channel
	OpSettlePayment                // set the outcome of a payment manually
	OpWaive                        // write off what an order has to collect, or accept its shortfall
)

// Administrative reports whether o is an administrative operation, which runs outside the ledger, rather than a
// command.
func (o Op) Administrative() bool { return o >= OpLimit && o <= OpWaive }

// Approvable reports whether a policy can require approval for o. That covers refunds, manual movements of money,
// changes to a budget or its spending rules, and acknowledging a corrupt ledger. Checkout commands and protective
// commands such as a freeze never wait for approval.
func (o Op) Approvable() bool {
	switch o {
	case OpReverse, OpReinstate, OpReclaim, OpRefund, OpFund, OpDefund, OpReshard, OpUpdate, OpClose, OpUnfreeze, OpNote, OpVoidGrant, OpUpdateGrant, OpSetPlan,
		OpTransferCredits, OpUndoVoid:
		return true
	default:
		return o.Administrative()
	}
}

// Proposable reports whether a propose-only caller may request o. That covers approvable operations and those that
// repair a case.
func (o Op) Proposable() bool {
	return o.ApprovedAs().Approvable() || o == OpCommit || o == OpRelease || o == OpReclaimCharge
}

// Approvable reports whether the command can require approval, given its operation and caller. Internal commands, such
// as an automatic reshard, never require it; they are recognized by their reserved idempotency keys. The exception is a
// manual transfer between regions, which has a reserved key but can require approval.
func (c *Command) Approvable() bool {
	if c.Step != nil { // the command on the whole order was admitted
		return false
	}
	if c.Op == OpCreate {
		return c.Policy.Overdraft > 0
	}
	return (c.Op.ApprovedAs().Approvable() || c.By.Proposes || c.RepairsOrder()) && (!c.Op.OnBudget() || CheckCallersKey(c.ID) == nil || c.isManualTransfer())
}

// checkCaller rejects a command from a propose-only caller if the operation is not proposable.
func (c *Command) checkCaller() *Rejection {
	if !c.By.Proposes || c.ApprovedAs().Proposable() {
		return nil
	}
	return &Rejection{
		Code: PermissionDenied, Field: "operation", Value: c.Op.String(),
		Limit: "case repairs and budget changes", Message: fmt.Sprintf("cannot be proposed, and %.64q has only propose permission", c.By.Person),
	}
}

// Value is the name and value of a command field.
type Value struct{ Field, Value string }

// Values returns the non-empty fields of the command's canonical form, named as in the API request. It omits the
// operation and the budget.
func (c *Command) Values() []Value {
	fields, _ := splitFields(c.Canonical())
	var out []Value
	for i, name := range fieldNames(c.Op)[:len(fields)] {
		value := c.readable(name, fields[i])
		if value != "" && name != "operation" && name != "budget" {
			out = append(out, Value{name, value})
		}
	}
	return out
}

// readable returns the text of a field's canonical value, which for a list is a binary digest.
func (c *Command) readable(field, canonical string) string {
	var items []string
	switch {
	case field == "price":
		return c.Price.readable()
	case field == "replaces" && c.Renewal() != nil:
		items = c.Renewal().Replaces
	case field == "lines" && c.Op == OpReverse:
		for _, l := range c.Lines {
			items = append(items, fmt.Sprintf("%s: %d", l.ID, l.Quantity))
		}
	case field == "quote.lines" && c.Quote != nil:
		for _, l := range c.Quote.Lines {
			items = append(items, fmt.Sprintf("%s: %d for %d", l.ID, l.Quantity, l.Amount))
		}
	case field == "quote.funders" && c.Quote != nil:
		for _, f := range c.Quote.Funders {
			items = append(items, fmt.Sprintf("%s: %d", f.ID, f.Weight))
		}
	default:
		return canonical
	}
	return strings.Join(items, ", ")
}
