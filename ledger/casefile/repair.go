package casefile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// maxRepairID is the maximum length of a repair's command ID before repairID appends a suffix such as "#2".
const maxRepairID = ledger.MaxIDBytes - 8

// Repair returns the command that takes what a late commit of a reservation or the work of a charge still owes, and a
// description of that command. A repair is an ordinary ledger command: it only appends entries and is subject to the usual
// permissions and approvals. Repair returns false for other cases, and if nothing is left to fix. Package difference has
// the repairs of orders.
func (c *Case) Repair(reservations []ledger.Reservation) (cmd ledger.Command, text string, ok bool) {
	key, a := c.repairable(reservations)
	if a == nil {
		return cmd, "", false
	}

	cmd = ledger.Command{Key: key, Attempt: a.Number, Correlation: ledger.Truncate(c.ID(), ledger.MaxIDBytes)}
	switch c.Kind {
	case LateCommit:
		cmd.Op, cmd.ID, cmd.Amount = ledger.OpReclaim, c.repairID(a), min(c.Amount, a.Returned())
		text = fmt.Sprintf("reclaim %s for %s of order %s", money.Text(cmd.Amount, a.Leg.Currency), key.Benefit, key.Order)
		return cmd, text, cmd.Amount > 0 || a.ZeroCost() && a.Reclaimable()
	case UnpaidWork:
		cmd.Op = ledger.OpReclaimCharge
		wouldReplay := slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.Op == cmd.Op })
		wouldReplay = wouldReplay && a.StandingTotal() == nil // each total may leave a new rest
		return cmd, fmt.Sprintf("charge %s for job %s", money.Text(c.Amount, a.Leg.Currency), key.Order), !wouldReplay
	default:
		return cmd, "", false
	}
}

// DescribeResolution returns the resolution text for an order's case whose discrepancy is gone. The text names the last
// command accepted on the benefit since the case opened, if any.
func (c *Case) DescribeResolution(reservations []ledger.Reservation) string {
	if _, a := c.Attempt(reservations); a != nil {
		for i := range slices.Backward(a.Receipts) {
			if r := &a.Receipts[i]; !r.Void && r.Rejection == "" && !r.Outcome.At.Before(c.Opened) {
				return "settled by a " + r.Op.String()
			}
		}
	}
	return "the discrepancy no longer exists"
}

// repairable is like Attempt, but returns nil if the case is closed or its benefit is archived.
func (c *Case) repairable(reservations []ledger.Reservation) (ledger.OrderKey, *ledger.Attempt) {
	key, a := c.Attempt(reservations)
	archived := slices.ContainsFunc(reservations, func(r ledger.Reservation) bool { return r.Key == key && r.Archive != 0 })
	if c.State != Open || archived {
		return key, nil
	}
	return key, a
}

// Attempt returns the attempt that the case concerns, or nil.
func (c *Case) Attempt(reservations []ledger.Reservation) (ledger.OrderKey, *ledger.Attempt) {
	for i := range reservations {
		r := &reservations[i]
		for j := range r.Attempts {
			if SubjectOf(r.Key, r.Attempts[j].Number) == c.Subject {
				return r.Key, &r.Attempts[j]
			}
		}
	}
	return ledger.OrderKey{}, nil
}

// repairID returns the command ID for a repair. The ID stays the same until the attempt has a receipt for it, so a
// repair can be retried after a lost response or while it awaits approval.
func (c *Case) repairID(a *ledger.Attempt) string {
	id := RepairPrefix + c.ID()
	if len(id) > maxRepairID {
		id = fmt.Sprintf("%s %016x", ledger.Truncate(id, maxRepairID-17), ledger.Hash64(0, id))
	}
	earlierRepairs := 0
	for i := range a.Receipts {
		if a.Receipts[i].ID == id || strings.HasPrefix(a.Receipts[i].ID, id+"#") {
			earlierRepairs++
		}
	}
	if earlierRepairs > 0 {
		id += fmt.Sprintf("#%d", earlierRepairs+1)
	}
	return id
}

// RepairPrefix starts the IDs of repair commands.
const RepairPrefix = "case:"

// IsRepair reports whether c was built by [Case.Repair]. Such a command has a case ID as its correlation ID, and an
// ID that starts with RepairPrefix. If the operation requires another ID, the case must be that of this very attempt.
// The repair of a whole order says so itself.
func IsRepair(c *ledger.Command) bool {
	if c.RepairsOrder() {
		return true
	}

	switch c.Op {
	case ledger.OpReinstate: // a stored request for approval may still have this repair, which is then refused
		return namesOwnCase(c, ReversedNotRefunded)
	case ledger.OpReclaimCharge:
		return namesOwnCase(c, UnpaidWork)
	}

	kind, _, ok := strings.Cut(c.Correlation, "/")
	return ok && KindOf(kind) != 0 && strings.HasPrefix(c.ID, RepairPrefix+kind+"/")
}

// namesOwnCase reports whether the correlation ID of c is the ID that a case of its attempt has.
func namesOwnCase(c *ledger.Command, kind Kind) bool {
	own := Case{Kind: kind, Subject: SubjectOf(c.Key, c.Attempt)}
	return c.Correlation == ledger.Truncate(own.ID(), ledger.MaxIDBytes)
}
