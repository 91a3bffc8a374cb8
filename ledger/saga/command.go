package saga

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// command maps each message of a step to a ledger operation.
type command struct{ try, confirm, cancel ledger.Op }

// commands holds the valid values of Step.Command.
var commands = map[string]command{
	"reserve": {ledger.OpReserve, ledger.OpCommit, ledger.OpRelease},
	"commit":  {ledger.OpCommit, 0, ledger.OpReverse},
	"charge":  {ledger.OpCharge, 0, ledger.OpRefund},

	"hold_order":    {ledger.OpHoldOrder, ledger.OpCommitOrder, ledger.OpReleaseOrder},
	"commit_order":  {ledger.OpCommitOrder, 0, ledger.OpReverse},
	"release_order": {ledger.OpReleaseOrder, 0, 0},
}

func commandNames() string { return strings.Join(slices.Sorted(maps.Keys(commands)), ", ") }

// request is the "with" object of a ledger step. It uses the API's field names.
type request struct {
	OrderID     string            `json:"order_id"`
	BenefitKey  string            `json:"benefit_key"`
	Budget      string            `json:"budget"`
	JobID       string            `json:"job_id"`
	Wallet      string            `json:"wallet"`
	Attempt     uint32            `json:"attempt"`
	AmountMinor amount            `json:"amount_minor"`
	UpTo        bool              `json:"up_to"`
	ZeroCost    bool              `json:"zero_cost"`
	Currency    string            `json:"currency"`
	TTL         Duration          `json:"ttl"`
	Attributes  map[string]string `json:"attributes"`
	Quote       *quoteRequest     `json:"quote"`
}

// amount is a number of minor units, written as a JSON number or string.
type amount int64

// UnmarshalJSON accepts 1250 and "1250".
func (a *amount) UnmarshalJSON(b []byte) error {
	if len(b) > 1 && b[0] == '"' {
		b = b[1 : len(b)-1]
	}
	return json.Unmarshal(b, (*int64)(a))
}

// Command returns the ledger command for the call. Its idempotency key depends only on the saga and the step.
func (c *Call) Command() (ledger.Command, *ledger.Rejection) {
	if c.Step.OnOrder() {
		return c.orderCommand()
	}
	var r request
	if err := decodeStrict(c.With, &r); err != nil {
		return ledger.Command{}, invalid("with", "given", "the fields of "+c.Step.Command+", such as amount_minor", "cannot be read: "+err.Error())
	}
	ops := commands[c.Step.Command]
	cmd := ledger.Command{Op: ops.try, Key: ledger.OrderKey{Tenant: c.Tenant, Order: r.OrderID, Benefit: r.BenefitKey}, Attempt: r.Attempt, Correlation: c.ID, By: ledger.Caller{Person: c.By}}
	budget := r.Budget
	if ops.try == ledger.OpCharge {
		cmd.Key, budget = ledger.ChargeKey(c.Tenant, r.JobID), r.Wallet
	}
	if ops.try != ledger.OpReserve && (r.UpTo || r.ZeroCost) {
		return cmd, invalid("with", "given", "the fields of "+c.Step.Command, "has up_to or zero_cost, which only reserve supports")
	}
	if ops.try == ledger.OpCharge && r.Quote != nil {
		return cmd, invalid("with", "given", "the fields of charge", "has a quote, which only reserve and commit support")
	}
	if cmd.Op == ledger.OpReserve && c.Message == Try {
		cmd.UpTo, cmd.ZeroCost = r.UpTo, r.ZeroCost
		if budget == "" && r.Wallet != "" {
			cmd.Wallet, budget = true, r.Wallet
		}
	}
	if cmd.Key.Order == "" {
		cmd.Key.Order = c.ID
	}
	if budget != "" {
		cmd.Budget = ledger.ParseBudget(c.Tenant, budget)
	}
	switch c.Message {
	case Confirm:
		cmd.Op = ops.confirm
	case Cancel:
		cmd.Op = ops.cancel
	case Try:
		cmd.Amount, cmd.Currency, cmd.TTL = int64(r.AmountMinor), r.Currency, time.Duration(r.TTL)
		cmd.Quote = r.Quote.quote()
		for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
			cmd.Attributes = append(cmd.Attributes, ledger.Attribute{Name: name, Value: r.Attributes[name]})
		}
	}
	if cmd.Op != ledger.OpReserve && cmd.Op != ledger.OpCharge && cmd.Op != ledger.OpRefund {
		cmd.ID = c.StepKey()
	}
	return cmd.Normalize(), nil
}

// Settle returns the Resolve command to send before the step's compensating command, cancel. The Resolve reports the
// outcome of the step's try command, or voids the try if it never ran. That outcome determines whether cancel must run.
func (c *Call) Settle(cancel ledger.Command) ledger.Command {
	ops := commands[c.Step.Command]
	r := ledger.Command{Op: ledger.OpResolve, Key: cancel.Key, Attempt: cancel.Attempt, Target: ops.try, Correlation: c.ID}
	if ops.try == ledger.OpCommit {
		r.ID = c.StepKey()
	}
	return r
}
