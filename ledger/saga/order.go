package saga

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// orderRequest is the "with" object of a step on a whole order. It uses the API's field names.
type orderRequest struct {
	OrderID    string            `json:"order_id"`
	Revision   amount            `json:"revision"`
	Benefits   []cartBenefit     `json:"benefits"`
	Currency   string            `json:"currency"`
	TTL        Duration          `json:"ttl"`
	Attributes map[string]string `json:"attributes"`
	Net        bool              `json:"net"`
	UpToTotal  amount            `json:"up_to_total_minor"`
	Paid       bool              `json:"paid"`
}

type cartBenefit struct {
	BenefitKey  string        `json:"benefit_key"`
	Budget      string        `json:"budget"`
	Wallet      string        `json:"wallet"`
	AmountMinor amount        `json:"amount_minor"`
	Currency    string        `json:"currency"`
	UpTo        bool          `json:"up_to"`
	ZeroCost    bool          `json:"zero_cost"`
	Quote       *quoteRequest `json:"quote"`
}

// OnOrder reports whether the step is a command on a whole order.
func (s *Step) OnOrder() bool { return commands[s.Command].try.OnOrder() }

// orderCommand implements [Call.Command] for a step on a whole order. Cancelling a commit_order step takes one command
// per benefit instead of a single command; see [Call.ForBenefit].
func (c *Call) orderCommand() (ledger.Command, *ledger.Rejection) {
	var r orderRequest
	if err := decodeStrict(c.With, &r); err != nil {
		return ledger.Command{}, invalid("with", "given", "the fields of "+c.Step.Command+", such as revision", "cannot be read: "+err.Error())
	}
	ops := commands[c.Step.Command]
	cmd := ledger.Command{
		Op: map[Message]ledger.Op{Try: ops.try, Confirm: ops.confirm, Cancel: ops.cancel}[c.Message], Correlation: c.ID, By: ledger.Caller{Person: c.By},
		Key: ledger.OrderKey{Tenant: c.Tenant, Order: cmp.Or(r.OrderID, c.ID)}, Order: &ledger.OrderCommand{Revision: uint64(r.Revision)},
	}
	if ops.try == ledger.OpHoldOrder {
		cmd.Order.Revision = max(1, cmd.Order.Revision) // a retry must send the same revision
	} else if len(r.Benefits)+len(r.Attributes) > 0 || r.TTL != 0 || r.Net || r.UpToTotal != 0 {
		return cmd, invalid("with", "given", "order_id and revision", "has fields that only hold_order supports")
	}
	if r.Paid && ops.try != ledger.OpCommitOrder && !c.Step.Confirm {
		return cmd, invalid("with.paid", "true", "with commit_order, or hold_order and confirm", "requires a step that commits")
	}
	if cmd.Op == ledger.OpCommitOrder {
		cmd.ID, cmd.Order.Paid, cmd.Order.PaysDue = c.StepKey(), r.Paid, true
		if cmd.Order.Revision == 0 {
			cmd.Omitted.Kind = ledger.OmitsRevision
		}
	}
	if cmd.Op != ledger.OpHoldOrder {
		return cmd, nil
	}
	cmd.TTL = time.Duration(r.TTL)
	cmd.Order.Net, cmd.Order.UpToTotal = r.Net, int64(r.UpToTotal)
	for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
		cmd.Attributes = append(cmd.Attributes, ledger.Attribute{Name: name, Value: r.Attributes[name]})
	}
	for _, b := range r.Benefits {
		if b.Budget != "" && b.Wallet != "" {
			return cmd, invalid("with.benefits", quote(b.BenefitKey), "either a budget or a wallet", "has both")
		}
		cmd.Order.Benefits = append(cmd.Order.Benefits, ledger.CartBenefit{
			Key: b.BenefitKey, Budget: ledger.ParseBudget(c.Tenant, cmp.Or(b.Budget, b.Wallet)), Wallet: b.Wallet != "",
			Amount: int64(b.AmountMinor), Currency: cmp.Or(b.Currency, r.Currency), UpTo: b.UpTo, ZeroCost: b.ZeroCost,
			Quote: b.Quote.quote(),
		})
	}
	return cmd.Normalize(), nil
}

// ForBenefit converts the call of a commit_order step to the call of a commit step for one benefit. Both use the same
// command ID, so cancelling the converted call reverses that benefit's commit.
func (c *Call) ForBenefit(order string, b *ledger.OrderBenefit) *Call {
	call, step := *c, *c.Step
	step.Command, call.Step = "commit", &step
	call.With, _ = json.Marshal(map[string]any{"order_id": order, "benefit_key": b.Key, "attempt": b.Attempt}) // cannot fail
	return &call
}
