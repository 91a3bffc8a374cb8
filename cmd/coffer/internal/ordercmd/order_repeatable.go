package ordercmd

import (
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// repeatableOp describes a command that can be applied to a reservation several times, each with its own ID from
// flag. Without an ID all of them share one idempotency key, so the second is a replay or a conflict.
type repeatableOp struct{ what, flag, id string }

// warnIfReplayed prints a hint if a command without an ID was replayed, because the user may have meant a new one.
func (m repeatableOp) warnIfReplayed(c *cli.Context, o *cofferv1.Outcome) {
	if o.GetReplayed() && m.id == "" && !c.JSON {
		c.Printf("this is the same %s again, and had no effect; for another one, give each its own --%s\n", m.what, m.flag)
	}
}

// explainConflict adds the flag that distinguishes commands to an idempotency conflict.
func (m repeatableOp) explainConflict(err error) error {
	if m.id == "" && client.ReasonOf(err) == ledger.IdempotencyConflict {
		return fmt.Errorf("%w; for another %s, give each its own --%s", err, m.what, m.flag)
	}
	return err
}
