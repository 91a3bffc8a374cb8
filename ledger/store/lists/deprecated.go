package lists

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Found is the former name of [Match].
//
// Deprecated: Use Match.
type Found = Match

// Forget is the former name of [Lists.Remove].
//
// Deprecated: Use Remove.
func (x *Lists) Forget(tx kv.Tx, res *ledger.Reservation, ids []string) { x.Remove(tx, res, ids) }
