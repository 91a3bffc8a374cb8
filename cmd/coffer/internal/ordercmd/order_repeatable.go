package ordercmd

import (
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// repeatableOp describes a command that can be applied to a reservation several times, such as a partial commit. Each
// use needs its own ID. Uses without an ID share one idempotency key, so the second use is treated as a replay or a
// conflict.
type repeatableOp struct {
	name string // name of the command in messages, such as "commit"
	flag string // name of the flag that sets the ID
	id   string // value of that flag, or empty
}

// warnIfReplayed prints a hint if a command without an ID was replayed, because the user may have meant a new one.
func (m repeatableOp) warnIfReplayed(c *cli.Context, o *cofferv1.Outcome) {
	if o.GetReplayed() && m.id == "" && !c.JSON {
		c.Printf("this is a duplicate %s and had no effect; for another one, give each its own --%s\n", m.name, m.flag)
	}
}

// explainConflict extends an idempotency conflict with a hint to give each command its own ID.
func (m repeatableOp) explainConflict(err error) error {
	if m.id == "" && client.ReasonOf(err) == ledger.IdempotencyConflict {
		return fmt.Errorf("%w; for another %s, give each its own --%s", err, m.name, m.flag)
	}
	return err
}
