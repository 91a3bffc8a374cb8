package ordercmd

import (
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// repeatableOp describes a command that can be applied to a reservation several times. The flag gives each
// application its own ID. Without an ID, they share one idempotency key, so the second is a replay or a conflict.
type repeatableOp struct{ what, flag, id string }

// warnIfReplayed prints a hint if a command without an ID was replayed, because the user may have meant a new one.
func (m repeatableOp) warnIfReplayed(c *cli.Context, o *cofferv1.Outcome) {
	if o.GetReplayed() && m.id == "" && !c.JSON {
		c.Printf("this is a duplicate %s and had no effect; for another one, give each its own --%s\n", m.what, m.flag)
	}
}

// explainConflict extends an idempotency conflict with a hint to give each command its own ID.
func (m repeatableOp) explainConflict(err error) error {
	if m.id == "" && client.ReasonOf(err) == ledger.IdempotencyConflict {
		return fmt.Errorf("%w; for another %s, give each its own --%s", err, m.what, m.flag)
	}
	return err
}
