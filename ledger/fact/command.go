package fact

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// commandPrefix starts every [CommandID].
const commandPrefix = "fact:"

// CommandID returns the operation ID for commands sent on behalf of a fact.
func CommandID(id ID) string {
	name := commandPrefix + id.String()
	ambiguous := strings.Contains(id.Source, "/") // another source and event could have the same name
	if len(name) <= ledger.MaxIDBytes && !ambiguous {
		return name
	}

	sum := sha256.Sum256([]byte(id.Source + "\x00" + id.Event))
	return commandPrefix + hex.EncodeToString(sum[:])
}

// id returns the operation ID for the fact's command op. It is the payment or refund ID if there is one, so that the
// ledger recognizes a duplicate if the caller sends the same command directly. Refunds and reclaims of a charge have no
// ID. Other commands use CommandID.
func (s *subject) id(op ledger.Op) string {
	switch op {
	case ledger.OpRefund, ledger.OpReclaimCharge:
		return ""
	case ledger.OpReverse, ledger.OpReinstate:
		return s.fact.Ref
	case ledger.OpCommit, ledger.OpReclaim:
		if s.fact.Ref != "" {
			return s.fact.Ref
		}
	}
	return CommandID(s.fact.ID)
}

// command builds the fact's command for op.
func (s *subject) command(op ledger.Op) *ledger.Command {
	c := &ledger.Command{
		Op: op, Key: ledger.OrderKey{Tenant: s.fact.Tenant, Order: s.fact.Order, Benefit: s.line.Benefit},
		Attempt: s.line.Attempt, ID: s.id(op), Correlation: s.fact.Correlation, By: s.sender(op),
	}
	if s.attempt != nil {
		c.Budget = s.attempt.Leg.Bucket.Budget
	}

	switch op {
	case ledger.OpCommit:
		c.Amount = s.line.Amount
		c.Partial = c.Amount > 0 // keep the remainder for further payments

		// An amount of 0 would commit the whole hold, which a revision may change meanwhile.
		if c.Amount == 0 && s.inCart {
			c.Amount = s.attempt.Leg.Held
		}
	case ledger.OpReclaim:
		c.Amount = s.line.Amount
	case ledger.OpReverse:
		c.Amount = s.line.Amount
		c.ZeroCost = c.Amount == 0
	}
	return c
}

// sender returns the caller to whom the fact's command op is attributed.
func (s *subject) sender(op ledger.Op) ledger.Caller {
	// The user who reported the refund's result need not be the user who requested the refund. If the reporter were
	// recorded as the sender, the requester would count as a second person and could approve their own refund.
	// A chargeback is recorded in one call, so its sender is known.
	requesterUnknown := s.fact.Source == SourcePayment && !s.chargeback
	if requesterUnknown && op.Approvable() {
		return ledger.Caller{Resent: s.fact.Resent}
	}
	return ledger.Caller{Person: s.fact.By, Resent: s.fact.Resent}
}

// void returns a Resolve command that prevents the fact's command op from ever taking effect.
func (s *subject) void(op ledger.Op) *ledger.Command {
	c := s.command(op)
	c.Op, c.Target = ledger.OpResolve, op
	c.Amount, c.Partial = 0, false
	return c
}
