package fact

import (
	"cmp"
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

// paymentID returns the ID under which the order knows the payment that f reports.
func (f *Fact) paymentID() string { return cmp.Or(f.Ref, CommandID(f.ID)) }

// sender returns the caller to whom the fact's commands are attributed.
func (f *Fact) sender() ledger.Caller { return ledger.Caller{Person: f.By, Resent: f.Resent} }

// orderCommand returns a command on the fact's whole order, under its reference.
func (f *Fact) orderCommand(op ledger.Op) *ledger.Command {
	return &ledger.Command{
		Op: op, Key: ledger.OrderKey{Tenant: f.Tenant, Order: f.Order}, ID: f.Ref,
		Correlation: f.Correlation, By: f.sender(), Order: &ledger.OrderCommand{},
	}
}
