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

// Repair returns the command that fixes a case, and a description of that command, given the reservations of the case's
// order. A repair is an ordinary ledger command: it only appends entries and is subject to the usual permissions and
// approvals. Repair returns false if no command applies or nothing is left to fix.
func (c *Case) Repair(reservations []ledger.Reservation) (cmd ledger.Command, text string, ok bool) {
	key, a := c.repairable(reservations)
	if a == nil {
		return cmd, "", false
	}
	spent, currency := a.Leg.Committed-a.Leg.Reversed, a.Leg.Currency
	cmd = ledger.Command{Key: key, Attempt: a.Number, ID: c.repairID(a), Correlation: ledger.Truncate(c.ID(), ledger.MaxIDBytes)}
	build := func(op ledger.Op, amount int64, verb string) (ledger.Command, string, bool) {
		cmd.Op, cmd.Amount = op, amount
		return cmd, fmt.Sprintf("%s %s for %s of order %s", verb, money.Text(amount, currency), key.Benefit, key.Order), amount > 0
	}
	switch c.Kind {
	case HeldTwice, OrphanHold:
		if a.Leg.Held > 0 {
			cmd, text, ok = build(ledger.OpRelease, a.Leg.Held, "release the hold of")
			cmd.Amount = 0 // a release takes no amount
			return cmd, text, ok
		}
		return build(ledger.OpReverse, spent, "refund")
	case CommittedNotPaid, RefundNotReversed:
		if a.Leg.Held > 0 && a.Leg.Committed > 0 { // an unpaid edit would block the refund, so release it first
			cmd, text, ok = build(ledger.OpRelease, a.Leg.Held, "before the refund, release the unpaid edit of")
			cmd.Amount = 0
			return cmd, text, ok
		}
		return build(ledger.OpReverse, min(c.Amount, spent), "refund")
	case PaidNotCommitted:
		if a.Leg.Held > 0 {
			cmd.Partial = c.Amount < a.Leg.Held
			return build(ledger.OpCommit, min(c.Amount, a.Leg.Held), "spend")
		}
		return build(ledger.OpReclaim, min(c.Amount, a.Returned()), "reclaim")
	case LateCommit:
		cmd, text, ok = build(ledger.OpReclaim, min(c.Amount, a.Returned()), "reclaim")
		return cmd, text, ok || a.ZeroCost() && a.Reclaimable()
	case ReversedNotRefunded:
		if r := c.refundToUndo(a); r != nil {
			cmd, text, ok = build(ledger.OpReinstate, r.Outcome.Amount, "undo the refund of")
			cmd.ID, cmd.Amount = r.ID, 0 // a reinstatement takes the refund's ID and no amount
			return cmd, text, ok
		}
	case UnpaidWork:
		cmd.Op, cmd.ID = ledger.OpReclaimCharge, ""
		wouldReplay := slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.Op == cmd.Op })
		return cmd, fmt.Sprintf("charge %s for job %s", money.Text(c.Amount, currency), key.Order), !wouldReplay
	}
	return cmd, "", false
}

// RepairMissing is like [Case.Repair] for the case of a payment that has bought more than the ledger has spent. amount is
// what attempt a of the benefit lacks. The case may need several repairs, one after the other.
func (c *Case) RepairMissing(key ledger.OrderKey, a *ledger.Attempt, amount int64) (cmd ledger.Command, text string, ok bool) {
	cmd = ledger.Command{Key: key, Attempt: a.Number, ID: c.repairID(a), Correlation: ledger.Truncate(c.ID(), ledger.MaxIDBytes)}
	verb := "spend"
	switch {
	case a.State == ledger.StateReserved:
		cmd.Op, cmd.Amount = ledger.OpCommit, min(amount, a.Leg.Held)
		cmd.Partial = cmd.Amount > 0 && cmd.Amount < a.Leg.Held
	case a.Reclaimable() && amount > 0, a.Reclaimable() && a.ZeroCost():
		cmd.Op, cmd.Amount, verb = ledger.OpReclaim, min(amount, a.Returned()), "reclaim"
	case a.State.HoldsMoney():
		cmd.Op, cmd.Amount, cmd.Increase = ledger.OpCommit, amount, true
	default:
		return cmd, "", false
	}
	return cmd, fmt.Sprintf("%s %s for %s of order %s", verb, money.Text(cmd.Amount, a.Leg.Currency), key.Benefit, key.Order), c.State == Open
}

// DescribeResolution returns the resolution text for an order's case whose discrepancy is gone. The text names the last
// command accepted on the benefit since the case opened, if any.
func (c *Case) DescribeResolution(reservations []ledger.Reservation) string {
	if _, a := c.attempt(reservations); a != nil {
		for i := range slices.Backward(a.Receipts) {
			if r := &a.Receipts[i]; !r.Void && r.Rejection == "" && !r.Outcome.At.Before(c.Opened) {
				return "settled by a " + r.Op.String()
			}
		}
	}
	return "the discrepancy no longer exists"
}

// repairable is like attempt, but returns nil if the case is closed or its benefit is archived.
func (c *Case) repairable(reservations []ledger.Reservation) (ledger.OrderKey, *ledger.Attempt) {
	key, a := c.attempt(reservations)
	archived := slices.ContainsFunc(reservations, func(r ledger.Reservation) bool { return r.Key == key && r.Archive != 0 })
	if c.State != Open || archived {
		return key, nil
	}
	return key, a
}

// attempt returns the attempt that the case concerns, or nil.
func (c *Case) attempt(reservations []ledger.Reservation) (ledger.OrderKey, *ledger.Attempt) {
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
	case ledger.OpReinstate:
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

// refundToUndo returns the standing refund that c names. If it names none, that is the latest of its amount, or else the
// latest of less. The attempt's other refunds may be the customer's, and must stay. The result may be nil.
func (c *Case) refundToUndo(a *ledger.Attempt) (smaller *ledger.Receipt) {
	refunds := a.StandingRefunds()
	if c.Refund != "" {
		if i := slices.IndexFunc(refunds, func(r *ledger.Receipt) bool { return r.ID == c.Refund }); i >= 0 {
			return refunds[i]
		}
		return nil
	}

	for _, r := range slices.Backward(refunds) {
		switch {
		case r.Outcome.Amount == c.Amount:
			return r
		case r.Outcome.Amount < c.Amount && smaller == nil:
			smaller = r
		}
	}
	return smaller
}
