package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
)

// origin is the kind of sender of a commit on a single benefit.
type origin uint8

const (
	fromPayment origin = iota // its ID is the payment's, or empty
	fromOrder                 // a step of an order, which the history already knows
	fromRepair                // the repair of a case
)

// originOf derives the origin from the form of the command ID, since a receipt has no other record of it.
func originOf(rc *ledger.Receipt) origin {
	switch {
	case ownid.OfRevision(rc.ID):
		return fromOrder
	case ownid.OfRepair(rc.ID):
		return fromRepair
	default:
		return fromPayment
	}
}

// paymentIDs returns the payment IDs of the commits that satisfy match. The empty ID stands for commits without one.
func (b Benefits) paymentIDs(match func(*ledger.Receipt) bool) (ids []string) {
	for _, res := range b {
		for i := range res.Attempts {
			for j := range res.Attempts[i].Receipts {
				rc := &res.Attempts[i].Receipts[j]
				if spends(rc) && originOf(rc) == fromPayment && match(rc) && !slices.Contains(ids, rc.ID) {
					ids = append(ids, rc.ID)
				}
			}
		}
	}
	return ids
}

func spends(rc *ledger.Receipt) bool {
	return (rc.Op == ledger.OpCommit || rc.Op == ledger.OpReclaim) && rc.Outcome.Seq != 0
}

func anyCommit(*ledger.Receipt) bool { return true }

func isCommit(rc *ledger.Receipt) bool { return rc.Op == ledger.OpCommit }
