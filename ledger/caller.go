package ledger

import "fmt"

// Caller is who sent a command.
type Caller struct {
	// Person is the same for all tokens of his. It is empty for what a node sends by itself, and where the
	// server asks for no tokens: nobody knows then.
	Person string
	// Proposes: he may ask for things and do none of them, so all that he sends needs an approval.
	Proposes bool
}

// Kinds of what can need approval and is no command of the ledger: no executor runs it. Their numbers are stored with
// those of commands.
const (
	OpLimit         Op = iota + 64 // a limit is made, changed or removed
	OpChannel                      // a payment channel gets other settings, or none
	OpSettlePayment                // a person says what became of a payment
)

// Beside reports whether the kind is one of these.
func (o Op) Beside() bool { return o >= OpLimit && o <= OpSettlePayment }

// Approvable reports whether a policy can ask for the approval of other people: for what gives money back or moves it by
// hand, what changes a budget or the rules that it is spent by, and calling its broken ledger known. Orders never wait for
// a person, and neither does what protects money, such as a freeze.
func (o Op) Approvable() bool {
	switch o {
	case OpReverse, OpReinstate, OpReclaim, OpRefund, OpFund, OpDefund, OpReshard, OpUpdate, OpClose, OpUnfreeze, OpNote:
		return true
	default:
		return o.Beside()
	}
}

// Proposable reports whether somebody may ask for it who may do nothing by himself: what is approvable, and all else that
// mends a case.
func (o Op) Proposable() bool {
	return o.Approvable() || o == OpCommit || o == OpRelease || o == OpReclaimCharge
}

// Approvable reports whether the command can need approval, as its kind and its caller have it. What a node does by itself
// cannot, such as a reshard for more load: it has keys that no caller can use. Transfers between regions have such keys
// also where a person makes them.
func (c *Command) Approvable() bool {
	return (c.Op.Approvable() || c.By.Proposes) && (!c.Op.OnBudget() || CheckCallersKey(c.ID) == nil || c.transfersByHand())
}

// checkCaller refuses to somebody who may only propose what nobody could approve.
func (c *Command) checkCaller() *Rejection {
	if !c.By.Proposes || c.Op.Proposable() {
		return nil
	}
	return &Rejection{
		Code: PermissionDenied, Field: "operation", Value: c.Op.String(),
		Limit: "what mends a case, and what changes a budget", Message: fmt.Sprintf("cannot be proposed, and %.64q may do nothing else", c.By.Person),
	}
}

// Value is a field of a command, and what it has there.
type Value struct{ Field, Value string }

// Values are all that a command asks for beside its key, by the names that requests have: what its canonical
// form has, but for what is empty.
func (c *Command) Values() []Value {
	fields, _ := splitFields(c.Canonical())
	var out []Value
	for i, name := range fieldNames(c.Op)[:len(fields)] {
		if fields[i] != "" && name != "operation" && name != "budget" {
			out = append(out, Value{name, fields[i]})
		}
	}
	return out
}
